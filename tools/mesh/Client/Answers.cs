using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Governance;
using Mesh.Governance.Canaries;
using Mesh.Governance.Checks;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.Tiers;
using Mesh.Platform.Catalog;

namespace Mesh.Tool.Client;

internal sealed record VoteAnswer(string Voter, string Choice, string? Reason = null);

/// <summary>A canary as it stands.</summary>
/// <param name="Sessions">Needed on either side.</param>
/// <param name="Ends">Unix seconds.</param>
internal sealed record CanaryAnswer(double Share, int Sessions, ArmReport? Control, ArmReport? Candidate, string? Verdict, string? Reason, long? Ends = null);

/// <summary>A proposal as governance shows it. What somebody signs is read from the ledger instead (<see cref="Governance.Proposals.SignedProposals"/>).</summary>
/// <param name="Revision">Another one after every change.</param>
/// <param name="Created">Unix seconds, as <paramref name="Deadline"/> and <paramref name="Effective"/>.</param>
internal sealed record ProposalAnswer(
    string Hash, JsonElement Revision, string Status, string Tier, string Proposer, JsonElement Operation, string Reason, long Created, long Deadline, int Needed, IReadOnlyList<VoteAnswer> Votes,
    IReadOnlyList<string>? Voters = null, string? Domain = null, long? Effective = null, string? Outcome = null, string? Effect = null,
    CanaryAnswer? Deployment = null,
    bool Trial = false, bool AcceptsLoss = false, CheckReport? Checks = null, IReadOnlyList<ChangeAnswer>? Diff = null,
    BlastAnswer? BlastRadius = null)
{
    public string Kind => Operation.ValueKind == JsonValueKind.Object && Operation.TryGetProperty("kind", out var kind) ? kind.GetString() ?? "?" : "?";

    /// <summary>The hash of the pool that it names.</summary>
    public string? Pool => Operation.ValueKind == JsonValueKind.Object && Operation.TryGetProperty("pool", out var pool) ? pool.ToString() : null;

    /// <summary>The hashes of the memories that it names.</summary>
    public IEnumerable<string> Memories() =>
        Kind is "share_memories" or "unshare_memories" && Operation.TryGetProperty("hashes", out var hashes) && hashes.ValueKind == JsonValueKind.Array
            ? hashes.EnumerateArray().Select(hash => hash.ToString()) : [];

    /// <summary>Whether nothing more becomes of it; a text or an evaluation ends with its approval, a round with its report.</summary>
    public bool IsOver => Status is "rejected" or "expired" or "withdrawn" or "promoted" or "undone" or "failed"
        || (Status == "approved" && (Kind is "suggest_text" or "evaluate_routing" || (Kind == "start_round" && Outcome is not null)));

    /// <summary>Those who may vote and have not.</summary>
    public IEnumerable<string> Awaited() => (Voters ?? []).Except(Votes.Select(vote => vote.Voter));

    /// <summary>The votes of members who may still vote.</summary>
    public Tally Counted() => new(Voters?.Count ?? 0, Needed, Count("approve"), Count("reject"));

    private int Count(string choice) => Votes.Count(vote => vote.Choice == choice && Voters?.Contains(vote.Voter) == true);

    public bool IsGood => Status is "promoted" or "approved" or "deploying" or "open";
}

internal sealed record ProposalsAnswer(IReadOnlyList<ProposalAnswer> Proposals);

internal sealed record BlastAnswer(IReadOnlyList<string> Experts, double SessionsShare, int Nodes, string Text);

/// <summary>As <see cref="FieldChange"/>; what is not there is left out.</summary>
internal sealed record ChangeAnswer(string Path, JsonElement? Before = null, JsonElement? After = null)
{
    public FieldChange Field => new(Path, Before, After);
}

internal sealed record DryRunAnswer(string Tier, string Domain, IReadOnlyList<ChangeAnswer> Diff, BlastAnswer? BlastRadius = null,
    string? Refused = null, string? Warning = null);

internal sealed record ProposedAnswer(string Hash, string Tier, long Deadline, long Index, bool Committed);

internal sealed record WitnessAnswer(string Name, string Kind, long? Cosigned = null);

internal sealed record QuorumAnswer(int Needed, int Size, long Committed, IReadOnlyList<WitnessAnswer> Witnesses);

internal sealed record PhaseAnswer(int? Current = null, int? Effective = null, int? Experts = null, int? Threshold = null, string? Degraded = null);

internal sealed record NodeAnswer(string Name, string Kind, bool Reachable, long? Configuration = null, bool Halted = false, string? Lease = null, long? UnreadEntries = null);

internal sealed record HaltAnswer(string Id, string Requester, string Reason, long Time, IReadOnlyList<string>? Reached = null, IReadOnlyList<string>? Unreached = null);

internal sealed record LockAnswer(string Domain, string Proposal);

internal sealed record StatusAnswer(
    string Mesh, long Version, string Lease, QuorumAnswer Quorum, IReadOnlyList<NodeAnswer> Nodes, IReadOnlyList<HaltAnswer> Halts,
    double? LeaseRemainingMs = null, PhaseAnswer? Phase = null, IReadOnlyList<LockAnswer>? Locked = null, IReadOnlyList<Fleet>? Fleets = null,
    IReadOnlyList<FleetReplicaAnswer>? Replicas = null);

internal sealed record FleetReplicaAnswer(string Fleet, string Name, long Configuration, bool Halted, int Format);

