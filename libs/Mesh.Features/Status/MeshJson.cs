using System.ComponentModel;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Features.Audits;
using Mesh.Governance.Acts;
using Mesh.Governance.Canaries;
using Mesh.Governance.Http;

namespace Mesh.Features.Status;

/// <summary>An expert as the mesh API shows it.</summary>
/// <param name="State">
/// unknown, unloaded, loading, ready, refused, draining, unreachable, away while its machine is not connected, offline when somebody took it out,
/// resting while its machine yields to its owner,
/// quarantined when people decided it, canary while it is only tried, or halted while it is loaded and the mesh may not speak.
/// </param>
/// <param name="Reason">Why it does not answer, or how far its download is; for people.</param>
/// <param name="Progress">Share of the model that is downloaded, or then loaded, 0 to 1.</param>
/// <param name="Worker">The instance that hosts it.</param>
/// <param name="Alignment">Null where its batches are not aligned.</param>
/// <param name="Source">The name of its model on the hub, or of its file.</param>
/// <param name="Audits">Null where it was not audited.</param>
public sealed record ExpertView(
    string Id, string State, string? Reason, float Progress, string? Worker, int ActiveSessions, ModelView? Model, Alignment? Alignment, string? Source, AuditView? Audits)
{
    /// <summary>What <c>GET /v1/models</c> calls it.</summary>
    public string? Name { get; init; }

    /// <summary>Its further names in <c>GET /v1/models</c>.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    [Description("The first 16 hex digits of the SHA-256 of its model's path or hf: name. Each adapter's path follows on a line of its own.")]
    public string? SourceHash { get; init; }

    [Description("False: it is there only as long as Mesh__Models names it.")]
    public bool Kept { get; init; }

    [Description("It is one of the small models that come with the mesh.")]
    public bool Bundled { get; init; }

    [Description("It is a bundled model, and a model of the user's has taken its place. It still answers under its name.")]
    public bool Unlisted { get; init; }

    [Description("It runs on an untrusted machine.")]
    public bool Untrusted { get; init; }

    [Description("Where its model does not answer as one may expect: it has no chat template, or a part of its Modelfile does not apply.")]
    public IReadOnlyList<string> Notes { get; init; } = [];

    [Description("How many example questions its expert has. GET /mesh/experts/{id}/examples shows them.")]
    public int ExampleCount { get; init; }

    [Description("What it does in the model mesh, and why. Only the list has it, and not for further replicas or servers.")]
    public RoleReport? InMesh { get; init; }

    [Description("The joined machine that it runs on. Null on the mesh's own workers.")]
    public string? Machine { get; init; }

    [Description("Of the worker or joined machine that it runs on, as in /mesh/machines. Null where it has neither.")]
    public string? HostName { get; init; }

    [Description("The expert that it is a further replica of. Null for the expert itself.")]
    public string? ReplicaOf { get; init; }

    [Description("The ids of the expert's first 16 replicas, its own first. Empty where replica_of is set.")]
    public IReadOnlyList<string> Replicas { get; init; } = [];

    [Description("All of the expert's replicas, itself included. 0 where replica_of is set.")]
    public int ReplicaCount { get; init; }

    [Description("Those that can answer for the expert now.")]
    public int ReplicasReady { get; init; }

    [Description("Why this replica answers only under its own name. Null: it also answers for its expert.")]
    public string? OnlyByName { get; init; }

    [Description("How people have voted to run this expert, in words. Null: they have not.")]
    public string? Voted { get; init; }

    [Description("The token-mixing ensembles in which the catalogue lists it.")]
    public IReadOnlyList<string> Ensembles { get; init; } = [];

    /// <summary>The hash of its family. Null until its header is read.</summary>
    public string? Pool { get; init; }

    /// <summary>Whether its weights are in memory, whatever its state.</summary>
    public bool Loaded { get; init; }

    /// <summary>Memory that it takes now. Experts on one file and worker share their weights, and each counts them.</summary>
    public long UsedBytes { get; init; }

    /// <summary>The memory budget of its machine.</summary>
    public long? BudgetBytes { get; init; }

    /// <summary>When its <c>keep_alive</c> ends. Null: it is not loaded, or has no time limit.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    [Description("cpu, or its GPUs, such as CUDA0 (NVIDIA GeForce RTX 4090). Null while it is not loaded.")]
    public string? Device { get; init; }

    [Description("How many of its layers are on a GPU. Null when device is.")]
    public int? GpuLayers { get; init; }

    [Description("All its layers; the output counts as one. Null when device is.")]
    public int? Layers { get; init; }

    [Description("How many of the layers on a GPU have their expert tensors in main memory. Null when device is.")]
    public int? CpuExpertLayers { get; init; }

    [Description("Its CPU kernels, such as mesh avx512 or ggml zen4. Null until it is loaded, and wholly on a GPU.")]
    public string? Kernels { get; init; }

    [Description("The GPU memory that it takes. Null when device is.")]
    public long? GpuBytes { get; init; }

    [Description("Why fewer layers are on a GPU than expected. Null if nothing is wrong.")]
    public string? DeviceReason { get; init; }

    [Description("Only for a split model that is loaded or being loaded.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ChainView? Chain { get; init; }

    [Description("Only while it is refused until more own machines join: about how much memory is missing to split it.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? MissingBytes { get; init; }

    [Description("Only while its file is missing on the mesh's workers: the trusted machine that has the same one, and answers under its name.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AnsweredBy { get; init; }

    [Description("Only for an entry that is no model, but another server. Its state is connected while it answers.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ServerView? Server { get; init; }

    [Description("Only for a model that runs on another server: the id of the entry that names that server.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? OnServer { get; init; }
}

/// <param name="Program">Such as Ollama; empty until it has answered.</param>
/// <param name="Models">How many it lists.</param>
public sealed record ServerView(string Program, int Models);

/// <param name="Parameters">Number of weights.</param>
/// <param name="MemoryBytes">Weights and cache.</param>
/// <param name="TokensPerSecond">Of one session that is computed alone, as lately measured.</param>
/// <param name="PromptTokensPerSecond">Of a prompt, as lately measured.</param>
/// <param name="Threads">Of its last batch.</param>
public sealed record ModelView(
    string Name, string TokenizerFingerprint, int VocabularySize, int ContextLength, long Parameters, long MemoryBytes,
    float TokensPerSecond, float PromptTokensPerSecond, int Threads, string? Description)
{
    /// <summary>It embeds texts and writes none.</summary>
    public bool EmbeddingsOnly { get; init; }

    /// <summary>Such as <c>qwen3</c>.</summary>
    public string? Architecture { get; init; }

    /// <summary>Such as <c>Q4_K_M</c>.</summary>
    public string? Quantization { get; init; }

    public long? FileBytes { get; init; }

    [Description("The file with which it sees images. Null: it reads only text.")]
    public ProjectorCard? Projector { get; init; }

    [Description("Why its projector is not used. Null if it is, or if there is none.")]
    public string? ProjectorRefusal { get; init; }

    [Description("It drafts tokens with its own head (multi-token prediction).")]
    public bool HasDraftHead { get; init; }

    [Description("Its chat template or its server takes tools.")]
    public bool CallsTools { get; init; }

    public static ModelView Of(ModelCard card, ExpertSpeed? speed) => new(
        card.Name, card.TokenizerFingerprint, card.VocabularySize, card.ContextLength, card.Parameters, card.IsSplit ? card.WholeBytes : card.MemoryBytes,
        speed?.TokensPerSecond ?? card.TokensPerSecond, speed?.PromptTokensPerSecond ?? card.PromptTokensPerSecond, speed?.Threads ?? card.Threads, card.Description)
    {
        EmbeddingsOnly = card.EmbeddingsOnly,
        Architecture = card.Weights?.Architecture,
        Quantization = card.Weights?.Quantization,
        FileBytes = card.Weights?.Bytes,
        CallsTools = card.Details?.CallsTools == true,
        HasDraftHead = card.HasDraftHead,
        Projector = card.Projector,
        ProjectorRefusal = card.ProjectorRefusal is { } why ? ModelOrigin.WithoutFolders(why) : null,
    };
}

public sealed record ExpertList(IReadOnlyList<ExpertView> Experts)
{
    [Description("How many experts match, on all pages. Further replicas do not count.")]
    public int Total { get; init; }

    [Description("False while a router that starts has not yet read which experts there are.")]
    public bool Complete { get; init; }

    [Description("The models that were made with Modelfiles. Every page has all of them.")]
    public IReadOnlyList<CreatedModelView> Created { get; init; } = [];
}

/// <param name="Expert">The id of the expert that answers for it. Null: the mesh does not have its weights now.</param>
public sealed record CreatedModelView(string Name, string From, string? Expert);

/// <param name="Status">ready, or waiting while no expert is ready or can be loaded.</param>
/// <param name="Running">Completions being generated.</param>
/// <param name="Waiting">Completions in the queue.</param>
/// <param name="Ensemble">How experts are chosen and mixed unless a request says otherwise.</param>
/// <param name="GateReader">The expert that reads questions for the gate file in use or for the experts' examples; null where the gate chooses otherwise.</param>
/// <param name="Pools">The default one first.</param>
public sealed record MeshStatus(
    string Status, int ExpertsReady, int ExpertsKnown, int Running, int Waiting, int MaxConcurrent, int MaxQueued, long UptimeSeconds, string? TokenizerFingerprint, EnsembleOptions Ensemble,
    GovernanceView Governance, string? GateReader, IReadOnlyList<PoolView> Pools)
{
    [Description("Experts without a ready replica that load when they are asked. Like experts_ready and experts_known, it counts an expert once, however many replicas it has.")]
    public int ExpertsUnloaded { get; init; }

    [Description("The ready replicas of all experts.")]
    public int ReplicasReady { get; init; }

    [Description("The entries of /mesh/experts.")]
    public int ReplicasKnown { get; init; }

    [Description("Why the router cannot store data, such as a full disk. Null while it can.")]
    public string? StorageFault { get; init; }
}

/// <summary>A family of experts with its settings.</summary>
/// <param name="Family">Its hash, by which proposals name it.</param>
/// <param name="Default">It answers for <c>mesh</c>, and proposals that name no pool mean it.</param>
/// <param name="Experts">The ids of all their replicas, loaded or not.</param>
/// <param name="Sample">The experts that a test of its mixture asks.</param>
/// <param name="Gate">SHA-256 of the gate file that people chose for it.</param>
/// <param name="Canary">Null unless a change is tried in this pool.</param>
public sealed record PoolView(
    string Family, bool Default, IReadOnlyList<string> Experts, IReadOnlyList<string> Sample, string? TokenizerFingerprint, EnsembleOptions Ensemble, string? Gate,
    string? GateReader, PhaseView Phase, CanaryView? Canary);

/// <summary>What people decided, and how this router stands to it.</summary>
/// <param name="Mesh">Its name, where there is a genesis.</param>
/// <param name="Configuration">The version that runs.</param>
/// <param name="Fault">Why a newer one, or its candidate, does not.</param>
/// <param name="Lease">held, lost or none.</param>
/// <param name="Halts">The ids of those in force.</param>
public sealed record GovernanceView(
    bool Enabled, string? Mesh, long Configuration, string? Fault, string Lease, bool Halted, IReadOnlyList<HaltView> Halts, PhaseView Phase, CanaryView? Canary);

/// <summary>A halt in force.</summary>
/// <param name="Requester">Null while this router has not its note.</param>
/// <param name="Time">Unix seconds, as its requester says.</param>
public sealed record HaltView(string Id, string? Requester, string? Reason, long? Time)
{
    public static IReadOnlyList<HaltView> Of(IMeshNode node)
    {
        var orders = node.Acts.Halts.Select(SignedAct.Parse<HaltOrder>).ToDictionary(h => h.Hash, h => h.Act);
        return [.. node.Halts.Select(id => orders.GetValueOrDefault(id) is { } act ? new HaltView(id, act.Requester, act.Reason, act.Time) : new HaltView(id, null, null, null))];
    }
}

/// <param name="Set">What people decided: 0 one expert alone, 1 uniform weights, 2 the learned gate, 3 the learned gate that goes on learning; null: not in use.</param>
/// <param name="Degraded">Too few experts are online, so that the best one answers alone.</param>
public sealed record PhaseView(int? Set, int? Effective, bool Degraded, int ExpertsOnline, int Needed);

/// <param name="Tried">Whether its candidate is in use here.</param>
/// <param name="Report">Both sides, as far as this router measured them.</param>
public sealed record CanaryView(string Proposal, double Share, bool Tried, CanaryReport? Report);

[JsonSourceGenerationOptions(IgnoreReadOnlyProperties = true, PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ExamplesView))]
[JsonSerializable(typeof(ExpertList))]
[JsonSerializable(typeof(Hub.FoundModel[]))]
[JsonSerializable(typeof(MachineList))]
[JsonSerializable(typeof(MeshMap))]
[JsonSerializable(typeof(MeshStatus))]
[JsonSerializable(typeof(SuggestionList))]
public sealed partial class MeshJson : JsonSerializerContext;
