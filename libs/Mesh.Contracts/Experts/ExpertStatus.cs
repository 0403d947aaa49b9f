using System.Text.Json.Serialization;
using Mesh.Contracts.Servers;

namespace Mesh.Contracts.Experts;

/// <summary>Where an expert is in its life. The names are the wire format.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ExpertState>))]
public enum ExpertState
{
    /// <summary>No specification was given yet.</summary>
    Unknown,
    Loading,
    Ready,
    /// <summary>It cannot run here, for the reason given: a missing or corrupt file, or more than the whole memory budget.</summary>
    Refused,
    /// <summary>Its worker is stopping: it answers what it has begun and takes nothing new.</summary>
    Draining,
    /// <summary>Nobody hosts it right now.</summary>
    Unreachable,

    /// <summary>Its header was read and it fits its machine. It takes no memory until it is asked for.</summary>
    Unloaded,
}

/// <summary>What an expert says of itself when asked: its registration.</summary>
public sealed record ExpertStatus
{
    public required ExpertId Id { get; init; }
    public required ExpertState State { get; init; }

    /// <summary>Rises with each change on its runner. 0: no runner has it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Revision { get; init; }

    /// <summary>Why it is refused or unreachable, or how far its download is; for people.</summary>
    public string? Reason { get; init; }

    /// <summary>Share of the model file that is downloaded, or then loaded, 0 to 1, while <see cref="ExpertState.Loading"/>.</summary>
    /// <remarks>A load is above 0 once llama.cpp has accepted the vocabulary.</remarks>
    public float Progress { get; init; }

    /// <summary>Set while its model is downloaded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Download? Download { get; init; }

    /// <summary>What the hub calls its model's file. In the cache, and so in its card, the file is named after its hash.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? HubFile { get; init; }

    /// <summary>Bytes of its model are coming in.</summary>
    [JsonIgnore]
    public bool IsDownloading => State == ExpertState.Loading && Download is { Failure: null };

    /// <summary>What this status says in the table's states. Only the table knows whether a replica that is ready is also connected.</summary>
    /// <remarks>A host gives a reason for loading only while it waits for files. A split model has its memory by then.</remarks>
    [JsonIgnore]
    public ReplicaState ReplicaState => State switch
    {
        ExpertState.Loading when Reason is not null && Model is not { IsSplit: true } => ReplicaState.Downloading,
        ExpertState.Loading when Model is not null => ReplicaState.Loading,
        ExpertState.Unloaded => ReplicaState.Inspected,
        ExpertState.Ready => ReplicaState.Ready,
        ExpertState.Draining => ReplicaState.Draining,
        ExpertState.Unreachable => ReplicaState.Away,
        ExpertState.Refused => ReplicaState.Refused,
        _ => ReplicaState.Inspecting,
    };

    /// <summary>llama.cpp has accepted its vocabulary in a worker of this mesh, so it will not end the router's process for it.</summary>
    [JsonIgnore]
    public bool HasProvenVocabulary =>
        this is { Model.IsJoined: false } and ({ ReplicaState: ReplicaState.Ready } or { ReplicaState: ReplicaState.Loading, Progress: > 0, Model.IsSplit: false });

    /// <summary>It is refused because it needs more memory than its machine has.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTooLarge { get; init; }

    /// <summary>Above 0 where it is refused only until more own machines join: about so many bytes of memory are missing for a split.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long MissingBytes { get; init; }

    /// <summary>It is no model: it stands for a joined machine that has none of its own and only hosts stages. Its state is <see cref="ExpertState.Refused"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HostsOnlyStages { get; init; }

    /// <summary>Set where it is no model, but another server. See <see cref="OfServer"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ServerListing? Server { get; init; }

    /// <summary>What a joined machine claims as the examples of its server's only model.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ExampleQuestions? ServerExamples { get; init; }

    /// <summary>It stands for a machine or a server, and never has a card.</summary>
    [JsonIgnore]
    public bool IsHost => HostsOnlyStages || Server is not null;

    /// <summary>It is ready, but its server loads it only with the first request.</summary>
    [JsonIgnore]
    public bool LoadsOnRequest { get; init; }

    /// <summary>Set while it is split, and loaded or being loaded. It can change while <see cref="Model"/> and the stream stay.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Chain? Chain { get; init; }

    /// <summary>Set once the header of the model is read. The speeds in it are 0 until it is loaded.</summary>
    public ModelCard? Model { get; init; }

    /// <summary>The worker that hosts it, for people: instance name.</summary>
    public string? Worker { get; init; }

    /// <summary>The <see cref="MeshProtocol.Number"/> of that worker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Protocol { get; init; }

