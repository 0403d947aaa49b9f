using System.Net;
using System.Security.Authentication;
using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Tunnels;

namespace Mesh.Gateway;

/// <summary>Tells governance where this gateway is and which machines have come and gone since the last report: at once when that happens, and every few seconds.</summary>
internal sealed partial class GatewayReporter(
    GatewayListener listener, MachineTunnels tunnels, NodeCertificate certificate, GovernanceCalls governance, IMeshNode node, NodeSleep sleep, TimeProvider time,
    ILogger<GatewayReporter> log) : BackgroundService
{
    /// <summary>So many names fit into a signed act.</summary>
    private const int MostMachines = 500;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5), Again = TimeSpan.FromMilliseconds(500), MinPause = TimeSpan.FromMilliseconds(100);
    private long _last;

    /// <summary>Up to where governance knows the arrivals. Null: it knows nothing.</summary>
    private long? _position;
    private bool _isTold;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            for (var revision = node.Revision; !node.IsGoverned;)
                revision = await node.WaitForChangeAsync(revision, stoppingToken);
            if (!_isTold)
                await listener.WaitUntilOpenAsync(stoppingToken);
            var changed = listener.Changed;
            var isTold = await TryAsync(stoppingToken);
            if (isTold)
                await Task.WhenAny(sleep.Awake, changed).WaitAsync(stoppingToken);
            await Task.Delay(isTold ? MinPause : Again, time, stoppingToken);
            if (isTold)
                await WaitForNewsAsync(changed, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stoppingToken.ThrowIfCancellationRequested();
        }
    }

    private async Task WaitForNewsAsync(Task changed, CancellationToken cancellationToken) =>
        await Task.WhenAny(tunnels.Arrivals.After(_position!.Value).WaitAsync(Interval, time, cancellationToken), changed).Unwrap();

    private async Task<bool> TryAsync(CancellationToken cancellationToken)
    {
        _last = Math.Max(_last + 1, time.GetUtcNow().ToUnixTimeMilliseconds());
        var changes = tunnels.Arrivals.Read(_position ?? 0, MostMachines);
        var (address, lan) = (listener.Advertised, listener.LanAddress);
        var report = new GatewayReport(
            node.Configuration!.Mesh, node.Name, address, changes.Connected, _last, _position is null ? null : changes.Gone,
            Closed: listener.IsOpen ? null : true, LanAddress: lan == address ? null : lan);
        try
        {
            await certificate.GetAsync(cancellationToken);   // nobody can dial it without one
            var (status, body) = await governance.PostAsync("gateways", node.Sign(SignedAct.TextOf(report))!.ToString(), cancellationToken);
            if ((int)status < 300)
            {
                tunnels.Gateways = JsonSerializer.Deserialize<string[]>(body) ?? [];
                _position = changes.Position;
                if (!_isTold)
                    LogReady(listener.Advertised);
                _isTold = report.Closed is null;
                return true;
            }
            if (status == HttpStatusCode.Conflict)
                _position = null;
            LogNotTold($"{(int)status} {body}");
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is HttpRequestException or TimeoutException or AuthenticationException or JsonException)
        {
            LogNotTold(fault.Message);
        }
        return false;
    }

    [LoggerMessage(LogLevel.Information, "Machines that were invited can join at {Address}")]
    private partial void LogReady(string address);

    [LoggerMessage(LogLevel.Debug, "Failed to register this gateway with governance; retrying: {Reason}")]
    private partial void LogNotTold(string reason);
}
