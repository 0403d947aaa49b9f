using System.Security.Authentication;
using System.Text.Json;
using Expert.Worker.Tunnels;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;

namespace Expert.Worker.Gateway;

/// <summary>Tells governance where this gateway is and which machines it has: at once when that changes, and every few seconds, for governance keeps none of it.</summary>
internal sealed partial class GatewayReporter(GatewayListener listener, MachineTunnels tunnels, NodeCertificate certificate, GovernanceCalls governance, IMeshNode node, TimeProvider time, ILogger<GatewayReporter> log) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5), Again = TimeSpan.FromMilliseconds(500);
    private long _last;
    private bool _isTold;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (listener.Port is null)
            return;
        while (true)
        {
            for (var revision = node.Revision; !node.IsGoverned;)
                revision = await node.WaitForChangeAsync(revision, stoppingToken);
            var changed = tunnels.Changed;
            var pause = await TryAsync(stoppingToken) ? Interval : Again;
            using var wait = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
            await Task.WhenAny(changed, Task.Delay(pause, time, wait.Token));
            await wait.CancelAsync();
            stoppingToken.ThrowIfCancellationRequested();
        }
    }

    private async Task<bool> TryAsync(CancellationToken cancellationToken)
    {
        _last = Math.Max(_last + 1, time.GetUtcNow().ToUnixTimeMilliseconds());
        var report = new GatewayReport(node.Configuration!.Mesh, node.Name, listener.Advertised, tunnels.Names, _last);
        try
        {
            await certificate.GetAsync(cancellationToken);   // nobody can dial it without one
            var (status, body) = await governance.PostAsync("gateways", node.Sign(SignedAct.TextOf(report))!.ToString(), cancellationToken);
            if ((int)status < 300)
            {
                tunnels.Gateways = JsonSerializer.Deserialize<string[]>(body) ?? [];
                if (!_isTold)
                    LogReady(listener.Advertised);
                return _isTold = true;
            }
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
