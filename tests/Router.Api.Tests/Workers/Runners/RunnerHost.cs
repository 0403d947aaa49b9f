using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Expert.Worker.Child;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Joining;
using Mesh.Joining.Replicas;
using Mesh.Platform.Processes;
using Mesh.Runner;
using Mesh.Runner.Http;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Hub;
using Mesh.Tunnels;
using Mesh.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Router.Api.Tests.Workers.Runners;

/// <summary>A router's table over one host of a runner, with one model ready.</summary>
public abstract class RunnerHost : IAsyncLifetime
{
    /// <summary>With more, each session of a tiny model has a cache of its own, and nothing is saved.</summary>
    internal const string CacheBytes = "16777216";

    internal static readonly ExpertSpec Spec = WorkerHost.Spec("unix");
    internal static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    internal DirectoryHost Router { get; private set; } = null!;

    internal TemporaryFolder Data { get; } = new();

    /// <summary>The name of the model's replica on this host.</summary>
    internal virtual ExpertId Replica => Spec.Id;

    internal StandInHub? Hub { get; private set; }

    private protected string[] Settings =>
        [$"--Mesh:Data={Data.Path}", $"--Mesh:Inference:CacheBytes={CacheBytes}", $"--HF_HOME={Data.Path}", $"--HF_ENDPOINT={Hub?.Url}"];

    public async Task InitializeAsync()
    {
        Hub = await StandInHub.StartAsync();
        Router = await StartAsync();
        await Router.ReachesAsync(Replica.Value, ExpertState.Ready);
    }

    public async Task DisposeAsync()
    {
        await (Router?.DisposeAsync() ?? default);
        await StopAsync();
        await (Hub?.DisposeAsync() ?? default);
        Data.Dispose();
    }

    private protected abstract Task<DirectoryHost> StartAsync();

    private protected abstract Task StopAsync();
}

public sealed class ActorHost : RunnerHost
{
    private WorkerHost _worker = null!;

    private protected override async Task<DirectoryHost> StartAsync() => await DirectoryHost.StartAsync(
        _worker = await WorkerHost.StartAsync(null, ["--Mesh:Worker:Standby=false", .. Settings]), Spec.ModelPath);

    private protected override async Task StopAsync()
    {
        await _worker.StopAsync();
        await _worker.DisposeAsync();
    }
}

/// <summary>As on an own machine: the router calls the runner's object.</summary>
public sealed class DirectHost : RunnerHost
{
    private IHost _host = null!;

    private protected override async Task<DirectoryHost> StartAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [$"--Mesh:Models={Spec.ModelPath}", .. Settings] });
        builder.AddRunner();
        builder.AddLocalRunner(address: null);
        await (_host = builder.Build()).StartAsync();
        return await DirectoryHost.StartAsync(null!, Spec.ModelPath, runner: _host.Services.GetRequiredService<LocalRunner>());
    }

    private protected override async Task StopAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}

/// <summary>The child's program runs in this process, and its worker never starts.</summary>
public sealed class ChildHost : RunnerHost
{
    internal const string Token = "secret";

    private readonly CancellationTokenSource _stop = new();
    private readonly Mesh.Hosting.Serve.PrivatePorts _ports = new();
    private Task<int>? _running;
    private LinkRunner? _runner;

    internal int Port { get; private set; }

    internal ConcurrentQueue<string> Log { get; } = [];

    internal void StartChild(ChildStart start)
    {
        Port = _ports.Take();
        _ports.HandOver();
        var settings = new Dictionary<string, string?> { ["APP_API_TOKEN"] = Token, ["Mesh:Models"] = Spec.ModelPath, ["Mesh:Data"] = Data.Path };
        settings["Mesh:Inference:CacheBytes"] = CacheBytes;
        (settings["HF_HOME"], settings["HF_ENDPOINT"]) = (Data.Path, Hub?.Url);
        _running = new ChildProgram(Port, start, new TaskCompletionSource().Task)
            .RunAsync(new(settings, new((line, _) => Log.Enqueue(line)), IsMain: false), _stop.Token);
    }

    private protected override Task<DirectoryHost> StartAsync()
    {
        if (_running is null)
            StartChild(ChildStart.Idle);
        _runner = new(Port, Token, Limit, TimeProvider.System);
        return DirectoryHost.StartAsync(null!, Spec.ModelPath, runner: _runner);
    }

    private protected override async Task StopAsync()
    {
        await _stop.CancelAsync();
        Assert.Equal(0, await _running!.WaitAsync(Limit));
        _runner?.Dispose();
        _ports.Dispose();
    }
}

public sealed class TunnelHost : RunnerHost
{
    private readonly TcpClient _dialled = new() { NoDelay = true };
    private WorkerHost _gateway = null!;
    private WebApplication _machine = null!;

    private protected override async Task<DirectoryHost> StartAsync()
    {
        var (name, listener, node) = (Spec.Id.Value, new DialledListener(), new FakeNode());
        node.Configuration = new() { Mesh = "lab", Version = 2, Machines = [new(name, "", [Spec.Id], Own: true)] };
        _gateway = await WorkerHost.StartAsync(services => services.AddSingleton<IMeshNode>(node), null, ["--Mesh:Worker:Standby=false"]);
        var options = new JoinOptions(Data.Path, Spec.ModelPath, Data.Path, null, [])
        {
            Hooks = new() { Configure = builder => builder.Services.AddSingleton<IMeshNode>(node) },
        };
        _machine = JoinedWorker.Build(options, name, [Spec], new(0, 5, 1), new(TimeProvider.System), listener, _ => { });
        _machine.MapJoined(_ => { });
        await _machine.StartAsync();
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        await _dialled.ConnectAsync((IPEndPoint)port.LocalEndpoint);
        var tunnels = _gateway.Services.GetRequiredService<MachineTunnels>();
        _ = listener.ServeAsync(_dialled.GetStream(), default);
        _ = tunnels.HoldAsync(node.Configuration.Machines[0], (await port.AcceptTcpClientAsync()).GetStream(), default);
        var router = await DirectoryHost.StartAsync(_gateway, "", calls: new GatewaySidecar(_gateway, tunnels.Changes));
        var joined = new ExpertSpec { Id = Spec.Id, ModelPath = ModelSource.OnMachine(name).ModelPath };
        await router.Directory.GovernAsync(new([], []) { Joined = [new(joined, IsOwn: true)] }, default);
        return router;
    }

    private protected override async Task StopAsync()
    {
        _dialled.Dispose();
        await Task.WhenAll(_gateway.StopAsync(), _machine.StopAsync());
        await _machine.DisposeAsync();
        await _gateway.DisposeAsync();
    }
}

internal sealed class GatewaySidecar(WorkerHost gateway, MachineFeed feed) : LocalSidecar(gateway)
{
    protected override async Task<object?> CallAsync(string type, ReplicaId id, string method, object? argument)
    {
        if (argument is not MachinesQuery query)
            return type == GatewayActorContract.ActorType ? new[] { Shared.Key } : await base.CallAsync(type, id, method, argument);
        await feed.After(query.Position);
        return feed.Read(query.Position);
    }
}
