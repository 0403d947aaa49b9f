using System.Text.Json.Nodes;
using Mesh.Contracts.Documents;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.Features.Tools;

namespace Router.Api.Tests.Commands;

/// <summary><c>mesh docs</c> and <c>--docs</c> with a real router. Each test has a collection of its own.</summary>
[Collection(nameof(ToolMesh))]
public sealed class DocsCommandTests(ToolMesh mesh) : IDisposable
{
    private const string Leave = "# Leave\n\nParental leave lasts sixteen weeks.", Trains = "# Travel\n\n## Trains\n\nBook trains in second class.";

    private readonly TemporaryFolder _folder = new(), _data = new();
    private readonly string _name = $"book{Guid.NewGuid():N}";

    private string Root => Path.Combine(_folder.Path, _name);

    [Fact]
    public async Task A_folder_is_searched_under_its_name_and_only_changes_are_uploaded()
    {
        Write("hr/leave & 休假 #1.md", Leave);
        Write("travel.md", Trains);
        Write(".env", "TOKEN=1");
        var ran = await DocsAsync("add", Root + Path.DirectorySeparatorChar);
        Assert.Equal($"{_name}: 2 uploaded, 0 unchanged, 0 removed, 1 skipped, 0 failed. It has 2 passages of 2 files.", ran.Line);
        Assert.EndsWith($"Skipped 1 (hidden): .env\nTo ask about them: mesh run --docs {_name}\n", ran.Error);
        Assert.StartsWith("[1] hr/leave & 休假 #1.md", (await DocsAsync("search", _name, "parental", "leave")).Line);
        Write("travel.md", $"{Trains} Or fly.");
        var report = JsonNode.Parse((await DocsAsync("add", Root, "--json")).Output)!;
        Assert.Equal((1, 1), ((int)report["uploaded"]!, (int)report["unchanged"]!));
        Assert.Matches($@"{_name} +2 +2 +ready +admin +nobody", (await DocsAsync("list")).Output);
    }

    [Fact]
    public async Task Files_that_fail_are_named_with_their_cause_and_the_others_go_on()
    {
        Write("leave.md", Leave);
        Write("broken.docx", "PK\u0003\u0004\0\0");
        using (var large = File.OpenWrite(Write("large.pdf", "%PDF")))
            large.SetLength(Document.MaxBytes + 1);
        Write(string.Join('/', Enumerable.Repeat(new string('a', 200), 3)), "Deep");
        var ran = await RunAsync(mesh.Admin, "docs", "add", Root);
        Assert.Equal(ExitCode.Refused, ran.Code);
        Assert.Matches(@"Failed: aaa.*\nFailed: broken.docx: \w.*\nFailed: large.pdf: .*64 MiB", ran.Error);
        Assert.Matches(@"broken.docx .* failed: \w.*\nleave.md .* indexed", (await DocsAsync("list", _name)).Output);
    }

    [Fact]
    public async Task A_rate_limit_is_waited_out()
    {
        await using var router = await RouterHost.StartToysAsync(null, "--Mesh:Router:RequestsPerMinute=6");
        for (var i = 0; i < 6; i++)
            Write($"{i}.md", $"Text {i}");
        var ran = await new CommandLine(router.Address.ToString(), _data.Path) { Clock = new Hurry(router.Clock) }.RunAsync("docs", "add", Root);
        Assert.Contains("6 uploaded", ran.Line);
        Assert.Equal(1, ran.Error.AsSpan().Count("Rate limit reached"));
    }

    [Fact]
    public async Task A_second_folder_of_the_same_name_joins_only_when_told_and_overwrites_nothing()
    {
        Write("a.md", Leave);
        var other = Path.GetDirectoryName(Write($"../other/{_name}/a.md", Trains))!;
        await DocsAsync("add", Root);
        Assert.Contains("Choose another name", await RefusedAsync(ExitCode.Usage, "add", other));
        await DocsAsync("add", other, "--name", _name);
        Assert.Equal(["a.md", $"{_name}/a.md"], await FilesAsync());
        Assert.Contains("0 uploaded, 2 unchanged, 0 removed", (await DocsAsync("sync")).Line);
    }

