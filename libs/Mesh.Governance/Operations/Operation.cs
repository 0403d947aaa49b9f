using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Tiers;
using Mesh.Learning;

namespace Mesh.Governance.Operations;

/// <summary>What a rejected major change makes read-only until people lift it.</summary>
public enum Domain
{
    None,
    Routing,
    Experts,
    Phase,
    Members,
    Policy,
    Security,
}

/// <summary>What a proposal asks for, typed: its tier follows from its type and its target, never from text.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(SuggestText), "suggest_text")]
[JsonDerivedType(typeof(EvaluateRouting), "evaluate_routing")]
[JsonDerivedType(typeof(SetEnsemble), "set_ensemble")]
[JsonDerivedType(typeof(SetGate), "set_gate")]
[JsonDerivedType(typeof(QuarantineExpert), "quarantine_expert")]
[JsonDerivedType(typeof(ReleaseExpert), "release_expert")]
[JsonDerivedType(typeof(AdmitExpert), "admit_expert")]
[JsonDerivedType(typeof(RemoveExpert), "remove_expert")]
[JsonDerivedType(typeof(SetReplicas), "set_replicas")]
[JsonDerivedType(typeof(SetExamples), "set_examples")]
[JsonDerivedType(typeof(CreateModel), "create_model")]
[JsonDerivedType(typeof(RemoveModel), "remove_model")]
[JsonDerivedType(typeof(SetVoters), "set_voters")]
[JsonDerivedType(typeof(TuneModels), "tune_models")]
[JsonDerivedType(typeof(EndTrial), "end_trial")]
[JsonDerivedType(typeof(Rollback), "rollback")]
[JsonDerivedType(typeof(SetPhase), "set_phase")]
[JsonDerivedType(typeof(SetLearning), "set_learning")]
[JsonDerivedType(typeof(IgnoreFeedback), "ignore_feedback")]
[JsonDerivedType(typeof(CountFeedback), "count_feedback")]
[JsonDerivedType(typeof(StartRound), "start_round")]
[JsonDerivedType(typeof(SetPool), "set_pool")]
[JsonDerivedType(typeof(ExpelFromPool), "expel_from_pool")]
[JsonDerivedType(typeof(ReadmitToPool), "readmit_to_pool")]
[JsonDerivedType(typeof(AddMember), "add_member")]
[JsonDerivedType(typeof(RevokeMember), "revoke_member")]
[JsonDerivedType(typeof(SetRoles), "set_roles")]
[JsonDerivedType(typeof(RotateKey), "rotate_key")]
[JsonDerivedType(typeof(AdmitNode), "admit_node")]
[JsonDerivedType(typeof(RemoveNode), "remove_node")]
[JsonDerivedType(typeof(AdmitFleet), "admit_fleet")]
[JsonDerivedType(typeof(RevokeFleet), "revoke_fleet")]
[JsonDerivedType(typeof(AddFleetKey), "add_fleet_key")]
[JsonDerivedType(typeof(RemoveFleetKey), "remove_fleet_key")]
[JsonDerivedType(typeof(SetFleetFormat), "set_fleet_format")]
[JsonDerivedType(typeof(SetPolicy), "set_policy")]
[JsonDerivedType(typeof(SetAlone), "set_alone")]
[JsonDerivedType(typeof(RevokeApiKey), "revoke_api_key")]
[JsonDerivedType(typeof(RestoreApiKey), "restore_api_key")]
[JsonDerivedType(typeof(SetRateLimit), "set_rate_limit")]
[JsonDerivedType(typeof(PromoteValue), "promote_value")]
[JsonDerivedType(typeof(ShareMemories), "share_memories")]
[JsonDerivedType(typeof(UnshareMemories), "unshare_memories")]
[JsonDerivedType(typeof(GrantTools), "grant_tools")]
[JsonDerivedType(typeof(RevokeTools), "revoke_tools")]
[JsonDerivedType(typeof(AddChecks), "add_checks")]
[JsonDerivedType(typeof(RemoveChecks), "remove_checks")]
[JsonDerivedType(typeof(LiftDomain), "lift_domain")]
public abstract record Operation;

/// <summary>An operation on the settings of one pool.</summary>
public abstract record PoolOperation : Operation
{
    /// <summary>The hash of the pool's family; null: the default pool.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Pool { get; init; }
}

/// <summary>A text for people to use or not.</summary>
public sealed record SuggestText(string Text) : Operation;

/// <summary>Measures settings away from traffic: <c>k</c> and the kind of gate, which are what a router scores a text with.</summary>
public sealed record EvaluateRouting(EnsembleSettings Ensemble) : PoolOperation
{
    /// <summary>Whether a score follows all of its settings: the others would be compared with themselves.</summary>
    internal bool IsMeasurable => Ensemble.Named.All(s => s.Name is "k" or "gate");
}

