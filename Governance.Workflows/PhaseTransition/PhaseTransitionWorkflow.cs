using Dapr.Workflow;
using Governance.Workflows.Deployment;
using Governance.Workflows.Ledger;
using Governance.Workflows.Nodes;
using Governance.Workflows.Orchestration;
using Mesh.Governance.Operations;
using Mesh.Governance.Phases;
using Mesh.Governance.State;

namespace Governance.Workflows.PhaseTransition;

/// <summary>From one phase to another: what the phase needs is measured before a session is answered by it, then it is deployed as any change is.</summary>
internal sealed class PhaseTransitionWorkflow : Workflow<DeploymentInput, string>
{
    public static string IdOf(string proposal) => $"phase-{proposal}";

    public override async Task<string> RunAsync(WorkflowContext context, DeploymentInput input)
    {
        // 1. Enough experts online.
        if (await context.CallActivityAsync<string?>(nameof(PreconditionActivity), input.Proposal, Steps.Retry) is { } missing)
        {
            var end = await context.CallActivityAsync<DeploymentEnd>(StoredActivityNames.EndDeployment, new Ending(input.Proposal, Stage.Undone, missing), Steps.Retry);
            return end.ToString().ToLowerInvariant();
        }
        // 2. Canary, gates, promote or undo.
        return await context.CallChildWorkflowAsync<string>(nameof(DeploymentWorkflow), input, new ChildWorkflowTaskOptions(DeploymentWorkflow.IdOf(input.Proposal)));
    }
}

/// <summary>Null, or what a phase lacks.</summary>
internal sealed class PreconditionActivity(GovernanceLedger ledger, MeshNodes nodes, TimeProvider time) : WorkflowActivity<string, string?>
{
    /// <summary>A refusal costs people a new proposal with all its votes. With more tries the step would count as stuck.</summary>
    private const int MostTries = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public override async Task<string?> RunAsync(WorkflowActivityContext context, string hash)
    {
        var state = ledger.State;
        if (state.Find(hash).Act.Operation is not SetPhase change)
            return "This is not a phase change.";
        for (var tries = 1; ; tries++)
        {
            if (await nodes.ExpertsOnlineAsync(change.Pool, CancellationToken.None) is { } online)
                return PhaseTable.Of(change.Phase, state.Configuration!.Policy.PhaseThresholds, online).Reason;
            if (tries == MostTries)
                return "No router reported how many experts are online.";
            await Task.Delay(Pause, time, CancellationToken.None);
        }
    }
}
