using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Progress;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Mesh.Testing.Sidecars;

namespace Mesh.Hub.Tests;

/// <summary>The real client against a hub on loopback, with a cache of its own.</summary>
public abstract class HubTest : IAsyncLifetime, IDisposable
{
    protected const string Repository = "ada/tiny-GGUF";
    protected const int Size = 300_000;

    private readonly TemporaryFolder _folder = new();

    private protected HurriedTime Time { get; } = new();

    protected StandInHub Hub { get; private set; } = null!;

    protected Dictionary<string, string> Variables { get; } = [];

    protected string Cache => Path.Combine(_folder.Path, "hub");

    protected string Blobs => Path.Combine(Cache, "models--ada--tiny-GGUF", "blobs");

    public async Task InitializeAsync()
    {
        Hub = await StandInHub.StartAsync();
        (Variables["HF_HOME"], Variables["HF_ENDPOINT"]) = (_folder.Path, Hub.Url);
    }

    public async Task DisposeAsync() => await Hub.DisposeAsync();

    /// <summary>It does not stop the hub, because its port could then go to the hub of another test.</summary>
    protected void LoseHub() => Variables["HF_ENDPOINT"] = $"http://127.0.0.1:{Ports.Free(1)[0]}";

    public void Dispose()
    {
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    protected HubSettings Settings() => HubSettings.From(Variables.GetValueOrDefault);

    protected ModelCache Models() => new(Settings());

    protected async Task<CachedModel> PullAsync(string name, Action<HubProgress>? progress = null, CancellationToken cancellationToken = default)
    {
        using var hub = new ModelHub(Settings(), Time);
        return await hub.PullAsync(HubName.Parse(name), progress is null ? null : new Heard(progress), cancellationToken);
    }

    protected async Task<HubException> RefusedAsync(string name, HubFault fault)
    {
        var refused = await Assert.ThrowsAsync<HubException>(() => PullAsync(name));
        Assert.Equal(fault, refused.Fault);
        return refused;
    }

    /// <summary>At once, unlike <see cref="Progress{T}"/>.</summary>
    protected sealed class Heard(Action<HubProgress> report) : IProgress<HubProgress>
    {
        public void Report(HubProgress value) => report(value);
    }
}
