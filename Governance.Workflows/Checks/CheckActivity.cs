using System.Text.Json;
using Dapr.Workflow;
using Governance.Workflows.Artifacts;
using Governance.Workflows.Ledger;
using Mesh.Governance.Canaries;
using Mesh.Governance.Checks;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;
using Mesh.Ledger.Artifacts;

namespace Governance.Workflows.Checks;

/// <param name="Report">The artifact with the whole result.</param>
public sealed record CheckVerdict(Verdict Verdict, string Reason, string? Report = null);

/// <summary>Says whether an approved change may go on, by its checks. It waits a few seconds for them, so it is called again and again.</summary>
internal sealed class CheckActivity(GovernanceLedger ledger, CheckRuns runs, ArtifactStore artifacts, TimeProvider time)
    : WorkflowActivity<string, CheckVerdict>
{
    public static readonly TimeSpan Wait = TimeSpan.FromSeconds(3);

    public override async Task<CheckVerdict> RunAsync(WorkflowActivityContext context, string hash)
    {
        var state = await ledger.RefreshAsync(CancellationToken.None);
        var proposal = state.Find(hash);
        // An earlier run of the workflow got further, and the next step knows what that means.
        if (proposal.Status is ProposalStatus.Deploying or ProposalStatus.Promoted)
            return new(Verdict.Pass, "It was checked before its workflow was restarted.");
        if (state.IsHalted || proposal.Status != ProposalStatus.Approved)
            return new(Verdict.Fail, state.IsHalted ? "The mesh was halted during the checks." : "The proposal is no longer approved.");
        if (await runs.AwaitAsync(proposal, Wait) is not { } report)
            return new(Verdict.Wait, "");
        // Its own canary would have to wait for that one, whose change would then make this result stale.
        if (report.HasPassed && TierTable.NeedsCanary(proposal.Act.Operation) && ledger.State.Configuration!.Canary is not null)
        {
            await Task.Delay(Wait, time);
            return new(Verdict.Wait, "");
        }
        var bytes = JsonSerializer.SerializeToUtf8Bytes(report, CheckJson.Default.CheckReport);
        var stored = await artifacts.PutAsync(bytes, NamedArtifacts.Of(ledger.State).Contains, CancellationToken.None);
        return report.HasPassed ? new(Verdict.Pass, report.Summary, stored)
            : proposal.Act.AcceptsLoss ? new(Verdict.Pass, $"{report.Summary} The proposal accepts that.", stored)
            : new(Verdict.Fail, $"{report.Summary} Nothing was changed. To change it all the same, propose it with --accept-loss.", stored);
    }
}
