using Mesh.Governance.Http;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Hub;
using Mesh.Tool.Tests.Governance;
using Mesh.Workers.Actors;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Commands;
using Router.Api.Tests.Workers;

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

    protected Uri Address => _router.OpenPort();

    private protected TestDomains Domains => _router.Services.GetRequiredService<TestDomains>();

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

    /// <summary>The data folder looks as a host leaves it.</summary>
    private protected async Task<Ran> RunAsync(int code, params string[] arguments)
    {
        await using var held = FileLock.TryTake(DataLock.In(Folder.Path));
        RouterAddress.Write(Folder.Path, Address.ToString());
        using var streams = new ScriptedStreams();
        var command = new CommandLine(Address.ToString(), Folder.Path) { Variables = { ["HF_HOME"] = Folder.Path, ["HF_ENDPOINT"] = Hub.Url }, Streams = streams };
        var ran = await command.RunAsync(arguments);
        Assert.True(ran.Code == code, $"{ran}");
        return ran;
    }

    private async Task StartRouterAsync(string models)
    {
        _router = await TestRouter.StartAsync(
            [$"--Mesh:Models={models}", $"--Mesh:Data={Folder.Path}", RunningClock.Setting,
                $"--HF_HOME={Folder.Path}", $"--HF_ENDPOINT={Hub.Url}"],
            builder => builder.Services.AddSingleton<IActorCalls>(new LocalSidecar(_worker)).AddSingleton<ISpecStore>(Store),
            builder => builder.Services.AddSingleton<IMeshNode>(Node));
        Client = _router.CreateClient();
    }

    private async Task StopRouterAsync()
    {
        Client.Dispose();
        await _router.StopAsync();
        await _router.DisposeAsync();
    }
}
