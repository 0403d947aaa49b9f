using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Pulling;

public sealed class WithoutMeshTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private CommandLine Cli => field ??= new("", _folder.Path) { Variables = { ["Mesh__Gpu"] = "off" } };

    public void Dispose() => _folder.Dispose();

    [Theory, InlineData("list"), InlineData("stop x"), InlineData("rm x")]
    public async Task A_command_that_needs_a_mesh_says_how_to_start_one(string line)
    {
        var ran = await Cli.RunAsync(line.Split(' '));
        Assert.Equal(ExitCode.Unreachable, ran.Code);
        Assert.Contains("`mesh run MODEL` or `mesh serve`, or with `dotnet run --project AppHost`", ran.Error);
    }

    [Theory, InlineData("run mesh Hi"), InlineData("pull qwen3.5:4b"), InlineData("ps")]
    public async Task No_mesh_is_started_for_another_address(string line)
    {
        Cli.Variables["MESH_URL"] = $"http://127.0.0.1:{Ports.Free(1)[0]}";
        var ran = await Cli.RunAsync(line.Split(' '));
        Assert.Equal(ExitCode.Unreachable, ran.Code);
        Assert.Contains("mesh serve", ran.Error);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Theory, InlineData("absent.gguf", "does not exist"), InlineData("hf:nobody", "not a valid model name"), InlineData("preset:qwen2.5", "mesh serve preset:qwen2.5")]
    public async Task A_wrong_model_starts_nothing(string model, string why)
    {
        var ran = await Cli.RunAsync("run", model);
        Assert.Equal(ExitCode.Usage, ran.Code);
        Assert.Contains(why, ran.Error);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task Run_alone_suggests_what_fits_the_budget()
    {
        Cli.Variables["Mesh__Worker__MemoryBudget"] = "6000000000";
        var ran = await Cli.RunAsync("run");
        Assert.Matches(@"\nqwen3\.5:4b-mtp +2\.8 GB +CPU", ran.Output);
        Assert.DoesNotContain("qwen3.5:9b", ran.Output);
    }

    [Fact]
    public async Task Down_has_nothing_to_do()
    {
        var ran = await Cli.RunAsync("down");
        Assert.Equal((ExitCode.Ok, $"No mesh is running on {_folder.Path}."), (ran.Code, ran.Line));
    }

    [Theory, InlineData("home"), InlineData("checkout")]
    public void The_mesh_of_an_installation_or_of_a_checkout_is_found_while_it_runs(string owner)
    {
        var (data, below) = (Folder(owner, ".mesh"), Folder("checkout", "docs"));
        File.WriteAllText(Path.Combine(Folder("checkout"), "Mesh.sln"), "");
        RouterAddress.Write(data, "http://127.0.0.1:9");
        using (FileLock.TryTake(DataLock.In(data)))
            Assert.Equal(data, Find());
        Assert.Null(Find());

        string? Find() => RunningMesh.Find(Path.Combine(below, ".mesh"), below, Folder("program"), Folder("home"));
    }

    private string Folder(params string[] steps) => Directory.CreateDirectory(Path.Combine([_folder.Path, .. steps])).FullName;
}
