using Governance.Workflows.Ledger;
using Mesh.Governance.Http;

namespace Governance.Workflows.Halting;

/// <summary>Writes down the halts that this node took while the ledger was away, and carries out the resumes that it missed.</summary>
internal sealed partial class HaltCatchUp(GovernanceLedger ledger, IMeshNode node, NodeSleep sleep, HaltOffice halts, TimeProvider time, ILogger<HaltCatchUp> log)
    : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>While nothing is halted there is nothing to catch up with, until the node changes.</summary>
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(30);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await ledger.Opened.WaitAsync(stoppingToken);
        while (true)
        {
            var (revision, pause) = (node.Revision, Task.Delay(Period, time, stoppingToken));
            try
            {
                await ledger.RefreshAsync(stoppingToken);
                await halts.CatchUpAsync(node.Acts, ledger.View, stoppingToken);
                if (!node.IsHalted && !ledger.State.IsHalted)
                    await WaitForChangeAsync(revision, stoppingToken);
            }
            catch (Exception fault) when (!stoppingToken.IsCancellationRequested)
            {
                LogNotCaughtUp(fault.Message);
            }
            await pause;
            await sleep.Awake.WaitAsync(stoppingToken);
        }
    }

    private async Task WaitForChangeAsync(long revision, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(IdlePeriod, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        await ((Task)node.WaitForChangeAsync(revision, either.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(LogLevel.Warning, "Failed to compare halts with the ledger; retrying: {Fault}")]
    private partial void LogNotCaughtUp(string fault);
}
