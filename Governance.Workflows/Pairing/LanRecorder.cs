using Governance.Workflows.Ledger;

namespace Governance.Workflows.Pairing;

/// <summary>Tells the switch whether the mesh has machines, at the start and after each change.</summary>
internal sealed partial class LanRecorder(LanSwitch lan, GovernanceLedger ledger, ILogger<LanRecorder> log) : BackgroundService
{
    /// <summary>A closed start is stored before any gateway hears of it, because the mesh may stop before its ledger opens.</summary>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        if (!lan.IsOn)
            Remember(hasMachines: false);
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await ledger.Opened.WaitAsync(stoppingToken);
        while (true)
        {
            var next = ledger.NextCommit;
            Remember(ledger.State.Configuration?.Machines is { Count: > 0 });
            await next.WaitAsync(stoppingToken);
        }
    }

    private void Remember(bool hasMachines)
    {
        try
        {
            lan.Remember(hasMachines);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogNotStored(fault.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to store whether the mesh is open. Start it with --lan or --lan=false next time. {Reason}")]
    private partial void LogNotStored(string reason);
}
