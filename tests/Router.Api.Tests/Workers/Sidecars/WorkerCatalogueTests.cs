using System.Threading.Channels;
using Mesh.Contracts.Experts;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using Router.Api.Workers;

namespace Router.Api.Tests.Workers.Sidecars;

[Trait("Tier", "CI")]
public sealed class WorkerCatalogueTests
{
    [Fact]
    public async Task The_router_waits_for_a_worker_and_for_its_files_and_then_has_every_name_and_the_gate()
    {
        using var folder = new TemporaryFolder();
        var (models, gateFile) = (Path.Combine(folder.Path, "experts.json"), Path.Combine(folder.Path, "gate.json"));
        await using var sidecar = new EmbeddedProcesses();
        var settings = new ConfigurationBuilder()
            .AddInMemoryCollection([new("DAPR_HTTP_PORT", $"{sidecar.HttpPort}"), new("Mesh:Models", "workers:"), new("Mesh:GateFile", gateFile)]).Build();
        var (gate, log, received) = (new GateSource(settings), new FakeLogger<WorkerCatalogue>(), Channel.CreateUnbounded<Catalogue>());
        using var router = new WorkerCatalogue(
            (catalogue, token) => received.Writer.WriteAsync(catalogue, token).AsTask(), gate, settings, Options.Create(new RegistryOptions()), TimeProvider.System, log);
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

        var catalogue = await received.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        var expert = Assert.Single(catalogue.Experts);
        Assert.Equal(("Heron:Q8", "gpt-4o", TimeSpan.FromMinutes(5)), (expert.GivenName, Assert.Single(expert.Aliases), expert.KeepAlive));
        Assert.Equal([expert.Id], Assert.Single(catalogue.Ensembles).Experts);
        Assert.Contains("code", gate.Model!.Experts);
        await router.StopAsync(CancellationToken.None);

        Task LogsAsync(string text) => Eventually.HoldsAsync(() => log.Collector.GetSnapshot().Any(line => line.Message.Contains(text)), $"the log says {text}");
    }
}