/// <summary>Changes the named settings of the token loop; null leaves one as it is.</summary>
public sealed record SetEnsemble(EnsembleSettings Ensemble) : PoolOperation;

/// <summary>A gate file of the same experts.</summary>
/// <param name="Hash">SHA-256 of the artifact in hex; null goes back to the routers' own.</param>
/// <param name="Signature">A signer's note over <c>mesh-artifact/v1</c> and the hash, where the policy asks for it.</param>
public sealed record SetGate(string? Hash = null, string? Signature = null) : PoolOperation;

public sealed record QuarantineExpert(ExpertId Expert, string Why) : Operation;

public sealed record ReleaseExpert(ExpertId Expert) : Operation;

public sealed record AdmitExpert(ExpertSpec Spec) : Operation;

public sealed record RemoveExpert(ExpertId Expert) : Operation;

/// <summary>On how many workers an expert runs. The replicas that stay are not reloaded.</summary>
public sealed record SetReplicas(ExpertId Expert, int Replicas) : Operation;

/// <summary>Replaces an expert's example questions; an empty list leaves it none. Its model is not reloaded.</summary>
public sealed record SetExamples(ExpertId Expert, IReadOnlyList<string> Examples) : Operation
{
    public bool Equals(SetExamples? other) => other is not null && Expert == other.Expert && (Examples ?? []).SequenceEqual(other.Examples ?? []);

    public override int GetHashCode() => Expert.GetHashCode();
}

/// <summary>Adds a named model, or replaces the one of its name. Format 52.</summary>
public sealed record CreateModel(NamedModel Model) : Operation;

/// <summary>Removes a named model that a vote has made. Format 52.</summary>
public sealed record RemoveModel(string Name) : Operation;

/// <summary>Makes these experts the only members of the default ensemble. An empty list leaves the choice to the routers again. Format 11.</summary>
public sealed record SetVoters(IReadOnlyList<ExpertId> Experts) : Operation
{
    /// <summary>A named ensemble instead. These of its experts stay; an empty list means all again. Format 20.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Ensemble { get; init; }

    public bool Equals(SetVoters? other) => other is not null && Ensemble == other.Ensemble && (Experts ?? []).SequenceEqual(other.Experts ?? []);

    public override int GetHashCode() => Experts?.Count ?? 0;
}

/// <summary>Changes the named settings of these experts. An entry that names none removes all of its expert's. Format 20.</summary>
public sealed record TuneModels(IReadOnlyList<ModelTuning> Models) : Operation
{
    public const int MaxModels = 64;

    public bool Equals(TuneModels? other) => other is not null && (Models ?? []).SequenceEqual(other.Models ?? []);

    public override int GetHashCode() => Models?.Count ?? 0;
}

/// <summary>Undoes a change that was approved as a trial. Its proposer needs no votes for that. Format 20.</summary>
/// <param name="Proposal">The hash of the trial.</param>
public sealed record EndTrial(string Proposal) : Operation
{
    /// <summary>Counted from when the trial took effect.</summary>
    public const int MaxDays = 14;
}

/// <summary>Undoes one change by a vote. It repeats what the ledger says of that change, since its own tier follows. Format 52.</summary>
/// <param name="Proposal">The hash of the change.</param>
/// <param name="Original">That change's operation. Where that is a rollback itself, the operation that the first one undid.</param>
/// <param name="Tier">The one that the change needed.</param>
/// <param name="Restores">It undoes a rollback or the end of a trial, and so brings <paramref name="Original"/> back.</param>
public sealed record Rollback(string Proposal, Operation Original, Tier Tier, bool Restores) : Operation;

public sealed record SetPhase(int Phase) : PoolOperation;

/// <summary>Chooses what turns feedback into a preference for experts.</summary>
/// <param name="Method">Null goes back to the routers' own.</param>
public sealed record SetLearning(LearningMethod? Method = null) : PoolOperation;

/// <summary>Undoes what the feedback of a <see cref="Period"/> taught. The feedback is kept.</summary>
public sealed record IgnoreFeedback(long From, long Until) : PoolOperation;

/// <summary>Lets ignored feedback of a <see cref="Period"/> count again.</summary>
public sealed record CountFeedback(long From, long Until) : PoolOperation;

/// <summary>Has governance collect the members' sums, try them, and propose their pool. By itself it changes nothing.</summary>
public sealed record StartRound : Operation;

/// <summary>The members' pooled sums, which count in phase 3.</summary>
/// <param name="Hash">SHA-256 of the artifact in hex; null: no pool.</param>
/// <param name="Round">The hash of the <see cref="StartRound"/> that made it; null goes back to a pool that was in force.</param>
public sealed record SetPool(string? Hash = null, string? Round = null) : Operation;

