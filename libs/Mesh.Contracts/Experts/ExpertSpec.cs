using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>What an expert is made of: kept in the state of its actor, so that any worker can load it.</summary>
public sealed record ExpertSpec
{
    /// <summary>The largest number that a configuration accepts.</summary>
    public const int FittingLayers = 10_000;

    public const int MaxReplicas = 64;

    /// <summary>As <see cref="ProjectorPath"/>: the model gets no projector, even if one lies beside it.</summary>
    public const string NoProjector = "";

    public required ExpertId Id { get; init; }

    /// <summary>What a catalogue calls it, where that is no id: <c>Heron-4B:Q8_0</c>. Only the router's clients use it; it is neither sent, stored nor compared.</summary>
    [JsonIgnore]
    public string? GivenName { get; init; }

    /// <summary>Further names that clients may ask for. As <see cref="GivenName"/>, they are neither sent, stored nor compared.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>What its names in Ollama's folder add to requests. As <see cref="Aliases"/>, so another Modelfile reloads nothing.</summary>
    [JsonIgnore]
    public IReadOnlyList<ModelTag> Tags { get; init; } = [];

    /// <summary>How long it stays loaded without a request; negative: until memory is short; null: as its machine says. Neither sent, stored nor compared.</summary>
    [JsonIgnore]
    public TimeSpan? KeepAlive { get; init; }

    /// <summary>Whether it reasons where a request does not say; null: as its maker advises. Neither sent, stored nor compared.</summary>
    [JsonIgnore]
    public bool? ThinksUnasked { get; init; }

    /// <summary>So many samples race where a request does not say; null: none do. Neither sent, stored nor compared.</summary>
    [JsonIgnore]
    public int? Race { get; init; }

    /// <summary>Set where this is a further replica of that expert, on another worker. Neither sent nor stored.</summary>
    [JsonIgnore]
    public ExpertId? ReplicaOf { get; init; }

    /// <summary>Set where this is a model that the server of that name lists. Neither sent nor stored.</summary>
    [JsonIgnore]
    public ExpertId? ListedBy { get; init; }

    /// <summary>On how many workers it shall run, 1 to <see cref="MaxReplicas"/>. It is not compared, so another number reloads nothing.</summary>
    [JsonIgnore]
    public int Replicas
    {
        get => ReplicasUnlessOne ?? 1;
        init => ReplicasUnlessOne = value == 1 ? null : value;
    }

    /// <summary><see cref="Replicas"/> in JSON. Leaving out 1 keeps the bytes of stored and signed data.</summary>
    [JsonPropertyName("replicas"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ReplicasUnlessOne { get; init; }

    /// <summary>
    /// Absolute path of the GGUF file, which must lie under one of the worker's model roots; or the name of a hub's model
    /// (<c>hf:OWNER/REPO/FILE.gguf</c>), which the worker downloads unless it is there; or <c>server:URL</c>.
    /// </summary>
    public required string ModelPath { get; init; }

    [JsonIgnore]
    public ModelSource Source => new(ModelPath);

    /// <summary>LoRA adapters (GGUF) applied to the whole expert, in order.</summary>
    public IReadOnlyList<AdapterSpec> Adapters { get; init; } = [];

    /// <summary>Threads of the decode loop, 1 to the machine's cores; null shares the cores of the machine among its experts.</summary>
    public int? Threads { get; init; }

    /// <summary>Layers on the GPU: 0 is none, -1 all, and <see cref="FittingLayers"/> as many as fit.</summary>
    public int GpuLayers { get; init; } = FittingLayers;

    /// <summary>Positions one session may hold, in tokens; null takes what the model was trained for.</summary>
    public int? ContextLength { get; init; }

    /// <summary>One line for people and for the gate's prior: what this expert is good at.</summary>
    public string? Description { get; init; }

    /// <summary>See <see cref="ExampleQuestions"/>. Null: those of its card. They are not compared, so others reload nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Examples { get; init; }

    /// <summary>Text of a Jinja chat template that takes the place of the model's own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ChatTemplate { get; init; }

    /// <summary>A smaller model of the same family that drafts tokens for this one to check. A path or a name, as <see cref="ModelPath"/>; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DraftModelPath { get; init; }

    /// <summary>The file with which the model sees images (an <c>mmproj</c> file). A path or a name, as <see cref="ModelPath"/>; null: its worker looks for one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ProjectorPath { get; init; }

    /// <summary>The file of its draft head, once that was looked for; empty for none. Neither sent, stored nor compared.</summary>
    [JsonIgnore]
    public string? HeadPath { get; init; }

    /// <summary>1 forbids a split, and 2 to <see cref="Chain.MaxStages"/> asks for at least so many stages. Null: it is split if it does not fit its worker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Stages { get; init; }

    /// <summary>Only a router sets it, for the copy that tries an update: it loads this <see cref="DownloadReport.Newer"/> instead.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? StagedVersion { get; init; }

    /// <summary>What people voted for its expert; only a router sets it. It is not compared, so a change cuts no answer.</summary>
    /// <seealso cref="ExpertStatus.NeedsReload"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ModelTuning? Tuning { get; init; }

    /// <summary>Adapters are compared one by one, so that a specification equals its copy from the wire.</summary>
    public bool Equals(ExpertSpec? other) =>
        other is not null && (Id, ModelPath, Threads, GpuLayers, ContextLength, Description, ChatTemplate, DraftModelPath) ==
        (other.Id, other.ModelPath, other.Threads, other.GpuLayers, other.ContextLength, other.Description, other.ChatTemplate, other.DraftModelPath)
        && StagedVersion == other.StagedVersion
        && ProjectorPath == other.ProjectorPath && Stages == other.Stages && ReplicaOf == other.ReplicaOf && ListedBy == other.ListedBy && Adapters.SequenceEqual(other.Adapters);

    public override int GetHashCode() => HashCode.Combine(Id, ModelPath, Threads, GpuLayers, ContextLength, Description, Adapters.Count);
}

/// <summary>A LoRA adapter file and its strength (1 = as trained).</summary>
public sealed record AdapterSpec(string Path, float Scale = 1f)
{
    /// <summary>Of the file, in hex: a worker loads no other. Null: whatever lies at the path.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Sha256 { get; init; }
}
