using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Learning;

namespace Mesh.Governance.Tiers;

/// <summary>What holds for operations of one type.</summary>
/// <param name="Domain">What is read-only after people rejected a major one.</param>
/// <param name="HasCanary">Whether a share of the sessions can try it before all get it.</param>
/// <param name="Proposers">Members with any of these roles may propose it; none: every member.</param>
public sealed record TierRow(Tier Tier, Domain Domain, bool HasCanary, params Role[] Proposers)
{
    public bool MayPropose(Member member) => Proposers.Length == 0 || Array.Exists(Proposers, member.Has);
}

/// <summary>The one place that says how much an operation can break.</summary>
public static class TierTable
{
    private static readonly TierRow
        Unknown = new(Tier.DeployMajor, Domain.Policy, false, Role.Admin),
        Suggestion = new(Tier.Suggest, Domain.None, false),
        Sandbox = new(Tier.SandboxTest, Domain.None, false),
        Routing = new(Tier.DeployMinor, Domain.Routing, true, Role.Deployer),
        // A canary judges by likelihood and speed. Neither tells whether more answers are right.
        Voters = Routing with { HasCanary = false },
        // A model is loaded in one way for all sessions.
        Tuning = Routing with { HasCanary = false },
        // Tried on a share of the sessions, a bad expert would go on with the others.
        Quarantine = new(Tier.DeployMinor, Domain.Experts, false, Role.Deployer, Role.Oncall),
        Expulsion = Quarantine with { Domain = Domain.Routing },
        // Its pool comes before the approvers, so not everybody may start one.
        Round = Sandbox with { Proposers = [Role.Deployer] },
        Experts = new(Tier.DeployMajor, Domain.Experts, true, Role.Deployer),
        Phase = new(Tier.DeployMajor, Domain.Phase, true, Role.Deployer),
        Members = new(Tier.DeployMajor, Domain.Members, false, Role.Admin),
        // They have no domain: an approver gone bad rejects any change of members, and a domain that is read-only by that could be lifted only with the same one's vote. Their own
        // rejection locks nothing either; the others can still refuse them one by one.
        Member = Members with { Domain = Domain.None },
        Policy = new(Tier.DeployMajor, Domain.Policy, false, Role.Admin),
        Security = new(Tier.DeployMinor, Domain.Security, false, Role.Deployer, Role.Oncall),
        // A key that got out must be gone in minutes, also while the members' domain is read-only.
        FleetRevocation = Security with { Proposers = [Role.Deployer, Role.Oncall, Role.Admin] },
        // It follows every rollout, and trusts nobody new.
        FleetFormat = new(Tier.DeployMinor, Domain.None, false, Role.Admin),
        // Any member may have a correction to share. A canary would hardly meet the few questions that it is about.
        Memories = Security with { Proposers = [] },
        // No deployers, because the agent is one.
        Grant = Security with { Proposers = [Role.Admin] },
        GrantRevocation = new(Tier.DeployMinor, Domain.None, false, Role.Admin, Role.Oncall),
        // It has no domain, or a rejected one could never be asked for again.
        Lift = new(Tier.DeployMajor, Domain.None, false, Role.Admin);

    /// <summary>What holds for an operation; for one that nobody wrote down, the strictest.</summary>
    public static TierRow Of(Operation operation) => Find(operation) ?? Unknown;

    /// <summary>What a proposal takes: its operation's tier, or the one above where the operation says what a text from outside said.</summary>
    public static Tier Of(Proposal proposal) => Of(Of(proposal.Operation).Tier, proposal.Label ?? Label.Derived);

    /// <summary>What a use of this tier takes with such arguments.</summary>
    public static Tier Of(Tier tier, Label label) => !label.IsTainted() ? tier : tier switch
    {
        // By what each asks of people: a sandbox asks nobody, a suggestion one approver.
        Tier.ReadOnly => Tier.SandboxTest,
        Tier.SandboxTest => Tier.Suggest,
        Tier.Suggest => Tier.DeployMinor,
        _ => Tier.DeployMajor,
    };

    /// <summary>
    /// Whether it is promoted from its canary alone. Phase 0 is not: one expert answers alone on purpose, and gates that compare answers would refuse
    /// what people ask for to be safe.
    /// The same holds for learning less, and for going back to an earlier pool. A number of replicas changes no answer, so there is nothing to compare.
    /// A router has one list of examples for each expert, so it cannot try another on some sessions. The same holds for a name.
    /// </summary>
    public static bool NeedsCanary(Operation operation) =>
        Of(operation).HasCanary && operation is not (SetPhase(0) or SetLearning(LearningMethod.Off) or IgnoreFeedback or SetPool(_, null) or SetReplicas or SetExamples
            or CreateModel or RemoveModel);

    /// <summary>
    /// Whether its canary lets it take more time a token. A phase decides whether one expert answers or several, and several are slower.
    /// Otherwise a mesh could never leave phase 0.
    /// </summary>
    public static bool MayBeSlower(Operation operation) => operation is SetPhase;

    internal static TierRow? Find(Operation operation) => operation switch
    {
        // More checks can only stop more changes. Fewer may let a bad one through.
        SuggestText or RemoveChecks => Suggestion,
        EvaluateRouting or AddChecks => Sandbox,
        SetEnsemble or SetGate or SetLearning or IgnoreFeedback or CountFeedback or SetPool or ReadmitToPool => Routing,
        SetVoters => Voters,
        TuneModels or EndTrial => Tuning,
        StartRound => Round,
        ExpelFromPool => Expulsion,
        QuarantineExpert => Quarantine,
        ReleaseExpert or AdmitExpert or RemoveExpert or SetReplicas or SetExamples or CreateModel or RemoveModel => Experts,
        SetPhase => Phase,
        AddMember or AdmitNode or RemoveNode or AdmitFleet or AddFleetKey => Members,
        RevokeFleet or RemoveFleetKey => FleetRevocation,
        SetFleetFormat => FleetFormat,
        RevokeMember or SetRoles or RotateKey => Member,
        SetPolicy or SetAlone => Policy,
        RevokeApiKey or RestoreApiKey or SetRateLimit or PromoteValue => Security,
        ShareMemories or UnshareMemories => Memories,
        GrantTools => Grant,
        RevokeTools => GrantRevocation,
        LiftDomain => Lift,
        // No canary: it goes back to values that were in force.
        Rollback { Original: var original, Tier: var needed } when StricterOf(original) is var row =>
            row with { Tier = needed > row.Tier ? needed : row.Tier, HasCanary = false },
        _ => null,
    };

    /// <summary>The row of an operation, or of its reverse where that is stricter: undoing a restriction loosens something.</summary>
    private static TierRow StricterOf(Operation operation) => operation switch
    {
        QuarantineExpert => Experts,
        ExpelFromPool => Routing,
        RevokeMember or RevokeFleet or RemoveFleetKey => Members,
        RevokeTools => Grant,
        _ => Of(operation),
    };
}
