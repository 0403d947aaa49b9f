using Dapr.Workflow;
using Governance.Workflows.Artifacts;
using Governance.Workflows.Ledger;
using Governance.Workflows.Proposals;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Learning.Pooling;
using Mesh.Ledger.Artifacts;

namespace Governance.Workflows.Pooling;

internal sealed class CollectActivity(GovernanceLedger ledger, Collector collector, ArtifactStore artifacts) : WorkflowActivity<string, Collected>
{
    public override async Task<Collected> RunAsync(WorkflowActivityContext context, string round)
    {
        var (pool, leftOut) = await collector.CollectAsync(round, (await ledger.RefreshAsync(CancellationToken.None)).Configuration!, CancellationToken.None);
        return new(round, await artifacts.PutAsync(PoolFormat.Write(pool), NamedArtifacts.Of(ledger.State).Contains, CancellationToken.None), leftOut);
    }
}

internal sealed class TryPoolActivity(GovernanceLedger ledger, ArtifactStore artifacts) : WorkflowActivity<Collected, RoundResult>
{
    public override async Task<RoundResult> RunAsync(WorkflowActivityContext context, Collected input)
    {
        if (await artifacts.GetAsync(input.Pool, CancellationToken.None) is not { } bytes)
            return new(input.Round, null, "Nothing is proposed: the collected sums were evicted by newer artifacts. Start another round.");
        var trial = PoolTrial.Run(PoolFormat.Read(bytes));
        var summary = RoundSummary.Of(trial, input.LeftOut);
        return trial.Pool.Members.IsEmpty || !trial.HasPassed
            ? new(input.Round, null, $"Nothing is proposed. {summary}")
            : new(input.Round, await artifacts.PutAsync(PoolFormat.Write(trial.Pool), NamedArtifacts.Of(ledger.State).Contains, CancellationToken.None), summary);
    }
}

/// <summary>A round has one proposal. If it was begun again after that, the first proposal stands, whatever was collected since.</summary>
internal sealed class ProposePoolActivity(GovernanceLedger ledger, ProposalOffice proposals, IMeshNode node, ArtifactStore artifacts) : WorkflowActivity<RoundResult, RoundResult>
{
    private const long DeadlineSeconds = 7 * 86_400;

    public override async Task<RoundResult> RunAsync(WorkflowActivityContext context, RoundResult input)
    {
        var state = await ledger.RefreshAsync(CancellationToken.None);
        var refusal = input.Pool is not null && state.PoolOf(input.Round) is null ? await ProposeAsync(state, input) : null;
        if (ledger.State.PoolOf(input.Round) is { Act.Operation: SetPool set } proposal)
            return new(input.Round, set.Hash, $"Its shared model is the proposal {proposal.Hash}. {proposal.Act.Reason}");
        return refusal is null ? input : new(input.Round, null, $"Nothing is proposed. {refusal} {input.Summary}");
    }

    /// <returns>Null, or why not.</returns>
    private async Task<string?> ProposeAsync(GovernanceState state, RoundResult result)
    {
        if (await artifacts.GetAsync(result.Pool!, CancellationToken.None) is null)
            return "The shared model was evicted by newer artifacts. Start another round.";
        var created = state.Find(result.Round).Received / 1000;
        var act = new Proposal(state.Configuration!.Mesh, node.Name, new SetPool(result.Pool, result.Round), result.Summary, created, created + DeadlineSeconds, result.Round);
        try
        {
            await proposals.ProposeAsync(node.Sign(SignedAct.TextOf(act))!.ToString(), CancellationToken.None);
            return null;
        }
        catch (ActRefusedException refused)
        {
            return refused.Message;
        }
    }
}

internal sealed class RoundReportActivity(GovernanceLedger ledger) : WorkflowActivity<RoundResult, string>
{
    public override async Task<string> RunAsync(WorkflowActivityContext context, RoundResult input)
    {
        var report = new ReportBody(input.Summary, Proposal: input.Round, Artifact: input.Pool);
        await ledger.AppendAsync(EntryTypes.Report, EntryIds.Report(input.Round, ReportSteps.Round), report, GovernanceJson.Default.ReportBody, CancellationToken.None);
        return input.Summary;
    }
}
