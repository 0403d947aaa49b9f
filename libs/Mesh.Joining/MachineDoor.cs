using Mesh.Door;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Joining;
using Mesh.Joining.Dialling;
using Mesh.Joining.Local;
using Mesh.Platform.Files;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;
using Yarp.ReverseProxy.Forwarder;

namespace Mesh.Joining;

/// <summary>Lets programs on this machine ask the mesh at localhost. A door that cannot open never fails the join.</summary>
internal sealed class MachineDoor(JoinOptions options, MachineFolder folder, TlsIdentity identity, Entrance entrance, TimeProvider time, Action<string> say) : IAsyncDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private DoorServer? _server;
    private IDisposable? _published;

    /// <summary>Waits for a gateway that answers.</summary>
    public static async Task<DoorFacts> AskAsync(Entrance entrance, TimeProvider time, CancellationToken cancellationToken)
    {
        while (true)
            try
            {
                return await entrance.AnyAsync(gateway => gateway.DoorAsync(cancellationToken), cancellationToken);
            }
            catch (JoinRefusedException)
            {
                return new(MayAsk: false, []);
            }
            catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException)
            {
                await Task.Delay(RetryPause, time, cancellationToken);
            }
    }

    public bool IsOpen => _server is not null;

    public async ValueTask DisposeAsync()
    {
        _published?.Dispose();
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _server?.Dispose();
    }

    /// <param name="facts">From <see cref="AskAsync"/>.</param>
    /// <param name="local">Null: the machine has no router.</param>
    public void Open(DoorFacts? facts, MachineRouter? local)
    {
        if (options.Hooks.OpensDoor)
            Listen(facts);
        _running = RunAsync(local);
    }

    /// <summary>A door whose router fails still leads to the home.</summary>
    private async Task RunAsync(MachineRouter? local)
    {
        try
        {
            if (local is not null)
                await local.RunAsync(options.Settings, _server, _stop.Token);
            if (_server is not null && !_stop.IsCancellationRequested)
                await _server.RunAsync(_stop.Token);
        }
        catch (Exception fault) when (!_stop.IsCancellationRequested)
        {
            _server?.Dispose();
            say($"Programs on this machine can no longer ask the mesh: {fault.Message}");
        }
    }

    private void Listen(DoorFacts? facts)
    {
        if (facts is not { MayAsk: true })
        {
            say("Programs on this machine may not ask the mesh. That needs an invitation with --may-ask or --own.");
            return;
        }
        var settings = new ConfigurationBuilder().AddEnvironmentVariables().AddCommandLine(options.Settings).Build();
        foreach (var origin in settings.GetSection(DoorServer.OriginsSetting).GetChildren())
            if (OriginName.FaultOf(origin.Value) is { } fault)
                say($"Mesh__Router__AllowedOrigins__{origin.Key} {fault} It is ignored.");
        var ports = DoorPorts.Of(settings["Mesh:Port"], folder.Folder, facts);
        var server = new DoorServer(settings, CreateForwarder, time);
        foreach (var port in ports.Choices.Where(server.TryListen))
        {
            _server = server;
            server.Token = BestEffort.Try(() =>
            {
                LocalTokens.Renew(folder.Folder, LocalTokens.Owner);
                return LocalTokens.Read(folder.Folder, LocalTokens.Owner);
            });
            var address = $"http://127.0.0.1:{port}";
            _published = DoorAddress.Publish(folder.Folder, address);
            if (port != ports.Usual)
                say($"{ports.WhyNotUsual} This machine uses port {port}; Mesh__Port chooses another.");
            say($"Chat at {address}. Programs on this machine can use {address}/v1 without a key.");
            return;
        }
        say("No port on localhost could be opened, so programs on this machine cannot ask the mesh.");
    }

    private DoorForwarder CreateForwarder(IHttpForwarder forwarder)
    {
        var handler = HttpHandlers.Direct();
        (handler.ConnectCallback, handler.SslOptions) = (options.Hooks.Connect, GatewayClient.TlsOf(identity, entrance.Accepts));
        return new(forwarder, handler, () => entrance.Gateways.Select(address => new Uri($"https://{address}")),
            $"The mesh '{folder.Joined.Mesh}' cannot be reached from this machine. Check that it is running and that the network is up.");
    }
}
