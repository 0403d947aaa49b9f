using System.Text.Json.Serialization;

namespace Mesh.Contracts.Records;

/// <summary>One replica's part in a request.</summary>
/// <param name="Expert">The id of its expert.</param>
/// <param name="Machine">The name of its worker or joined machine, or the address of its server.</param>
public sealed record ReplicaWork(string Expert, string Replica, string Machine)
{
    /// <summary>What people call a worker's computer.</summary>
    public string? HostName { get; init; }

    /// <summary>Tokens of the answer that it was asked for.</summary>
    public int Tokens { get; init; }

    /// <summary>Of those, the tokens at which its first choice was that of the mix. Null unless several experts mixed their tokens.</summary>
    public int? AgreedTokens { get; init; }

    /// <summary>Why the request had to wait for its load. Null: it was loaded.</summary>
    public LoadReason? Load { get; init; }

    /// <summary>For <see cref="LoadReason.Evicted"/>: the id of the expert that needed its room.</summary>
    public string? EvictedBy { get; init; }

    /// <summary>Null on a machine without a GPU, and for a model that was told to stay on the CPU.</summary>
    public GpuUse? Gpu { get; init; }

    /// <summary>The share of its machine's processor that other programs used meanwhile, 0 to 1. Null: it was not measured.</summary>
    public double? OthersShare { get; init; }

    /// <summary>Set for a split model.</summary>
    public IReadOnlyList<StageTime>? Stages { get; init; }
}

[JsonConverter(typeof(RecordEnum<LoadReason>))]
public enum LoadReason
{
    /// <summary>It was not loaded since the router started, was stopped by hand, or has changed.</summary>
    First,
    Evicted,

    /// <summary>Its keep-alive had run out.</summary>
    Expired,

    /// <summary>No worker of a fleet was running.</summary>
    NoWorker,
}

/// <param name="GpuLayers">Of <paramref name="Layers"/>, those that are wholly on a GPU.</param>
/// <param name="CacheInRam">Its KV cache had outgrown the GPU.</param>
public sealed record GpuUse(int GpuLayers, int Layers, bool CacheInRam);

/// <summary>What a token spent in one stage, and on its way there and back.</summary>
public sealed record StageTime(string Machine, double ComputeMilliseconds, double LinkMilliseconds);
