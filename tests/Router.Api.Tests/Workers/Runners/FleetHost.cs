using System.Net;
using System.Net.Sockets;
using Expert.Worker.Fleets;
using Mesh.Contracts.Experts;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ServiceDefaults;

namespace Router.Api.Tests.Workers.Runners;

/// <summary>A fleet's worker behind a gateway that only inspects models. The tunnel is made by hand, so no certificate is needed.</summary>
public sealed class FleetHost : RunnerHost
{
    private readonly FleetWorker _name = new("gpu", FleetWorker.NewTag());
    private readonly TcpClient _dialled = new() { NoDelay = true };
    private WorkerHost _gateway = null!;

    internal WebApplication Worker { get; private set; } = null!;

    internal override ExpertId Replica => _name.ReplicaOf(Spec.Id);

    private protected override async Task<DirectoryHost> StartAsync()
    {
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        _gateway = await WorkerHost.StartAsync(null, "--Mesh:Worker:OnlyFleets=true");
        var builder = WebApplication.CreateBuilder(
            ["--urls=http://127.0.0.1:0", $"--Mesh:Models={Spec.ModelPath}", $"--Mesh:Fleet:Gateways={port.LocalEndpoint}", .. Settings]);
        builder.Logging.ClearProviders();
        builder.Services.AddCleanStop();
        builder.AddFleetWorker();
        builder.Services.AddSingleton(provider => ActivatorUtilities.CreateInstance<GatewayDialler>(provider, [Array.Empty<Uri>()]));
        (Worker = builder.Build()).MapFleetWorker();
        await Worker.StartAsync();

        await _dialled.ConnectAsync((IPEndPoint)port.LocalEndpoint);
        _ = Worker.Services.GetRequiredService<DialledListener>().ServeAsync(_dialled.GetStream(), default);
        _ = _gateway.Services.GetRequiredService<FleetRelay>().HoldAsync(_name, () => true, (await port.AcceptTcpClientAsync()).GetStream(), default);

        var sidecar = new GatewaySidecar(_gateway, _gateway.Services.GetRequiredService<MachineTunnels>().Changes);
        var router = await DirectoryHost.StartAsync(_gateway, Spec.ModelPath, calls: sidecar);
        await router.ReachesAsync(Spec.Id.Value, ExpertState.Unloaded);
        await router.Directory.SetFleetWorkersAsync([_name], default);
        await router.ReachesAsync(Replica.Value, ExpertState.Unloaded);
        router.Residency.Preload(Replica, evicts: false);
        return router;
    }

    private protected override async Task StopAsync()
    {
        _dialled.Dispose();
        await Task.WhenAll(_gateway.StopAsync(), Worker.StopAsync());
        await Worker.DisposeAsync();
        await _gateway.DisposeAsync();
    }
}
