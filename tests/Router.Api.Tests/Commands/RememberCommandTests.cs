using System.Text;
using System.Text.Json;
using Mesh.Features.Memory.Storage;
using Mesh.Tool.Memories;
using Mesh.Tool.Tests.Governance;

namespace Router.Api.Tests.Commands;

/// <summary><c>mesh remember</c> at a router of scripted answers.</summary>
public sealed class RememberCommandTests : IAsyncLifetime
{
    private const string Question = "Who is on call?", Line = """{"question": "Who is on call?", "correction": "Zoë is."}""";
    private RouterHost _router = null!;

    public async Task InitializeAsync() => _router = await RouterHost.StartAsync();

    public async Task DisposeAsync() => await _router.DisposeAsync();

    [Fact]
    public async Task A_correction_is_added_replaced_listed_as_plain_text_and_deleted()
    {
        var first = await RunAsync("add", Question, "@ann is.");
        var second = await RunAsync("--untrusted-machines", Question, "Sam\u202e\nis.");
        Assert.Contains($"It replaces {first.Line}", second.Error);
        Assert.EndsWith($"may reach untrusted machines)\n  Question:   {Question}\n  Correction: Sam\\u202e\\nis.", (await RunAsync("list", "call")).Output.TrimEnd());
        Assert.Equal(ExitCode.Refused, (await RunAsync("delete", second.Line, first.Line)).Code);
        Assert.Equal("Deleted 1 memory.", (await RunAsync("delete", second.Line)).Line);
        Assert.Empty(await ListAsync());
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_list_is_imported_again_with_its_order_and_labels_and_a_file_gives_no_leave(string encoding)
    {
        await ImportAsync(Line + "\r\n" + """{"Question": "Which port?", "answer": 80, "label": "external", "untrusted_machines": true, "id": 7}""", encoding);
        var saved = await RunAsync("list", "--json");
        Assert.Equal("Deleted 2 memories.", (await RunAsync("delete", "--all", "--yes")).Line);
        Assert.Equal("Imported 2 memories.", (await ImportAsync(saved.Output, encoding)).Line);
        Assert.Equal(["Zoë is. trusted False", "80 external False"],
            (await ListAsync()).Select(m => $"{m.GetProperty("correction")} {m.GetProperty("label")} {m.GetProperty("untrusted_machines")}"));
    }

    [Theory, Trait("Suite", "Full")]
    [InlineData(1100, 1)]
    [InlineData(500, 1900)]
    public async Task More_than_one_request_holds_is_imported_and_listed(int count, int length)
    {
        var ran = await ImportAsync(string.Join('\n', Enumerable.Range(0, count)
            .Select(i => $$"""{"question": "Who has desk {{i}}?", "answer": "{{new string('ë', length)}}"}""")));
        Assert.True(ran.Code == 0, ran.Error);
        Assert.Equal(count, (await ListAsync()).Length);
    }

    [Theory]
    [InlineData(Line + "\n{\"question\": \"Why?\"}", "line 2 is not a valid correction: \"correction\" is missing")]
    [InlineData(Line + "\n\n{\"question\": \"Why?\", \"answer\": \"LONG\"}", "line 3 is not a valid correction: \"answer\" has 100000 characters")]
    [InlineData("\"question\";\"correction\"\nWhy?;So.\nHow?", "line 3 is not a valid correction: \"correction\" is empty")]
    [InlineData("\n", "has no corrections")]
    public async Task A_bad_file_is_explained_and_nothing_is_stored(string text, string words)
    {
        var ran = await ImportAsync(text.Replace("LONG", new('a', 100_000)));
        Assert.Equal(ExitCode.Usage, ran.Code);
        Assert.Contains(words, ran.Error);
        Assert.Empty(await ListAsync());
    }

    [Theory]
    [InlineData("delet", "mem_1")]
    [InlineData("--json", "delet", "mem_1")]
    [InlineData("--json", "list", "call")]
    [InlineData(Question, "--untrusted")]
    [InlineData(Question, " ")]
    [InlineData("delete")]
    [InlineData("delete", "--all")]
    [InlineData("delete", "mem_1", "--all", "--yes")]
    public async Task A_mistyped_command_changes_nothing(params string[] arguments)
    {
        var id = (await RunAsync(Question, "Sam is.")).Line;
        Assert.Equal(ExitCode.Usage, (await RunAsync(arguments)).Code);
        Assert.Equal(id, Assert.Single(await ListAsync()).GetProperty("id").GetString());
    }

    [Fact]
    public void A_file_is_checked_against_the_limits_of_the_router() =>
        Assert.Equal((MemoryLimits.MaxQuestion, MemoryLimits.MaxCorrection), (MemoryFile.MaxQuestion, MemoryFile.MaxCorrection));

    [Fact]
    public async Task A_chat_corrects_its_last_answer_and_names_the_memory_that_an_answer_used()
    {
        var ran = await Cli(new($"/correct Ann is.\r{Question}\r/correct Sam is.\r/clear\r{Question}\r/bye\r")).RunAsync("chat");
        Assert.Contains("After a wrong answer", ran.Error);
        Assert.Contains($"From memory: {Assert.Single(await ListAsync()).GetProperty("id")}", ran.Error);
    }

    [Fact]
    public async Task A_chat_stores_a_follow_up_with_its_subject()
    {
        await Cli(new("Describe the blue van.\rWho drives it?\r/correct Sam does.\r/bye\r")).RunAsync("chat");
        Assert.Equal("Who drives the blue van?", Assert.Single(await ListAsync()).GetProperty("question").GetString());
    }

    private async Task<JsonElement[]> ListAsync() => [.. JsonElement.Parse((await RunAsync("list", "--json")).Output).EnumerateArray()];

    private Task<Ran> ImportAsync(string text, string encoding = "utf-8") =>
        Cli(new() { Pipe = new MemoryStream(Encoding.GetEncoding(encoding).GetBytes('\ufeff' + text)) }).RunAsync("remember", "import", "-");

    private Task<Ran> RunAsync(params string[] arguments) => Cli(new()).RunAsync(["remember", .. arguments]);

    private CommandLine Cli(ScriptedStreams streams) => new(_router.Address.ToString(), "") { Streams = streams };
}
