using Mesh.Governance.Http;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Hub;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Router.Api.State;
using Router.Api.Tests.Features.Learning;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.Workers;
using Router.Api.Workers;
using Router.Api.Workers.Actors;

namespace Router.Api.Tests.Protocols.Ollama;

/// <summary>The router with its real registry, a worker and a hub on loopback.</summary>
public abstract class PullingTest : IAsyncLifetime
{
    private WorkerHost _worker = null!;
    private WebApplication _router = null!;

    protected TemporaryFolder Folder { get; } = new();

    private protected MemoryStore Store { get; } = new();

    protected FakeNode Node { get; } = new();

    protected byte[] Model { get; } = File.ReadAllBytes(Checkout.Model("unix"));

    protected StandInHub Hub { get; private set; } = null!;

    protected HttpClient Client { get; private set; } = null!;

    protected virtual string[] WorkerSettings => [];

    public async Task InitializeAsync()
    {
        Hub = await StandInHub.StartAsync();
        Hub.Add("ada/Unix-GGUF", "unix-Q8_0.gguf", Model);
        Hub.Add("ada/junk", "junk-Q4_K_M.gguf", 5000);
        _worker = await WorkerHost.StartAsync(
            null, [$"--HF_HOME={Folder.Path}", $"--HF_ENDPOINT={Hub.Url}", $"--Mesh:Data={Folder.Path}", "--Mesh:Worker:Standby=false", .. WorkerSettings]);
        await StartRouterAsync(Checkout.Model("code"));
    }

    public async Task DisposeAsync()
    {
        await StopRouterAsync();
        await _worker.DisposeAsync();
        await Hub.DisposeAsync();
        Folder.Dispose();
    }

    /// <param name="models">The router's <c>Mesh:Models</c> from now on.</param>
    protected async Task RestartAsync(string models)
    {
        await StopRouterAsync();
        await StartRouterAsync(models);
    }

    private async Task StartRouterAsync(string models)
    {
        var builder = RouterBuilder.Create(["--urls=http://127.0.0.1:0", $"--Mesh:Models={models}", $"--Mesh:Data={Folder.Path}"]);
        builder.Services.AddSingleton<IActorCalls>(new LocalSidecar(_worker)).AddSingleton<ISpecStore>(Store)
            .AddKeyedSingleton<IStateStore, MemoryLearningStore>(IStateStore.Learning);
        builder.AddExperts();
        builder.Services.AddKeyedSingleton<IStateStore, FakeMemoryStore>(IStateStore.Memories);
        builder.AddRouterApi();
        builder.Services.AddSingleton<IMeshNode>(Node);
        builder.Logging.ClearProviders();
        _router = builder.Build();
        _router.MapRouterApi();
        await _router.StartAsync();
        Client = new() { BaseAddress = new(_router.Urls.First()), Timeout = TimeSpan.FromMinutes(2) };
    }

    private async Task StopRouterAsync()
    {
        Client.Dispose();
        await _router.StopAsync();
        await _router.DisposeAsync();
    }
}
