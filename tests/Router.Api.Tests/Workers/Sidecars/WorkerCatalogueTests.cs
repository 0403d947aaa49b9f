using System.Threading.Channels;
using Mesh.Contracts.Experts;
using Mesh.Store.Settings;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Mesh.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests.Workers.Sidecars;

[Trait("Suite", "Full")]
public sealed class WorkerCatalogueTests
{
    [Fact]
    public async Task The_router_waits_for_a_worker_and_for_its_files_and_then_has_every_name_the_gate_and_later_changes()
    {
        using var folder = new TemporaryFolder();
        var (models, gateFile) = (Path.Combine(folder.Path, "experts.json"), Path.Combine(folder.Path, "gate.json"));
        await using var sidecar = new EmbeddedProcesses();
        var settings = new ConfigurationBuilder()
            .AddInMemoryCollection([new("DAPR_HTTP_PORT", $"{sidecar.HttpPort}"), new("Mesh:Models", "workers:"), new("Mesh:GateFile", gateFile)]).Build();
        var (gate, log, received) = (new GateSource(settings), new FakeLogger<WorkerCatalogue>(), Channel.CreateUnbounded<(Catalogue, bool)>());
        using var router = new WorkerCatalogue(
            (catalogue, isStart, token) => received.Writer.WriteAsync((catalogue, isStart), token).AsTask(), gate, settings,
            Options.Create(new RegistryOptions { WatchInterval = TimeSpan.FromMilliseconds(50) }), TimeProvider.System, log);
        await router.StartAsync(CancellationToken.None);

        await using var worker = await WorkerHost.StartAsync(null, $"--DAPR_HTTP_PORT={sidecar.HttpPort}", $"--Mesh:Models={models}", $"--Mesh:GateFile={gateFile}");
        await sidecar.StartAsync(ExpertActorContract.AppId, worker.Port);
        await LogsAsync("experts.json' does not exist");
        File.Copy(Checkout.Model("code"), Path.Combine(folder.Path, "code.gguf"));
        folder.Write("experts.json", """
            { "experts": [{ "name": "Heron:Q8", "path": "code.gguf", "aliases": ["gpt-4o"], "keep_alive": "5m" }], "ensembles": [{ "name": "team", "experts": ["Heron:Q8"] }] }
            """);
        await LogsAsync("Mesh__GateFile");
        File.Copy(Path.Combine(Checkout.Root, "models", "gate.json"), gateFile);

        var (catalogue, isStart) = await NextAsync();
        Assert.True(isStart);
        var expert = Assert.Single(catalogue.Experts);
        Assert.Equal(("Heron:Q8", "gpt-4o", TimeSpan.FromMinutes(5)), (expert.GivenName, Assert.Single(expert.Aliases), expert.KeepAlive));
        Assert.Equal([expert.Id], Assert.Single(catalogue.Ensembles).Experts);
        Assert.Contains("code", gate.Model!.Experts);

        File.SetLastWriteTimeUtc(expert.ModelPath, DateTime.UnixEpoch);
        (var replaced, isStart) = await NextAsync();
        Assert.False(isStart);
        Assert.NotEqual(catalogue.Stamps![expert.Id.Value], replaced.Stamps![expert.Id.Value]);
        folder.Write("experts.json", """{ "experts": [{ "name": "later", "path": "code.gguf" }] }""");
        Assert.Equal("later", Assert.Single((await NextAsync()).Catalogue.Experts).Id.Value);
        await router.StopAsync(CancellationToken.None);

        Task<(Catalogue Catalogue, bool IsStart)> NextAsync() => received.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        Task LogsAsync(string text) => Eventually.HoldsAsync(() => log.Collector.GetSnapshot().Any(line => line.Message.Contains(text)), $"the log says {text}");
    }
}