    /// <summary>Where its direct stream is served (an absolute URL of HTTP/2 or of a <c>RunnerLink</c>), if at all.</summary>
    public string? StreamUrl { get; init; }

    public int ActiveSessions { get; init; }

    /// <summary>How fast it has been lately; null while it is not loaded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ExpertSpeed? Speed { get; init; }

    /// <summary>Null until it has worked for a second.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProcessorUse? Processor { get; init; }

    /// <summary>Null where its batches are not aligned.</summary>
    public Alignment? Alignment { get; init; }

    /// <summary>The memory that it is loaded into.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MachineMemory? Memory { get; init; }

    /// <summary>What it runs on.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Computer? Computer { get; init; }

    /// <summary>Bytes that it takes now, with its weights. After a long conversation that is more than <see cref="ModelCard.MemoryBytes"/>. 0 while it is not loaded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long UsedBytes { get; init; }

    /// <summary>Bytes that it takes on all its hosts together, once it is loaded.</summary>
    [JsonIgnore]
    public long TotalBytes => Chain?.Stages.Sum(stage => stage.MemoryBytes) ?? Math.Max(UsedBytes, Model is { IsSplit: true } ? Model.WholeBytes : Model?.MemoryBytes ?? 0);

    /// <summary>A router had it unloaded. Other routers then leave it so, while they load one again that was lost with its worker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasEvicted { get; init; }

    /// <summary>The last <see cref="ExpertSpec.Tuning"/> that its worker was given.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ModelTuning? Tuning { get; init; }

    /// <summary>It was loaded before a vote changed its context or cache type. The router reloads it between two answers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsReload { get; init; }

    /// <summary>A router has ordered its unload while it was answering. The other routers give it no new requests, so that it can leave.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsUnload { get; init; }

    /// <summary>Its host follows a <see cref="ModelTuning"/>. Other servers and untrusted machines do not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakesTuning { get; init; }

    /// <summary>Its KV cache has outgrown the GPU, and lies in main memory.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CacheInRam { get; init; }

    /// <summary>Its worker only inspects models. The expert answers through its replicas on fleets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsParked { get; init; }

    /// <summary>Its joined machine is connected to no gateway.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAway { get; init; }

    /// <summary>Why its joined machine rests, as a clause for people. Null: it lends. A router treats it as away, and that is no fault.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Rest { get; init; }

    /// <summary>How long it stays loaded without a request, by its machine's settings. Null or negative: until memory is short.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? KeepAlive { get; init; }

    /// <summary>The <see cref="Reason"/> that goes with a <see cref="Rest"/>.</summary>
    public static string RestOf(string machine, string rest) => $"The machine '{machine}' rests: {rest}.";

    /// <summary>A server that answers counts as unloaded, because the mesh has nothing to load for it.</summary>
    public static ExpertStatus OfServer(ExpertId id, ServerListing listing) =>
        new() { Id = id, State = listing.Fault is null ? ExpertState.Unloaded : ExpertState.Refused, Reason = listing.Fault, Server = listing };
}

/// <param name="Done">Bytes of all parts of the model.</param>
/// <param name="Total">0 while it is not known.</param>
/// <param name="Failure">Why the last attempt has failed. The worker tries again later.</param>
public sealed record Download(long Done, long Total, string? Failure = null)
{
    /// <summary>What is downloaded, for people, where that is not the model.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Libraries { get; init; }
}

/// <param name="Machine">The same for all workers that share this memory.</param>
/// <param name="BudgetBytes">What the experts of all those workers may take together.</param>
/// <param name="GpuBytes">How much of that may lie on its GPUs; 0 where it uses none.</param>
public sealed record MachineMemory(string Machine, long BudgetBytes, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long GpuBytes = 0)
{
    /// <summary>Whether experts in that memory count against this budget. Where the workers of a machine differ, a budget is for those with the same or a smaller one.</summary>
    public bool Covers(MachineMemory other) => other.Machine == Machine && other.BudgetBytes <= BudgetBytes;
}

/// <param name="TokensPerSecond">Of one session that is computed alone.</param>
/// <param name="PromptTokensPerSecond">Of a prompt.</param>
/// <param name="Threads">Of the last batch.</param>
public sealed record ExpertSpeed(float TokensPerSecond, float PromptTokensPerSecond, int Threads);

/// <summary>Leave to open a direct stream: granted by the actor, checked by the worker that hosts it.</summary>
/// <param name="StreamUrl">Absolute URL of the worker's stream endpoint for this expert.</param>
/// <param name="Ticket">Opaque, signed, short-lived.</param>
/// <param name="ExpiresAt">After this moment the ticket opens no new stream; a stream already open goes on.</param>
public sealed record StreamAdmission(string StreamUrl, string Ticket, DateTimeOffset ExpiresAt);