/// <param name="History">Newest first.</param>
internal sealed record HistoryAnswer(IReadOnlyList<VersionAnswer> History);

internal sealed record VersionAnswer(ConfigurationAnswer Before, ConfigurationAnswer After);

/// <summary>As much of a configuration as says which pool is in force.</summary>
internal sealed record ConfigurationAnswer(RoutingAnswer Routing);

internal sealed record RoutingAnswer(LearningAnswer? Learning = null);

internal sealed record LearningAnswer(string? Pool = null);

internal sealed record ArtifactAnswer(string Hash);

/// <summary>What an expert does in <c>mesh</c>.</summary>
internal sealed record RoleAnswer(string Role, string Reason);

/// <param name="Progress">Share of the model that is downloaded or loaded, 0 to 1.</param>
/// <param name="Model">Null until its header is read.</param>
internal sealed record ExpertAnswer(
    string Id, string State, float Progress = 0, string? Reason = null, string? Worker = null, int ActiveSessions = 0, ModelAnswer? Model = null, string? Source = null,
    string? Name = null, IReadOnlyList<string>? Aliases = null, string? Pool = null, bool? Loaded = null, long UsedBytes = 0, DateTimeOffset? ExpiresAt = null,
    string? Device = null, int? GpuLayers = null, int? Layers = null, string? DeviceReason = null, string? ReplicaOf = null, string? OnlyByName = null, int? CpuExpertLayers = null,
    string? SourceHash = null, bool? Kept = null, ChainAnswer? Chain = null, long? MissingBytes = null, string? OnServer = null,
    RoleAnswer? InMesh = null, string? Machine = null, IReadOnlyList<string>? Ensembles = null, string? AnsweredBy = null,
    string? Kernels = null)
{
    public string Called => Name ?? Id;

    /// <summary>The mesh knows it by a name of the hub. A file that somebody named by its path in the hub's cache has such a source too, but another hash.</summary>
    public bool IsDownload => Source is not null && ModelName.IsOfHub(Source) && SourceHash == Platform.Catalog.SourceHash.Of(Source);

    /// <summary>As Ollama shows it, by the share of layers; one without its expert tensors counts for the CPU. Null while it is not loaded.</summary>
    public string? Processor => (GpuLayers - (CpuExpertLayers ?? 0), Layers) switch
    {
        (0, _) => "100% CPU",
        ({ } some, > 0 and { } all) when some < all && Math.Clamp(100L * some / all, 1, 99) is var share => $"{100 - share}%/{share}% CPU/GPU",
        (not null, _) => "100% GPU",
        _ => null,
    };

    public bool IsLoaded => Loaded == true;

    /// <summary>Whether it answers with text, at once or after a load.</summary>
    public bool CanWrite => (State is "ready" or "unloaded" || AnsweredBy is not null) && Model is not { EmbeddingsOnly: true };

    public bool IsCalled(string name) => name == Id || name == Name || Aliases?.Contains(name) == true;
}

internal sealed record ModelAnswer(
    string? TokenizerFingerprint = null, int ContextLength = 0, long MemoryBytes = 0, float TokensPerSecond = 0, bool EmbeddingsOnly = false,
    ProjectorAnswer? Projector = null, string? ProjectorRefusal = null, long Parameters = 0, bool HasDraftHead = false);

internal sealed record ProjectorAnswer(string? Type = null);

/// <param name="TokenizerFingerprint">Of the pool of <c>mesh</c>.</param>
internal sealed record RouterStatusAnswer(string? TokenizerFingerprint = null, RouterGovernanceAnswer? Governance = null, string? StorageFault = null);

internal sealed record RouterGovernanceAnswer(string? Lease = null, bool Halted = false, bool Enabled = true);

/// <summary>A line of Ollama's <c>/api/pull</c>.</summary>
internal sealed record PullAnswer(string? Status = null, long Completed = 0, long Total = 0, string? Error = null);

/// <summary>Of Ollama's <c>/api/show</c>.</summary>
internal sealed record ShowAnswer(IReadOnlyList<string> Capabilities);

internal sealed record SuggestionsAnswer(IReadOnlyList<Suggestion> Models);

internal sealed record ExpertsAnswer(IReadOnlyList<ExpertAnswer> Experts);

/// <summary>Answers of the mesh; what this version does not know is passed over.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true,
    Converters = [typeof(SnakeCaseEnum<NodeKind>)])]
[JsonSerializable(typeof(ProposalAnswer))]
[JsonSerializable(typeof(ProposalsAnswer))]
[JsonSerializable(typeof(DryRunAnswer))]
[JsonSerializable(typeof(ProposedAnswer))]
[JsonSerializable(typeof(StatusAnswer))]
[JsonSerializable(typeof(PoolsAnswer))]
[JsonSerializable(typeof(PhaseAnswer))]
[JsonSerializable(typeof(HistoryAnswer))]
[JsonSerializable(typeof(ArtifactAnswer))]
[JsonSerializable(typeof(ExpertsAnswer))]
[JsonSerializable(typeof(RouterStatusAnswer))]
[JsonSerializable(typeof(PullAnswer))]
[JsonSerializable(typeof(ShowAnswer))]
[JsonSerializable(typeof(SuggestionsAnswer))]
[JsonSerializable(typeof(Hub.FoundModel[]))]
[JsonSerializable(typeof(MachinesAnswer))]
[JsonSerializable(typeof(MachinePageAnswer))]
[JsonSerializable(typeof(InvitationAnswer))]
internal sealed partial class AnswerJson : JsonSerializerContext;
