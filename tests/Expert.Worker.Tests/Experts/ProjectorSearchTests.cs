using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Expert.Worker.Tests.Experts;

/// <summary>The scripted loader tells the content of the projector that it was given as its type.</summary>
public sealed class ProjectorSearchTests : IDisposable
{
    private readonly TemporaryFolder _folder = new(), _outside = new();

    public void Dispose()
    {
        _folder.Dispose();
        _outside.Dispose();
    }

    [Fact]
    public async Task The_loader_gets_the_projector_beside_a_model_unless_another_or_none_is_named()
    {
        var spec = ModelCatalog.FromFile(_folder.Write("a.gguf", "weights"));
        _folder.Write("mmproj-F16.gguf", "beside");
        await using var worker = await StartAsync($"--Mesh:ModelRoots={_folder.Path}");
        Assert.Equal(("beside", null), await LoadAsync(worker, spec));
        Assert.Equal(("named", null), await LoadAsync(worker, spec with { ProjectorPath = _folder.Write("eyes.gguf", "named") }));
        Assert.Equal((null, null), await LoadAsync(worker, spec with { ProjectorPath = ExpertSpec.NoProjector }));
    }

    [Theory, InlineData(true, "outside the worker's model roots"), InlineData(false, "does not exist")]
    public async Task Without_its_projector_a_model_loads_and_the_reason_is_logged_once(bool isOutside, string reason)
    {
        var spec = ModelCatalog.FromFile(_folder.Write("a.gguf", "weights"));
        File.CreateSymbolicLink(Path.Combine(_folder.Path, "mmproj.gguf"), isOutside ? _outside.Write("other", "private") : "gone");
        await using var worker = await StartAsync($"--Mesh:ModelRoots={_folder.Path}");
        using var log = new FakeLoggerProvider();
        worker.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
        await worker.Experts.Want(Wanted.Inspected, spec).Loading;
        Assert.Contains(reason, (await LoadAsync(worker, spec)).Refusal);
        Assert.Single(log.Collector.GetSnapshot(), record => record.Level == LogLevel.Warning && record.Message.Contains(reason, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_link_into_the_hubs_cache_leads_to_the_projector_there()
    {
        var snapshot = Directory.CreateDirectory(Path.Combine(_outside.Path, "snapshot")).FullName;
        File.CreateSymbolicLink(Path.Combine(snapshot, "mmproj-a-f16.gguf"), _outside.Write("blob1", "cached"));
        File.CreateSymbolicLink(Path.Combine(snapshot, "a.gguf"), _outside.Write("blob2", "weights"));
        var link = File.CreateSymbolicLink(Path.Combine(_folder.Path, "mine.gguf"), Path.Combine(snapshot, "a.gguf")).FullName;
        await using var worker = await StartAsync($"--Mesh:Models={link}");
        Assert.Equal(("cached", null), await LoadAsync(worker, ModelCatalog.FromFile(link)));
    }

    [Fact]
    public async Task A_file_that_the_owner_has_allowed_gets_a_projector_that_came_later()
    {
        var spec = ModelCatalog.FromFile(_outside.Write("a.gguf", "weights"));
        new AllowedFiles(_folder.Path).Allow(spec);
        _outside.Write("mmproj.gguf", "later");
        await using var worker = await StartAsync($"--Mesh:Data={_folder.Path}");
        Assert.Equal(("later", null), await LoadAsync(worker, spec));
        Assert.Contains("outside", (await LoadAsync(worker, spec with { ProjectorPath = _outside.Write("other.gguf", "private") })).Refusal);
    }

    [Fact]
    public async Task A_model_of_the_hub_has_its_repositorys_projector_also_offline_and_does_not_wait_for_a_named_one()
    {
        await using var hub = await StandInHub.StartAsync();
        hub.Add("ada/a", "a.gguf", 100);
        hub.Add("ada/a", "mmproj-F16.gguf", "own"u8.ToArray());
        hub.Add("ada/b", "eyes.gguf", "named"u8.ToArray());
        var spec = ModelCatalog.FromFile("hf:ada/a/a.gguf");
        foreach (var offline in new[] { "0", "1" })
        {
            await using var worker = await StartAsync($"--HF_HOME={_folder.Path}", $"--HF_ENDPOINT={hub.Url}", $"--HF_HUB_OFFLINE={offline}");
            Assert.Equal(("own", null), await LoadAsync(worker, spec));
            Assert.Equal(("named", null), await LoadAsync(worker, spec with { ProjectorPath = "hf:ada/b/eyes.gguf" }));
            Assert.StartsWith("The projector was not downloaded.", (await LoadAsync(worker, spec with { ProjectorPath = "hf:ada/b/gone.gguf" })).Refusal);
        }
    }

    private static Task<WorkerApp> StartAsync(params string[] settings) => WorkerApp.StartAsync(new ScriptedLoader(), ["--Mesh:Worker:Standby=false", .. settings]);

    private static async Task<(string? Content, string? Refusal)> LoadAsync(WorkerApp worker, ExpertSpec spec)
    {
        var status = (await worker.LoadAsync(spec)).Describe();
        Assert.Equal((ExpertState.Ready, null), (status.State, status.Reason));
        return (status.Model!.Projector?.Type, status.Model.ProjectorRefusal);
    }
}