    [Fact]
    public async Task Single_files_bring_no_neighbours_and_are_not_doubled_by_their_folder()
    {
        Write("c.md", "Neighbour");
        await DocsAsync("add", Write("a.md", Leave));
        await DocsAsync("add", Write("b.md", Trains));
        await DocsAsync("remove", _name, "b.md");
        await DocsAsync("sync", _name);
        Assert.Equal(["a.md"], await FilesAsync());
        await DocsAsync("add", Root);
        await DocsAsync("add", Write("sub/d.md", "Later"), "--name", _name);
        Assert.Equal(["a.md", "b.md", "c.md", "sub/d.md"], await FilesAsync());
    }

    [Fact]
    public async Task A_sync_removes_what_is_gone_but_not_what_came_from_elsewhere_or_cannot_be_read()
    {
        var (gone, _, _) = (Write("gone.md", Leave), Write("stays.md", Trains), Write("sub/a.md", "Text"));
        var id = JsonNode.Parse((await DocsAsync("add", Root, "--json")).Output)!["collection"]!["id"];
        using var upload = new HttpRequestMessage(HttpMethod.Put, $"/mesh/collections/{id}/files?name=console.md")
        {
            Headers = { { "x-api-key", mesh.Admin } },
            Content = new ByteArrayContent("Dropped"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } },
        };
        (await mesh.Router.Client.SendAsync(upload)).EnsureSuccessStatusCode().Dispose();
        File.Delete(gone);
        File.WriteAllBytes(Path.Combine(Root, "sub", ".gitignore"), [0xff, 0x20]);   // permissions would not stop root
        Assert.Matches("Removed: gone.md\nFailed: sub: ", await RefusedAsync(ExitCode.Refused, "sync", $"{id}"));
        Assert.Equal(["console.md", "stays.md", "sub/a.md"], await FilesAsync());
    }

    [Fact]
    public async Task A_missing_empty_or_wrong_folder_empties_nothing_and_a_moved_one_is_remembered()
    {
        Write("a.md", Leave);
        await DocsAsync("add", Root);
        Directory.Move(Root, $"{Root}-moved");
        Assert.Contains("is missing", await RefusedAsync(ExitCode.Refused, "sync"));
        var wrong = Path.GetDirectoryName(Write("../wrong/b.md", Trains))!;
        Directory.CreateDirectory(Root);
        Assert.Contains("none of its documents", await RefusedAsync(ExitCode.Refused, "sync"));
        Assert.Contains("removes 1 file", await RefusedAsync(ExitCode.Usage, "sync", _name, wrong));
        await DocsAsync("sync", _name, $"{Root}-moved");
        Assert.Contains("0 uploaded, 1 unchanged, 0 removed", (await DocsAsync("sync")).Line);
    }

    [Fact]
    public async Task A_shared_collection_is_read_only_gives_way_to_an_own_one_and_can_be_taken_back()
    {
        await DocsAsync("add", Write("a.md", Leave));
        Assert.EndsWith("shared with user.", (await DocsAsync("share", _name, "user")).Line);
        Assert.Contains("sixteen", (await RunAsync(mesh.User, "docs", "search", _name, "leave")).Output);
        Assert.Contains("Only its owner", (await RunAsync(mesh.User, "docs", "remove", _name, "--yes")).Error);
        await RunAsync(mesh.User, "docs", "add", Write("own.md", Trains));
        Assert.DoesNotContain("a.md", (await RunAsync(mesh.User, "docs", "list", _name)).Output);
        await RunAsync(mesh.User, "docs", "remove", _name, "--yes");
        Assert.EndsWith("all users.", (await DocsAsync("share", _name, "--all")).Line);
        Assert.Contains("shared with all users", await RefusedAsync(ExitCode.Refused, "unshare", _name, "user"));
        await DocsAsync("unshare", _name, "--all");
        Assert.Contains("no collection", (await RunAsync(mesh.User, "docs", "search", _name, "leave")).Error);
    }

    [Fact]
    public async Task A_mistake_changes_nothing_and_gets_the_choices()
    {
        Write(".env", "TOKEN=1");
        Assert.Contains("no documents to add", await RefusedAsync(ExitCode.Usage, "add", Root));
        Assert.Contains("no collection", await RefusedAsync(ExitCode.Usage, "list", _name));
        Assert.Contains("no file or folder", await RefusedAsync(ExitCode.Usage, "add", Root, $"{Root}x"));
        await DocsAsync("add", Write("a.md", Leave));
        Assert.Contains($"Did you mean '{_name}'?", await RefusedAsync(ExitCode.Usage, "list", _name[1..]));
        Assert.Contains("no file 'a'", await RefusedAsync(ExitCode.Usage, "remove", _name, "a.md", "a"));
        Assert.Contains("--yes", await RefusedAsync(ExitCode.Usage, "remove", _name));
        Assert.Contains("nemo", await RefusedAsync(ExitCode.Refused, "share", _name, "nemo"));
        Assert.Equal(["a.md"], await FilesAsync());
        var twin = (await mesh.PostAsync("/v1/vector_stores", $"'name':'{_name}'"))["id"];
        Assert.Contains(twin, await RefusedAsync(ExitCode.Usage, "list", _name));
    }

    [Fact]
    public async Task Names_and_passages_cannot_steer_the_terminal()
    {
        await DocsAsync("add", Write("a\u202e[red].md", "# Title\e[2J\n\nHerons\e[2J nest here."));
        var printed = (await DocsAsync("search", _name, "herons")).Output + (await DocsAsync("list", _name)).Output;
        Assert.Contains(@"a\u202e[red].md", printed);
        Assert.DoesNotContain(printed, c => c is '\e' or '\u202e');
    }

    [Fact]
    public async Task An_answer_lists_its_sources_and_marks_the_cited_one_also_after_a_further_question()
    {
        await DocsAsync("add", Write("leave.md", Leave), Write("travel.md", Trains));
        mesh.Reset().Say = prompt => prompt.Contains("so long?") ? "Yes [3]." : "16 weeks [1].";
        var ran = await Cli(mesh.Admin, "Parental leave weeks and trains?\rIs leave so long?\r").RunAsync([], ["chat", "alpha", "--docs", _name]);
        Assert.Equal((ExitCode.Ok, "16 weeks [1].\nYes [3].\n"), (ran.Code, ran.Output));
        Assert.Contains("Sources:\n[1] leave.md: Leave (cited)\n[2] travel.md: Travel > Trains\n", ran.Error);
        Assert.Contains("Sources:\n[3] leave.md: Leave (cited)\n", ran.Error);
        ran = await RunAsync(mesh.Admin, "run", "--docs", _name, "How long is leave?");
        Assert.Equal((ExitCode.Ok, "16 weeks [1].\n"), (ran.Code, ran.Output));
    }

    public void Dispose()
    {
        _folder.Dispose();
        _data.Dispose();
    }

    private string Write(string name, string text)
    {
        var path = Path.GetFullPath(name, Root);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    private CommandLine Cli(string key, string keys = "") =>
        new(mesh.Router.Address.ToString(), _data.Path) { Streams = new ScriptedStreams(keys), Variables = { ["MESH_API_KEY"] = key } };

    private Task<Ran> RunAsync(string key, params string[] words) => Cli(key).RunAsync(words);

    private async Task<Ran> DocsAsync(params string[] words)
    {
        var ran = await RunAsync(mesh.Admin, ["docs", .. words]);
        Assert.True(ran.Code == ExitCode.Ok, ran.Error);
        return ran;
    }

    private async Task<string> RefusedAsync(int code, params string[] words)
    {
        var ran = await RunAsync(mesh.Admin, ["docs", .. words]);
        Assert.True(ran.Code == code, $"{ran.Code}: {ran.Error}");
        return ran.Error;
    }

    private async Task<string[]> FilesAsync() =>
        [.. JsonNode.Parse((await DocsAsync("list", _name, "--json")).Output)!.AsArray().Select(file => $"{file!["mesh"]!["filename"]}")];

    /// <summary>The command's pause before a retry ends at once, and takes a minute for the router.</summary>
    private sealed class Hurry(TestClock router) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime != TimeSpan.FromSeconds(1))
                return base.CreateTimer(callback, state, dueTime, period);
            router.Advance(TimeSpan.FromMinutes(1));
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
