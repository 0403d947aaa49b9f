using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Tiers;

namespace Mesh.Governance.Operations;

/// <summary>What an operation does to a configuration: before and after, exactly.</summary>
/// <param name="After">One version later; the same as <paramref name="Before"/> for an operation that changes no configuration.</param>
public sealed record Change(Operation Operation, MeshConfiguration Before, MeshConfiguration After)
{
    public const string Nothing = "It changes nothing: the configuration already has these values.";
    private const int MostText = 20_000;

    /// <summary>Whether there is a version of the configuration to be made.</summary>
    public bool IsDeployed => IsDeployable(Operation);

    public IReadOnlyList<FieldChange> Diff => FieldChange.Between(Before, After);

    public BlastRadius BlastRadius => BlastRadius.Of(this);

    /// <summary>Whether an operation ends as a version of the configuration; else as a text or a report.</summary>
    public static bool IsDeployable(Operation operation) => TierTable.Of(operation).Tier >= Tier.DeployMinor;

    /// <param name="isReplay">See <see cref="LegacyForm.Apply"/>.</param>
    /// <exception cref="ActRefusedException">It cannot be applied to this configuration; the message says why and what is allowed.</exception>
    public static Change Of(Operation operation, MeshConfiguration before, bool isReplay = false) =>
        Checked(operation, before, configuration => Applied(operation, configuration), isReplay);

    /// <inheritdoc cref="Of"/>
    internal static Change Checked(Operation operation, MeshConfiguration before, Func<MeshConfiguration, MeshConfiguration> apply, bool isReplay)
    {
        var after = LegacyForm.Apply(before, apply, isReplay);
        if (IsDeployable(operation) && operation is not LiftDomain && after == before)
            throw new ActRefusedException(ActCode.Invalid, Nothing);
        if (ConfigurationCheck.Faults(after) is { Count: > 0 } faults)
            throw new ActRefusedException(ActCode.Invalid, string.Join(' ', faults));
        return new(operation, before, IsDeployable(operation) ? after with { Version = before.Version + 1 } : before);
    }

    private static MeshConfiguration Applied(Operation operation, MeshConfiguration before)
    {
        switch (operation)
        {
            case PoolOperation { Pool: not null } named:
                return PoolChanges.Apply(named, before, Applied);
            case SuggestText suggestion:
                Require(suggestion.Text.Length is > 0 and <= MostText, $"A suggestion must have 1 to {MostText} characters.");
                return before;
            case EvaluateRouting evaluation:
                RoutingChanges.Apply(new SetEnsemble(evaluation.Ensemble), before.Routing);
                Require(evaluation.IsMeasurable,
                    "Only k and gate (uniform, evidence or learned) can be evaluated offline. Propose other settings and gate files directly: a canary measures them.");
                return before;
            case SetGate { Hash: { } hash, Signature: var signature } when signature is not null || before.Policy.SignedArtifacts:
                Require(signature is not null, "The policy requires a signer's signature on the gate file.");
                ArtifactStatement.Verify(signature!, hash, before);
                return RoutingChanges.Apply(operation, before);
            case SetEnsemble or SetGate or QuarantineExpert or ReleaseExpert or AdmitExpert or SetReplicas or SetExamples or SetPhase:
            case CreateModel or RemoveModel:
                return RoutingChanges.Apply(operation, before);
            case RemoveExpert removal:
                return TuningChanges.With(RoutingChanges.Apply(operation, before), [new(removal.Expert)]);
            case TuneModels tuning:
                return TuningChanges.Apply(tuning, before);
            case EndTrial or Rollback:
                throw new ActRefusedException(ActCode.Invalid, "Only the ledger knows what undoing a change does.");
            case SetVoters voters:
                return VoterChanges.Apply(voters, before);
            case StartRound:
                LearningChanges.RequirePooling(before.Routing);
                return before;
            case SetLearning or IgnoreFeedback or CountFeedback or SetPool or ExpelFromPool or ReadmitToPool:
                return LearningChanges.Apply(operation, before);
            case AddMember or RevokeMember or SetRoles or RotateKey or AdmitNode or RemoveNode:
                return MemberChanges.Apply(operation, before);
            case FleetOperation fleet:
                return FleetChanges.Apply(fleet, before);
            case RevokeApiKey or RestoreApiKey or SetRateLimit:
                return SecurityChanges.Apply(operation, before);
            case PromoteValue promotion:
                return LabelChanges.Apply(promotion, before);
            case ShareMemories or UnshareMemories:
                return MemoryChanges.Apply(operation, before);
            case GrantOperation grant:
                return GrantChanges.Apply(grant, before);
            case SetAlone alone:
                return before.WithAlone(alone.Allowed);
            case SetPolicy policy:
                return before with { Policy = policy.Policy };
            case AddChecks or RemoveChecks:
                return before;
            case LiftDomain lift:
                Require(lift.Domain != Domain.None, "There is no such domain.");
                return before;
            default:
                throw new ActRefusedException(ActCode.Invalid, $"This version does not know how to apply {operation.GetType().Name}.");
        }
    }

    internal static void Require(bool holds, string otherwise)
    {
        if (!holds)
            throw new ActRefusedException(ActCode.Invalid, otherwise);
    }
}
