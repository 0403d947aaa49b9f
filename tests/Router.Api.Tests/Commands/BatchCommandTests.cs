using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Mesh.Ensemble.TokenLoop;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Router.Api.Tests.Commands;

/// <summary><c>mesh batch</c> with a real router, whose model repeats what a prompt has between two tildes.</summary>
public sealed class BatchCommandTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new(), _data = new();
    private readonly EchoLoop _loop = new();
    private RouterHost _router = null!;

    private string Input => Path.Combine(_folder.Path, "Größe \"1\".csv".Replace("\"", OperatingSystem.IsWindows() ? "" : "\""));

    private string Output => Path.Combine(_folder.Path, "out.csv");

    private string[] Command => ["batch", Input, "--prompt", "Say ~{text}~", "--out", Output];

    public async Task InitializeAsync()
    {
        File.WriteAllText(Input, "id,text\n1,one\n\n2,two\n3,three\n");
        _router = await RouterHost.StartAsync(_loop, null, $"--Mesh:Data={_data.Path}", TestRouter.SameDate);
    }

    [Fact]
    public async Task Answers_become_columns_and_the_same_command_submits_nothing_again()
    {
        File.WriteAllText(Input, "id;text\n1;\"{\"\"id\"\":-3,\"\"label\"\":\"\"=A1\"\"}\"\n");
        var schema = _folder.Write("label.json", """{"type":"object","properties":{"id":{"type":"integer"},"label":{"type":"string"}}}""");
        foreach (var said in new[] { "Submitted", "Attached to" })
        {
            File.Delete(Output);
            Assert.StartsWith(said, (await RunAsync(ExitCode.Ok, [.. Command, "--schema", schema])).Error);
            Assert.Matches("^id;text;id_2;label;error\r\n1;.*;-3;'=A1;\r\n$", File.ReadAllText(Output));
        }
        Assert.Single(_loop.Asked);
        Assert.Equal("batch_output", $"{Assert.Single(await ListAsync("files"))!["purpose"]}");
        Assert.Equal(3, Directory.GetFiles(_folder.Path).Length);
        Assert.Contains("completed: 1 of 1 answered", (await RunAsync(ExitCode.Ok, "batch", "list")).Output);
    }

    [Fact]
    public async Task Another_prompt_or_a_deleted_result_makes_a_new_batch()
    {
        await RunAsync(ExitCode.Ok, Command);
        (await _router.Client.DeleteAsync($"/v1/files/{(await ListAsync("files"))[0]!["id"]}")).EnsureSuccessStatusCode().Dispose();
        Assert.StartsWith("Submitted", (await RunAsync(ExitCode.Ok, Command)).Error);
        Assert.StartsWith("Submitted", (await RunAsync(ExitCode.Ok, [.. Command, "--system", "Be brief."])).Error);
        Assert.StartsWith("Attached", (await RunAsync(ExitCode.Ok, Command)).Error);
    }

    [Fact]
    public async Task A_retry_runs_only_the_failed_rows_and_can_be_left_and_attached_to()
    {
        string[] command = [.. Command, "--max-tokens", "20"];
        _loop.Rambles = text => text != "one";
        Assert.Matches("2 rows failed.* row 4: The answer was cut off", (await RunAsync(ExitCode.Refused, command)).Error);
        _loop.Rambles = text => text == "three";
        await RunAsync(ExitCode.Refused, [.. command, "--retry"]);
        (_loop.Rambles, _loop.Held) = (_ => false, "three");
        Assert.Contains("repeat the command without --retry", await LeaveAsync([.. command, "--retry"]));
        _loop.Release.SetResult();
        await RunAsync(ExitCode.Ok, command);
        await RunAsync(ExitCode.Ok, [.. command, "--retry"]);
        Assert.Equal("id,text,answer,error\r\n1,one,one,\r\n2,two,two,\r\n3,three,three,\r\n", File.ReadAllText(Output));
        Assert.Equal(["one", "three", "three", "three", "two", "two"], _loop.Asked.Order());
    }

    [Fact]
    public async Task A_cancelled_batch_gives_what_it_has_and_a_retry_does_the_rest()
    {
        _loop.Held = "two";
        Assert.Contains("To come back, repeat the command.", await LeaveAsync(Command));
        Assert.False(File.Exists(Output));
        await RunAsync(ExitCode.Ok, "batch", "cancel", $"{(await ListAsync("batches"))[0]!["id"]}");
        await RunAsync(ExitCode.Refused, Command);
        Assert.Contains("2,two,,The batch was cancelled", File.ReadAllText(Output));
        _loop.Release.SetResult();
        await RunAsync(ExitCode.Ok, [.. Command, "--retry"]);
        Assert.Contains("2,two,two,", File.ReadAllText(Output));
    }

    [Fact]
    public async Task The_routers_errors_name_the_rows_of_the_users_file()
    {
        for (var i = 0; i < 2; i++)
            Assert.Matches(@"(?s)^Submitted.*\.csv, row 2: .*nobody.*no row has run",
                (await RunAsync(ExitCode.Usage, [.. Command, "--model", "nobody"])).Error);
        Assert.Empty(await ListAsync("files"));
        var schema = _folder.Write("format.json", """{"name":"as OpenAI wraps it","schema":{"type":"objekt"}}""");
        Assert.Matches("row 2, row 4, row 5: .*objekt", (await RunAsync(ExitCode.Refused, [.. Command, "--schema", schema])).Error);
        Assert.Contains("no batch", (await RunAsync(ExitCode.Refused, "batch", "cancel", "batch_nobody")).Error);
    }

    [Fact]
    public async Task OpenAIs_input_is_sent_as_it_is_and_its_results_keep_its_order()
    {
        var input = _folder.Write("in.jsonl", """
            {"custom_id":"z","method":"POST","url":"/v1/completions","body":{"model":"mesh","prompt":"~one~","max_tokens":"x"}}

            {"custom_id":"a","method":"POST","url":"/v1/completions","body":{"model":"mesh","prompt":"~two~"}}
            """);
        var output = Path.ChangeExtension(Output, "jsonl");
        Assert.Contains("in.jsonl, line 1: ", (await RunAsync(ExitCode.Refused, "batch", input, "--out", output)).Error);
        Assert.Equal(["z 400", "a 200"],
            File.ReadLines(output).Select(line => JsonNode.Parse(line)!)
                .Select(one => $"{one["custom_id"]} {one["response"]!["status_code"]}"));
    }

    [Theory]
    [InlineData("in.csv", "{text}", "names the input")]
    [InlineData("missing/out.csv", "{text}", "out.csv")]
    [InlineData("folder.csv", "{text}", "folder.csv")]
    [InlineData("out.xlsx", "{text}", "must end with")]
    [InlineData("out.csv", "{txet}", "The columns are {text}")]
    public async Task Mistakes_are_found_before_any_upload(string output, string prompt, string cause)
    {
        Directory.CreateDirectory(Path.Combine(_folder.Path, "folder.csv"));
        var input = _folder.Write("in.csv", "text\na\n");
        var ran = await Cli().RunAsync("batch", input, "--prompt", prompt, "--out", Path.Combine(_folder.Path, output));
        Assert.NotEqual(ExitCode.Ok, ran.Code);
        Assert.Contains(cause, ran.Error);
        Assert.Empty(await ListAsync("files"));
    }

    [Fact]
    public async Task Answers_are_not_put_beside_rows_that_have_changed_meanwhile()
    {
        _loop.Held = "two";
        var running = RunAsync(ExitCode.Refused, Command);
        await Task.WhenAny(_loop.Holding.Task, running);
        File.WriteAllText(Input, "id,text\n3,three\n1,one\n");
        File.SetLastWriteTimeUtc(Input, DateTime.UnixEpoch);
        _loop.Release.SetResult();
        Assert.Contains("was changed meanwhile", (await running).Error);
        Assert.Equal([Input], Directory.GetFiles(_folder.Path));
    }

    [Fact]
    [Trait("Suite", "Full")]
    public async Task The_command_outlasts_a_restart_of_the_router()
    {
        var (cli, address, pauses) = (Cli(), _router.Address, 0);
        (_loop.Held, cli.Clock) = ("two", new Hurry(() => Interlocked.Increment(ref pauses)));
        var running = cli.RunAsync(Command);
        await Eventually.HoldsAsync(() => running.IsCompleted || (pauses > 0 && _loop.Holding.Task.IsCompleted));
        await _router.DisposeAsync();
        var before = pauses;
        await Eventually.HoldsAsync(() => running.IsCompleted || pauses > before + 1);
        _loop.Release.SetResult();
        _router = await RouterHost.StartAsync(_loop, null, $"--Mesh:Data={_data.Path}", $"--urls={address}", RunningClock.Setting);
        Assert.Contains("Trying again", (await running).Error);
        Assert.Equal("id,text,answer,error\r\n1,one,one,\r\n2,two,two,\r\n3,three,three,\r\n", File.ReadAllText(Output));
    }

    public async Task DisposeAsync()
    {
        await _router.DisposeAsync();
        _folder.Dispose();
        _data.Dispose();
    }

    private CommandLine Cli() => new(_router.Address.ToString(), _folder.Path) { Clock = new Hurry() };

    private async Task<Ran> RunAsync(int code, params string[] words)
    {
        var ran = await Cli().RunAsync(words);
        Assert.True(ran.Code == code, $"{ran.Code}: {ran.Error}");
        return ran;
    }

    /// <summary>Presses Ctrl+C while the command pauses between two polls.</summary>
    private async Task<string> LeaveAsync(string[] words)
    {
        using var interrupt = new CancellationTokenSource();
        var cli = Cli();
        cli.Clock = new Hurry(() => _ = _loop.Holding.Task.IsCompleted ? interrupt.CancelAsync() : null);
        var ran = await cli.RunAsync(null, words, interrupt.Token);
        Assert.True(ran.Code == ExitCode.Interrupted, ran.Error);
        return ran.Error;
    }

    private async Task<JsonArray> ListAsync(string what) =>
        JsonNode.Parse(await _router.Client.GetStringAsync($"/v1/{what}"))!["data"]!.AsArray();

    /// <summary>Shortens the command's pause between two polls.</summary>
    private sealed class Hurry(Action? onPause = null) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime != TimeSpan.FromSeconds(2))
                return base.CreateTimer(callback, state, dueTime, period);
            onPause?.Invoke();
            return base.CreateTimer(callback, state, TimeSpan.FromMilliseconds(20), period);
        }
    }

    private sealed class EchoLoop : ITokenLoop
    {
        public ConcurrentQueue<string> Asked { get; } = [];

        public Predicate<string> Rambles { get; set; } = _ => false;

        /// <summary>This text is answered only after <see cref="Release"/>.</summary>
        public string? Held { get; set; }

        public TaskCompletionSource Holding { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Release { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, CancellationToken cancellationToken = default)
        {
            var text = ScriptedWorkers.Tokenizer.Decode(request.Prompt.Span).Split('~')[1];
            Asked.Enqueue(text);
            var loop = new ScriptedLoop { Answer = string.Join(' ', Enumerable.Repeat(text, Rambles(text) ? 30 : 1)) };
            if (text == Held && (Holding.TrySetResult() || !Release.Task.IsCompleted))
                loop.Before = (_, token) => Release.Task.WaitAsync(token);
            return loop.RunAsync(request, cancellationToken);
        }
    }
}