/// <summary>Subtracts a member's sums from whichever pool is in force, and keeps the member out of rounds.</summary>
/// <param name="Member">As <see cref="MeshNode.SpeaksFor"/> names it.</param>
public sealed record ExpelFromPool(string Member, string Why) : Operation;

public sealed record ReadmitToPool(string Member) : Operation;

public sealed record AddMember(Member Member) : Operation;

public sealed record RevokeMember(string Name) : Operation;

public sealed record SetRoles(string Name, IReadOnlyList<Role> Roles) : Operation
{
    public bool Equals(SetRoles? other) => other is not null && Name == other.Name && Roles.SequenceEqual(other.Roles);

    public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);
}

/// <param name="Key">The member's new verifier key.</param>
public sealed record RotateKey(string Name, string Key) : Operation;

public sealed record AdmitNode(MeshNode Node) : Operation;

public sealed record RemoveNode(string Name) : Operation;

/// <summary>An operation on one fleet. Format 24.</summary>
public abstract record FleetOperation : Operation;

public sealed record AdmitFleet(Fleet Fleet) : FleetOperation;

/// <summary>Ends all replicas of a fleet.</summary>
public sealed record RevokeFleet(string Name) : FleetOperation;

/// <summary>Gives a fleet a second key. Both hold until one is removed.</summary>
public sealed record AddFleetKey(string Name, string Key) : FleetOperation;

/// <summary>Ends the replicas that sign with this key.</summary>
public sealed record RemoveFleetKey(string Name, string Key) : FleetOperation;

/// <summary>Records that all replicas of a fleet read a higher <see cref="DataFormat"/>. It cannot be lowered.</summary>
public sealed record SetFleetFormat(string Name, int Format) : FleetOperation;

public sealed record SetPolicy(TierPolicy Policy) : Operation;

/// <summary>Whether own machines may answer while they cannot reach the home. No new halt or revocation reaches them then.</summary>
public sealed record SetAlone(bool Allowed) : Operation;

/// <summary>Closes the routers to an API key.</summary>
/// <param name="Key">Its name.</param>
public sealed record RevokeApiKey(string Key, string Why) : Operation;

public sealed record RestoreApiKey(string Key) : Operation;

/// <param name="PerMinute">Requests; 0 takes the governed limit away.</param>
/// <param name="Key">The API key's name; null: every caller that has no limit of its own.</param>
public sealed record SetRateLimit(int PerMinute, string? Key = null) : Operation;

/// <summary>Lets a value from outside be used for one purpose until a time, as if the mesh had made it. Its label stays what it is.</summary>
/// <param name="Hash">The value's SHA-256, as <see cref="Mesh.Contracts.Labels.ValueHash"/> has it.</param>
/// <param name="Purpose">1 to 64 of a-z, 0-9 and '-'.</param>
/// <param name="Until">Unix time in seconds.</param>
public sealed record PromoteValue(string Hash, string Purpose, long Until, string Why) : Operation;

/// <summary>Lets every caller's questions use these memories. Format 10.</summary>
/// <param name="Hashes">Salted, so that the ledger tells nothing about the texts.</param>
public sealed record ShareMemories(IReadOnlyList<string> Hashes) : Operation;

/// <summary>Leaves these memories to their owners again. Format 10.</summary>
public sealed record UnshareMemories(IReadOnlyList<string> Hashes) : Operation;

/// <summary>An operation on who may use an MCP server. Format 37.</summary>
/// <param name="Server">Its name. Its address and credentials stay with the routers.</param>
/// <param name="Users">Their ids, or <see cref="ToolGrants.Everybody"/>.</param>
public abstract record GrantOperation(string Server, IReadOnlyList<string> Users) : Operation;

/// <param name="ServerId">See <see cref="ToolGrant"/>. Format 42.</param>
public sealed record GrantTools(string Server, IReadOnlyList<string> Users, string? ServerId = null) : GrantOperation(Server, Users);

/// <summary>It covers every server that has had the name.</summary>
public sealed record RevokeTools(string Server, IReadOnlyList<string> Users) : GrantOperation(Server, Users);

/// <summary>Adds a set of checks, on which later changes are tried. Format 27.</summary>
/// <param name="Hash">SHA-256 of its <see cref="Checks.CheckFile"/>, an artifact, in hex.</param>
/// <param name="Questions">How many it has.</param>
public sealed record AddChecks(string Hash, string Name, int Questions) : Operation;

/// <summary>Format 27.</summary>
public sealed record RemoveChecks(string Hash) : Operation;

public sealed record LiftDomain(Domain Domain) : Operation;
