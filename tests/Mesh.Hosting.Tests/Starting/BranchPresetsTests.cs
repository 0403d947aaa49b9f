using System.Net;
using System.Net.Sockets;
using Mesh.Hosting.Starting;
using Mesh.Hub;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Hosting.Tests.Starting;

public sealed class BranchPresetsTests : IAsyncLifetime, IDisposable
{
    private const string Entry = "preset:smollm2";
    private static readonly HubName Base = Preset.ModelsOf(Entry).Single();
    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _screen = new();
    private readonly FakeTimeProvider _time = new();
    private readonly Dictionary<string, string> _variables = [];
    private StandInHub _hub = null!;

    private string Shipped => Path.Combine(_folder.Path, "models");

    private (string, string?) Tiny => (Shipped, Path.Combine(Shipped, "gate.json"));

    private (string Models, string? Gate) Branches => (Path.Combine(Shipped, "smollm2", "experts.json"), Path.Combine(Shipped, "smollm2", "gate.json"));

    public async Task InitializeAsync()
    {
        _hub = await StandInHub.StartAsync();
        _hub.Add(Base.Repository, Base.File!, 3000);
        (_variables["HF_HOME"], _variables["HF_ENDPOINT"]) = (_folder.Path, _hub.Url);
        Directory.CreateDirectory(Path.Combine(Shipped, "smollm2"));
        await File.WriteAllTextAsync(Path.Combine(Shipped, "gate.json"), "");
        await File.WriteAllTextAsync(Branches.Gate!, "");
    }

    public async Task DisposeAsync() => await _hub.DisposeAsync();

    public void Dispose()
    {
        _screen.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_preset_brings_its_catalogue_and_its_gate_and_leaves_the_download_to_the_workers()
    {
        Assert.Equal(Branches, await StartAsync(Entry));
        Assert.Contains("98 MB to download", _screen.ToString());
        Assert.Empty(_hub.Store.Requests);
    }

    [Fact]
    public async Task A_gate_that_was_named_stays_and_so_does_none()
    {
        var own = Path.Combine(_folder.Path, "own.json");
        Assert.Equal((Branches.Models, own), await StartAsync(Entry, own));
        Assert.Equal((Branches.Models, ""), await StartAsync(Entry, ""));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_base_that_is_there_needs_no_network()
    {
        var file = TestData.Need(TestData.SmolLm);
        await ModelCopy.AddAsync(Entry, file, HubSettings.From(_variables.GetValueOrDefault), _time, default);
        await _hub.DisposeAsync();
        Assert.Equal(Branches, await StartAsync(Entry));
        Assert.Equal("", _screen.ToString());
    }

    [Fact]
    public async Task Offline_the_tiny_experts_answer_with_their_gate_and_the_terminal_says_what_to_do()
    {
        _variables["HF_HUB_OFFLINE"] = "1";
        Assert.Equal(Tiny, await StartAsync(Entry));
        Assert.StartsWith("The bundled models answer instead of preset:smollm2", _screen.ToString());
        Assert.Contains($"models pull preset:smollm2 --from {Base.File}", _screen.ToString());
        Assert.Empty(_hub.Requests);
    }

    [Fact]
    public async Task So_they_do_where_a_proxy_refuses_or_the_hub_is_gone()
    {
        _hub.Troubles.Enqueue(new() { Status = 403 });
        Assert.Equal(Tiny, await StartAsync(Entry));
        await _hub.DisposeAsync();
        Assert.Equal(Tiny, await StartAsync(Entry));
        Assert.Contains("cannot be reached", _screen.ToString());
    }

    [Fact]
    public async Task A_network_that_swallows_requests_is_not_waited_for()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        _variables["HF_ENDPOINT"] = $"http://{silent.LocalEndpoint}";
        var start = StartAsync(Entry);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var connection = await silent.AcceptSocketAsync(limit.Token);
        _time.Advance(BranchPresets.HubLimit);
        Assert.Equal(Tiny, await start.WaitAsync(limit.Token));
        Assert.Contains("no answer in 5 s", _screen.ToString());
    }

    [Fact]
    public async Task Beside_other_models_it_stays_without_a_network()
    {
        _variables["HF_HUB_OFFLINE"] = "1";
        Assert.Equal(($"{Branches.Models};hf:ada/more", Branches.Gate), await StartAsync($"{Entry};hf:ada/more"));
    }

    [Fact]
    public async Task Without_it_nothing_is_asked_or_changed()
    {
        Assert.Equal(Tiny, await StartAsync(null));
        Assert.Equal("preset:qwen2.5", (await StartAsync("preset:qwen2.5")).Models);
        Assert.Empty(_hub.Requests);
        Assert.Contains(Entry, (await Assert.ThrowsAsync<StartException>(() => StartAsync("preset:none"))).Message);
    }

    [Fact]
    public void The_catalogue_that_ships_has_six_experts_on_the_presets_base_and_the_tiny_mesh_has_none_of_them()
    {
        var shipped = Path.Combine(Checkout.Root, "models");
        var specs = ModelCatalog.Read(Preset.Expand(Entry, shipped), shipped);
        Assert.Equal(["base", "arithmetic", "unix", "lexicon", "geography", "chemistry"], specs.Select(s => s.Id.Value));
        Assert.All(specs, spec => Assert.Equal(Base.ToString(), spec.ModelPath));
        Assert.All(specs.Skip(1), spec => Assert.Equal(Path.Combine(shipped, "smollm2", $"{spec.Id}.gguf"), Assert.Single(spec.Adapters).Path));
        Assert.All(ModelCatalog.Read(shipped, shipped), tiny => Assert.Equal(shipped, Path.GetDirectoryName(tiny.ModelPath)));
    }

    private async Task<(string Models, string? Gate)> StartAsync(string? models, string? gate = null)
    {
        var mesh = MeshSettings.Read(new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Models", models), new("Mesh:GateFile", gate)]).Build(), _folder.Path);
        await BranchPresets.ApplyAsync(mesh, Shipped, _variables.GetValueOrDefault, _screen, _time);
        return (mesh.Models, mesh.GateFile);
    }
}
