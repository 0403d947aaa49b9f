using Governance.Workflows.Deployment;
using Governance.Workflows.Evaluation;
using Governance.Workflows.Orchestration;
using Governance.Workflows.PhaseTransition;
using Governance.Workflows.Quarantine;
using Governance.Workflows.Settings;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Approval;

/// <summary>Says which workflow takes a proposal further, and begins it.</summary>
internal sealed class ProposalWorkflows(WorkflowStarter starter, IOptions<ServiceOptions> options)
{
    /// <summary>A round of learning makes a proposal itself. So its workflow is built on this class, which knows only its name.</summary>
    public const string Round = "RoundWorkflow";

    /// <summary>What a proposal's status calls for; null: nothing.</summary>
    public DueWorkflow? For(ProposalState proposal) => proposal switch
    {
        { Status: ProposalStatus.Open } => new(nameof(ApprovalWorkflow), ApprovalWorkflow.IdOf(proposal.Hash), new ApprovalInput(proposal.Hash, options.Value.Reminder)),
        { Status: ProposalStatus.Approved, Act.Operation: EvaluateRouting or StartRound }
            or { Status: ProposalStatus.Approved or ProposalStatus.Deploying, IsClosed: false } => CarryingOut(proposal),
        _ => null,
    };

    /// <summary>What carries out a proposal that was approved.</summary>
    public DueWorkflow CarryingOut(ProposalState proposal) => proposal switch
    {
        { Act.Operation: EvaluateRouting } => new(nameof(EvaluationWorkflow), EvaluationWorkflow.IdOf(proposal.Hash), proposal.Hash),
        { Act.Operation: StartRound } => new(Round, $"round-{proposal.Hash}", proposal.Hash),
        { Act.Operation: QuarantineExpert } => new(nameof(QuarantineWorkflow), QuarantineWorkflow.IdOf(proposal.Hash), proposal.Hash),
        // Once it is tried, its precondition was met, and what was its child goes on alone.
        { Act.Operation: SetPhase, Status: ProposalStatus.Approved } => new(nameof(PhaseTransitionWorkflow), PhaseTransitionWorkflow.IdOf(proposal.Hash), Deployment(proposal)),
        _ => new(nameof(DeploymentWorkflow), DeploymentWorkflow.IdOf(proposal.Hash), Deployment(proposal)),
    };

    public async Task<bool> BeginAsync(ProposalState proposal, CancellationToken cancellationToken)
    {
        if (For(proposal) is not { } due)
            return false;
        await starter.StartAsync(due, cancellationToken);
        return true;
    }

    private DeploymentInput Deployment(ProposalState proposal) => new(proposal.Hash, options.Value.CanaryPollInterval);
}
