using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Testing;
using Mesh.Tool.Conversations;
using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Builder;
using Router.Api.Tests.Protocols.Thoughts;

namespace Router.Api.Tests.Commands;

/// <summary><c>mesh chat</c> at a router of scripted answers.</summary>
public sealed class ChatCommandTests(ThinkingModel thinking) : IClassFixture<ThinkingModel>, IAsyncLifetime
{
    private RouterHost _router = null!;
    private volatile bool _isAsked;

    private string[] Prompts => [.. _router.Loop.Requests.Select(request => ScriptedWorkers.Tokenizer.DecodeWhole(request.Prompt.Span))];

    public async Task InitializeAsync() => _router = await RouterHost.StartAsync();

    public async Task DisposeAsync() => await _router.DisposeAsync();

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_pipe_follows_the_words_and_only_the_answer_is_printed(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        var ran = await ChatAsync(Piped([.. encoding.Preamble, .. encoding.GetBytes("one\r\ntwo\r\n")]), "beta", "Add", "these:", "--system", "Be brief.");
        Assert.Equal(new(ExitCode.Ok, "Hello there, dear friend.\n", ""), ran);
        Assert.Contains("Add these:\n\none\ntwo<", Prompts[0]);
        Assert.Contains("Be brief.", Prompts[0]);
        Assert.Null(_router.Loop.Requests[0].OnProgress);
    }

    [Fact]
    public void Progress_is_shown_after_a_moment_and_erased_at_the_end()
    {
        const string Line = "Reading the prompt: 128 of 2,000 tokens";
        using var terminal = new StringWriter();
        using var progress = new ProgressLine(terminal);
        progress.Show(new(2000, 64, TimeMs: 600));
        progress.Show(new(2000, 128, TimeMs: 1200));
        progress.Show(new(2000, 2000, TimeMs: 9000));
        Assert.Equal($"{Line}\r{new string(' ', Line.Length)}\r", terminal.ToString());
    }

    [Theory]
    [InlineData("Hi", "There is no model 'delta'. Models: mesh, alpha, beta, gamma.", "delta")]
    [InlineData("Hi", "There is no model '..'", "..")]
    [InlineData("", "The model comes before the prompt", "What is 1/2?")]
    [InlineData(" \n", "The prompt is empty")]
    [InlineData("café", "The input is not in UTF-8")]
    [InlineData("Hi", "Did you mean --temperature?", "mesh", "--temprature", "0")]
    [InlineData("Hi", "--temperature must be 0 to 2", "--temperature", "3")]
    [InlineData("Hi", "--max-tokens must be 1 or more", "--max-tokens", "0")]
    [InlineData("Hi", "--keep-alive must be", "--keep-alive", "soon")]
    public async Task Wrong_input_is_refused_with_its_cause(string input, string said, params string[] arguments)
    {
        var ran = await ChatAsync(Piped(Encoding.Latin1.GetBytes(input)), arguments);
        Assert.Equal((ExitCode.Usage, ""), (ran.Code, ran.Output));
        Assert.Contains(said, ran.Error);
        Assert.Empty(_router.Loop.Requests);
    }

    [Fact]
    public async Task A_pipe_has_a_maximum_size() => Assert.Contains("The input is too large", (await ChatAsync(Piped(new byte[2 << 20]))).Error);

    [Fact]
    public async Task A_model_that_failed_says_why()
    {
        await _router.PutAsync("delta", ExpertState.Refused, "The file is cut short.");
        Assert.Equal(new(ExitCode.Refused, "", "The model 'delta' is refused: The file is cut short.\n"), await ChatAsync(new(), "delta", "Hi"));
    }

    [Fact]
    public async Task Escape_sequences_of_the_model_are_shown_as_codes()
    {
        _router.Loop.Answer = "a\e[2J\a\r\n\tb\u009b";
        Assert.Equal("a\\u001b[2J\\u0007\n\tb\\u009b\n", (await ChatAsync(new() { IsOutputTerminal = true }, "mesh", "Hi")).Output);
    }

    [Fact]
    public async Task Reasoning_is_shown_only_in_a_terminal()
    {
        await _router.DisposeAsync();
        _router = await RouterHost.StartAsync(thinking.Experts, new() { Answer = "<think>They greet me.</think>Hello." });
        Assert.Equal("Hello.\n", (await ChatAsync(new(), "mesh", "Hi")).Output);
        var shown = (await ChatAsync(new() { IsOutputTerminal = true }, "mesh", "Hi")).Output;
        Assert.Equal("They greet me.\n\nHello.\n", shown.Replace("\e[2m", "").Replace("\e[0m", ""));
    }

    [Fact]
    public async Task An_answer_that_breaks_off_fails()
    {
        _router.Loop.Before = (i, _) => i < 3 ? Task.CompletedTask : throw new NoExpertException("All experts are gone.");
        var ran = await ChatAsync(new(), "mesh", "Hi");
        Assert.Equal((ExitCode.Unreachable, "All experts are gone.\n"), (ran.Code, ran.Error));
    }

