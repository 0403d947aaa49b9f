using System.Text;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.Console;
using static Router.Api.Tests.Console.RecordedChats;

namespace Router.Api.Tests.Commands;

/// <summary>What <c>mesh chat</c> makes of the words that it is given.</summary>
public sealed class ChatRequestTests(ChatRequestTests.Recorder recorder) : IClassFixture<ChatRequestTests.Recorder>
{
    private static readonly string Picture = FileOf("plain.png"), Png = UrlOf("plain.png", "png");

    private string[] Sent => recorder.Chats.Requests.Last();

    private IEnumerable<string> Settings => recorder.Chats.Bodies.Select(body => string.Join(' ',
        body.EnumerateObject().Where(one => one.Name is not ("model" or "messages" or "stream")).Select(one => $"{one.Name}={one.Value}")));

    [Theory]
    [InlineData("@sam wrote this"), InlineData("[suggest]"), InlineData("- milk\n- eggs"), InlineData("-h means what?"), InlineData("-5")]
    [InlineData("--seed=1 does what?"), InlineData("--system: what is it?"), InlineData("--help me"), InlineData("---"), InlineData("--force?")]
    [InlineData("/?"), InlineData("/h: a drive?"), InlineData("chat"), InlineData("-hello")]
    public async Task A_prompt_is_text_whatever_it_begins_with(string prompt)
    {
        Assert.Equal(new(ExitCode.Ok, "A cat.\n", ""), await ChatAsync(new(), "blind", prompt, "--system", "--seed=1: be brief"));
        Assert.Equal(["--seed=1: be brief", prompt], Sent);
    }

    [Theory]
    [InlineData("--sytem=Be brief.", "Did you mean --system?"), InlineData("-seed", "Did you mean --seed?"), InlineData("--system", "--system")]
    [InlineData("--think=maybe", "--think must be"), InlineData("--think=", "--think")]
    public async Task A_wrong_option_is_refused(string option, string said)
    {
        var ran = await ChatAsync(new(), "blind", "Hi", option);
        Assert.Equal(ExitCode.Usage, ran.Code);
        Assert.Contains(said, ran.Error);
    }

    [Fact]
    public async Task A_sentence_that_begins_with_a_folder_is_no_command()
    {
        await ChatAsync(new("/imgae a.png\r/set verbose\r/tmp is full\r"));
        Assert.Equal(["/tmp is full"], Sent);
    }

    [Theory]
    [InlineData("blind high tide", "")]
    [InlineData("--think blind high tide", "enable_thinking=True")]
    [InlineData("blind --think high tide", "enable_thinking=True")]
    [InlineData("blind high tide --think=false", "enable_thinking=False")]
    [InlineData("blind --think=low high tide", "enable_thinking=True reasoning_effort=low")]
    public async Task Thinking_is_sent_only_when_it_is_chosen_and_takes_no_word(string line, string settings)
    {
        await ChatAsync(new(), line.Split(' '));
        Assert.Equal((settings, "high tide"), (Settings.Single(), Sent.Single()));
    }

    [Fact]
    public async Task Thinking_is_changed_in_a_conversation()
    {
        await ChatAsync(new("a\r/think high\rb\r/set nothink\rc\r/set think\r/think maybe\rd\r"));
        Assert.Equal(["", "enable_thinking=True reasoning_effort=high", "enable_thinking=False", "enable_thinking=True"], Settings);
    }

    [Fact]
    public async Task A_named_image_is_attached_once_but_never_from_a_pipe()
    {
        var prompt = $"What is on {Picture}?";
        Assert.Contains("Attached image", (await ChatAsync(new(), "seer", prompt)).Error);
        Assert.Equal([Png, prompt], Sent);
        await ChatAsync(new($"{Picture}\r"), "seer");
        Assert.Equal([Png, Picture], Sent);
        await ChatAsync(new(), "seer", "--image", Picture, prompt);
        Assert.Equal([Png, prompt], Sent);
        await ChatAsync(new() { Pipe = new MemoryStream(Encoding.UTF8.GetBytes(prompt)) }, "seer");
        Assert.Equal([prompt], Sent);
    }

    [Theory, InlineData("blind", "plain.png", "cannot see images"), InlineData("seer", "gone.png", "There is no file")]
    public async Task An_image_that_is_not_attached_gets_a_note(string model, string file, string note)
    {
        Assert.Contains(note, (await ChatAsync(new(), model, FileOf(file))).Error);
        Assert.Equal([FileOf(file)], Sent);
    }

    [Fact]
    public async Task An_unused_gpu_is_told_once_and_only_for_its_model()
    {
        var line = Assert.Single((await ChatAsync(new("a\rb\r"), "slow")).Error.Split('\n'), line => line.Contains("GPU"));
        Assert.Matches("slow runs on the CPU.*The driver is too old.*mesh doctor", line);
        Assert.Empty((await ChatAsync(new(), "blind", "Hi")).Error);
    }

    private Task<Ran> ChatAsync(ScriptedStreams streams, params string[] arguments)
    {
        recorder.Chats.Requests.Clear();
        recorder.Chats.Bodies.Clear();
        return new CommandLine(recorder.Router.Address.ToString(), "") { Streams = streams }.RunAsync(["chat", .. arguments]);
    }

    public sealed class Recorder : IAsyncLifetime
    {
        internal RecordedChats Chats { get; } = new();

        internal RouterHost Router { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            var experts = new ScriptedWorkers("blind", "seer", "slow");
            experts.Change("seer", card => card with { Projector = new("ab12", "gemma3", 5) });
            experts.Offload("blind", new("cpu", 0, 5, 0));
            experts.Offload("slow", new("cpu", 0, 5, 0, "The driver is too old."));
            Router = await RouterHost.StartAsync(experts, null, Chats.Map);
        }

        public async Task DisposeAsync() => await Router.DisposeAsync();
    }
}
