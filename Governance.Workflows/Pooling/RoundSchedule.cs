using Governance.Workflows.Ledger;
using Governance.Workflows.Proposals;
using Governance.Workflows.Settings;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Operations;
using Mesh.Governance.Phases;
using Mesh.Governance.State;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Pooling;

/// <summary>Starts a round once in every <see cref="ServiceOptions.RoundInterval"/>.</summary>
internal sealed partial class RoundSchedule(
    GovernanceLedger ledger, ProposalOffice proposals, IMeshNode node, NodeSleep sleep, IOptions<ServiceOptions> options, TimeProvider time, ILogger<RoundSchedule> log)
    : BackgroundService
{
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(5);

    /// <summary>The proposal is the same throughout an interval, so a restart or a second process starts no second round. Null: none is due.</summary>
    /// <param name="now">Unix time in seconds.</param>
    public static Proposal? Due(GovernanceState state, string governance, long now, TimeSpan interval)
    {
        var (configuration, seconds) = (state.Configuration!, (long)interval.TotalSeconds);
        var members = configuration.Routers.Select(n => n.SpeaksFor).Distinct()
            .Count(m => configuration.Routing.Learning?.HasExpelled(m) != true);
        if (seconds == 0 || configuration.Routing.Phase != PhaseTable.Pooling || members < 2 || state.IsHalted)
            return null;
        var start = now - now % seconds;
        return state.Proposals.Values.Any(p => p is { Act.Operation: SetPool, IsClosed: false } || (p.Act.Operation is StartRound && p.Received >= start * 1000))
            ? null
            : new(configuration.Mesh, governance, new StartRound(), "A round is due.", start, start + 2 * seconds, $"{start:x16}");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await ledger.Opened.WaitAsync(stoppingToken);
        string? last = null;
        // A round needs two routers, and such a mesh does not sleep.
        for (; ; await sleep.Awake.WaitAsync(stoppingToken))
            try
            {
                await Task.Delay(Look, time, stoppingToken);
                if (Due(ledger.State, node.Name, time.GetUtcNow().ToUnixTimeSeconds(), options.Value.RoundInterval) is { } act && node.Sign(SignedAct.TextOf(act)) is { } note)
                    await proposals.ProposeAsync(note.ToString(), stoppingToken);
                last = null;
            }
            catch (Exception fault) when (!stoppingToken.IsCancellationRequested)
            {
                if (fault.Message != last)
                    LogNotStarted(last = fault.Message);
            }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to start a scheduled training round; retrying: {Fault}")]
    private partial void LogNotStarted(string fault);
}
