using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Nodes;
using Mesh.Ledger.Signing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Mesh.Governance.Http.Fleets;

/// <summary>Gives the node the fleet's key. It compares the content, because Kubernetes swaps a Secret behind a link whose time stays the same.</summary>
internal sealed partial class KeyFileWatch(GovernedNode node, IOptions<FleetOptions> options, TimeProvider clock, ILogger<KeyFileWatch> log) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>The public key or the fault of the last read.</summary>
    private string? _last;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Read();
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(PollInterval, clock);
        while (await timer.WaitForNextTickAsync(stoppingToken))
            Read();
    }

    private void Read()
    {
        try
        {
            // A replaced key is left to the garbage collector, since another thread may be signing with it.
            var key = SigningKey.Load(options.Value.KeyFile, isMounted: true);
            if (IsNew(key.Verifier.Text))
                node.TakeKey(key, null);
            else
                key.Dispose();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            if (!IsNew(fault.Message))
                return;
            node.TakeKey(null, $"This replica cannot read its fleet's key (Mesh__Fleet__KeyFile). {fault.Message}");
            if (node.Fleet is not null)
                LogKeptKey(fault.Message);
        }
    }

    private bool IsNew(string now) => Interlocked.Exchange(ref _last, now) != now;

    [LoggerMessage(LogLevel.Warning, "Cannot read the fleet's key, so this replica keeps the one that it has: {Fault}")]
    private partial void LogKeptKey(string fault);
}
