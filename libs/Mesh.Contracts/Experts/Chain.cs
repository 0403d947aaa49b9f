using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>Some of a model's layers in a row, counted from 0.</summary>
public readonly record struct LayerRange(int First, int Count)
{
    /// <summary>The layer behind the last.</summary>
    [JsonIgnore]
    public int End => First + Count;
}

/// <summary>Where the layers of a split model are. The worker that hosts the expert passes the hidden states from each stage to the next.</summary>
/// <param name="Stages">In the order of their layers, each on another host.</param>
public sealed record Chain(IReadOnlyList<ChainStage> Stages)
{
    public const int MaxStages = 16;

    /// <summary>Joined machines that had a stage since the model was loaded, and have none now. An answer may have begun on them.</summary>
    public IReadOnlyList<FormerStage> Former { get; init; } = [];

    /// <summary>Of all stages together, each with an output layer of its own. Null until each is loaded.</summary>
    [JsonIgnore]
    public Offload? Offload => Stages.Select(stage => stage.Offload).OfType<Offload>().ToList() is var all && all.Count < Stages.Count ? null : new(
        string.Join(", ", all.Where(one => one.GpuLayers > 0).Select(one => one.Device).Distinct().DefaultIfEmpty(Hardware.Cpu)),
        all.Sum(one => one.GpuLayers), all.Sum(one => one.Layers), all.Sum(one => one.GpuBytes))
    {
        CpuExpertLayers = all.Sum(one => one.CpuExpertLayers),
    };

    /// <summary>Those of all stages, each once. Null if none has any.</summary>
    [JsonIgnore]
    public string? Kernels =>
        string.Join(", ", Stages.Select(stage => stage.Kernels).OfType<string>().Distinct()) is { Length: > 0 } names ? names : null;

    /// <summary>Why answers wait, for people: a stage is being replaced. Null while it computes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Pause { get; init; }
}

/// <param name="Host">The name of a joined machine, or of the worker.</param>
/// <param name="MemoryBytes">What it may take of its host's budget.</param>
public sealed record ChainStage(string Host, bool IsJoined, LayerRange Layers, long MemoryBytes)
{
    /// <summary>Null until it is loaded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Offload? Offload { get; init; }

    /// <inheritdoc cref="ModelCard.Kernels"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Kernels { get; init; }

    /// <summary>Milliseconds that a recent token has spent in this stage; 0 until one is measured.</summary>
    public float ComputeMilliseconds { get; init; }

    /// <summary>The same for its way from the worker to this stage and back.</summary>
    public float LinkMilliseconds { get; init; }
}

/// <param name="Ago">Since it left the chain.</param>
public sealed record FormerStage(string Host, TimeSpan Ago);
