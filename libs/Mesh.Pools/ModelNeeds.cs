using Mesh.Pools.Memory;
using Mesh.Pools.Metering;
using Mesh.Pools.Queueing;

namespace Mesh.Pools;

/// <summary>What a request does with its model.</summary>
public enum ModelUse
{
    Write,
    Embed,
    /// <summary>As <see cref="Embed"/>, but an ensemble prefers its reranker.</summary>
    Rank,
    /// <summary>Only the tokenizer and the facts of the model are used, so it is not loaded.</summary>
    Inspect,
}

/// <param name="Experts">Names of the only experts that may take part; null is all.</param>
/// <param name="Waits">False: the request is refused while its model is being loaded.</param>
/// <param name="KeepAlive">How long the model stays loaded after the request. Negative: until memory is short. Null: as its entry or its machine says.</param>
public readonly record struct ModelNeeds(ModelUse Use, IReadOnlyList<string>? Experts = null, bool Waits = true, TimeSpan? KeepAlive = null)
{
    /// <summary>Whose turn it takes, wherever it waits.</summary>
    public Requester Requester { get; init; }

    /// <summary>No untrusted machine may read the request.</summary>
    public bool OwnMachines { get; init; }

    /// <summary>If any of the model's experts sees, only such experts take part.</summary>
    public bool HasImages { get; init; }

    /// <summary>The request names token ids, so no expert of another family may take its images.</summary>
    public bool KeepsFamily { get; init; }

    /// <summary>The request chooses a gate, so every expert of the default family takes part.</summary>
    public bool ChoosesGate { get; init; }

    /// <inheritdoc cref="Demand.SpareOnly"/>
    public bool SpareOnly { get; init; }

    /// <summary>The mesh's own work, which neither starts a fleet's worker nor keeps it running.</summary>
    public bool IsBackground { get; init; }

    /// <summary>It is part of the demand that fleets scale by.</summary>
    internal bool Counts => Use != ModelUse.Inspect && !IsBackground;

    /// <summary>Null: the work is no request of its own, and leaves no record.</summary>
    public IRequestMeter? Meter { get; init; }
}