    [Fact]
    public async Task A_closed_output_ends_the_answer_quietly()
    {
        _router.Loop.Before = (i, token) => i < 3 ? Task.CompletedTask : Task.Delay(Timeout.Infinite, token);
        var ran = await ChatAsync(new() { IsOutputClosed = true }, "mesh", "Hi");
        Assert.Equal((ExitCode.Ok, ""), (ran.Code, ran.Error));
        await _router.Loop.Abandoned.Task.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Turns_are_remembered_until_they_are_cleared()
    {
        var ran = await ChatAsync(new("first\r\r/help\r/nope\r\"\"\"second\r/bye\rthird\"\"\"\r/clear\rfourth\r/bye\rfifth\r"));
        Assert.Equal((ExitCode.Ok, 3), (ran.Code, Prompts.Length));
        Assert.Matches("(?s)first.*Hello there.*second\n/bye\nthird<", Prompts[1]);
        Assert.DoesNotContain("first", Prompts[2]);
        Assert.Contains("Unknown command '/nope'", ran.Error);
        Assert.Contains("Forget the conversation", ran.Error);
    }

    [Fact]
    public async Task A_paste_of_several_lines_is_one_question_and_no_command()
    {
        var streams = new ScriptedStreams("See \e[200~a\r\nb\r/bye\b\e[201~!\r\e[200~/usr\r\"\"\"\e[201~\r\e[200~\"\"\"Doc\"\"\"\rx\r\e[201~\r\e[2 keys\r");
        await ChatAsync(streams);
        Assert.Equal(4, Prompts.Length);
        Assert.Matches("(?s)\nSee a\nb\n/bye!<.*\n/usr\n\"\"\"<.*\n\"\"\"Doc\"\"\"\nx<.*\n\\[2 keys<", Prompts[3]);
        Assert.Equal([true, false], streams.PasteMarks);
    }

    [Fact]
    public async Task A_line_can_be_edited_recalled_and_given_up()
    {
        await ChatAsync(new("wrong\x03" + "tree😀\b←←←h\r/clear\r↑↑ more junk\x17words\r"));
        Assert.Contains("\nthree<", Prompts[0]);
        Assert.Contains("\nthree more words<", Prompts[1]);
    }

    [Fact]
    public async Task Ctrl_C_stops_the_answer_and_keeps_the_conversation()
    {
        var streams = new ScriptedStreams("first\rsecond\rthird\r");
        _router.Loop.Before = (_, token) => _router.Loop.Requests.Count == 2 ? Task.Delay(Timeout.Infinite, token) : Task.CompletedTask;
        var chat = ChatAsync(streams);
        await Signals.UntilAsync(() => _router.Loop.Requests.Count == 2 || chat.IsCompleted, "the second answer runs");
        streams.Interrupt();
        Assert.Equal(ExitCode.Ok, (await chat).Code);
        Assert.Matches("(?s)first.*Hello there.*third", Prompts[2]);
    }

    [Fact]
    public async Task A_full_conversation_is_shortened_once_for_several_turns()
    {
        var ran = await ChatAsync(new(string.Concat(Enumerable.Range(0, 24).Select(i => $"note {i}\r"))));
        Assert.Matches(@"Dropped the oldest \d+ turns", ran.Error);
        Assert.DoesNotContain("Dropped the oldest turn", ran.Error);
    }

    [Fact]
    public async Task The_oldest_turns_make_room_but_not_for_a_question_that_cannot_fit()
    {
        var filler = string.Concat(Enumerable.Repeat(" the", 150));
        var ran = await ChatAsync(new($"first{filler}\rsecond{filler}\rthird{filler}\r"));
        Assert.Contains("context window of 512 tokens. Dropped the oldest turn.", ran.Error);
        Assert.Contains("second", Prompts[2]);
        Assert.DoesNotContain("first", Prompts[2]);
        Assert.DoesNotContain("Dropped", (await ChatAsync(new($"first\r{filler}{filler}{filler}{filler}\r"))).Error);
    }

    [Fact]
    public async Task A_model_that_is_being_loaded_is_waited_for_with_a_note()
    {
        await _router.DisposeAsync();
        _router = await RouterHost.StartAsync(new ScriptedWorkers("alpha"), null, app => app.Use((context, next) =>
        {
            if (context.Request.Path == "/v1/chat/completions")
                _isAsked = true;
            Signals.Raise();
            return next(context);
        }));
        await _router.PutAsync("delta", ExpertState.Loading);
        var chat = ChatAsync(new(), "delta", "Hi");
        await Signals.UntilAsync(() => _isAsked || chat.IsCompleted, "the question is sent");
        await _router.PutAsync("delta", ExpertState.Ready);
        Assert.Equal(new(ExitCode.Ok, "Hello there, dear friend.\n", "Loading delta...\n"), await chat);
    }

    private static ScriptedStreams Piped(byte[] bytes) => new() { Pipe = new MemoryStream(bytes) };

    private Task<Ran> ChatAsync(ScriptedStreams streams, params string[] arguments) =>
        new CommandLine(_router.Address.ToString(), "") { Streams = streams }.RunAsync(["chat", .. arguments]);
}
