using Governance.Workflows.Approval;
using Governance.Workflows.Checks;
using Governance.Workflows.Deployment;
using Governance.Workflows.Halting;
using Governance.Workflows.Ledger;
using Governance.Workflows.Orchestration;
using Governance.Workflows.Pooling;
using Governance.Workflows.Settings;
using Governance.Workflows.Telemetry;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Workflows;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Overseeing;

/// <summary>
/// Tells the watchdog which workflows the ledger calls for: those of proposals on their way, and of reports that are still to come. The ledger decides, a workflow carries out.
/// So one can be begun again by the same id: its steps are entries by their own ids, and are not done twice.
/// </summary>
internal sealed class DueWorkflows(
    GovernanceLedger ledger, ProposalWorkflows proposals, Trials trials, CheckRuns checks, GovernanceMeter meter, NodeSleep sleep,
    IOptions<ServiceOptions> options, TimeProvider time) : IRequiredWorkflows
{
    public async Task<IReadOnlyList<RequiredWorkflow>> ListAsync(CancellationToken cancellationToken)
    {
        await ledger.Opened.WaitAsync(cancellationToken);
        return [.. DueOf(await ledger.RefreshAsync(cancellationToken)).DistinctBy(w => w.Id)];
    }

    public Task WaitForWorkAsync(CancellationToken cancellationToken) => sleep.Awake.WaitAsync(cancellationToken);

    public void OnStuck(RequiredWorkflow workflow) => meter.OnStuck(workflow.Name);

    private IEnumerable<RequiredWorkflow> DueOf(GovernanceState state)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var patience = options.Value.StuckAfter;
        foreach (var proposal in state.Unfinished.Select(hash => state.Proposals[hash]))
            if (proposals.For(proposal) is { } workflow)
                yield return proposal.Status switch
                {
                    ProposalStatus.Open => Require(workflow, "open", state.OutcomeAt(proposal, now) is not null, patience),
                    // One canary at a time: the others wait, and there is nothing wrong with them.
                    ProposalStatus.Approved =>
                        Require(workflow, $"approved, {checks.LooksAt(proposal.Hash)} looks", state.Configuration!.Canary is null, patience + CheckActivity.Wait),
                    _ => Require(workflow, $"{trials.Looks} looks", true, patience + options.Value.CanaryPollInterval),
                };
        foreach (var awaited in ledger.View.FollowUps.Awaited.Values)
            if (awaited.Cause is EntryTypes.Halt or EntryTypes.Resume || (state.Proposals.TryGetValue(awaited.About, out var about) && !IsUndecided(about)))
            {
                var due = WriterOf(awaited, state);
                yield return Require(due, $"{state.IsUndoPending}", true, patience + (due.Name == nameof(RoundWorkflow) ? 2 * Collector.Patience : EffectActivity.Patience));
            }
    }

    private DueWorkflow WriterOf(FollowUp report, GovernanceState state) => report.Cause switch
    {
        EntryTypes.Halt => HaltWorkflow.After(report.About),
        EntryTypes.Resume => ResumeWorkflow.After(SignedAct.Parse<ResumeOrder>(report.Note!), report.Note!),
        _ => proposals.CarryingOut(state.Find(report.About)),
    };

    /// <summary>A measurement that a text from outside asks for is done once somebody approved it, and else not at all.</summary>
    private static bool IsUndecided(ProposalState proposal) => proposal is { Act.Operation: EvaluateRouting or StartRound, Status: not ProposalStatus.Approved };

    private static RequiredWorkflow Require(DueWorkflow due, string progress, bool isReady, TimeSpan patience) => new(due.Name, due.Id, due.Input)
    {
        Progress = progress,
        IsReady = isReady,
        Patience = patience,
        EndPatience = patience,
        WakeEvent = ApprovalWorkflow.Voted,
    };
}
