using Mesh.Platform.Keys;

namespace Mesh.Pools.Queueing;

/// <summary>Whose turn a request takes. A caller's flex requests take turns apart from its others, so idle room costs it nothing.</summary>
/// <param name="Caller">The opaque id of a user. Null: the mesh itself.</param>
/// <param name="IsFlex">It takes only room that nobody else wants.</param>
public readonly record struct Requester(string? Caller, bool IsFlex = false)
{
    /// <summary>It is flex, and its worker lets it rest for other requests. So they need not wait for its slot.</summary>
    public bool IsBatch { get; init; }
}

/// <summary>What the queue knows of a request, beside the number of its answers.</summary>
public readonly record struct Arrival(Requester Requester)
{
    /// <summary>They count as served when it starts.</summary>
    public int PromptTokens { get; init; }

    /// <summary>Its work asks <see cref="QueueSlot.IsDue"/> between its steps.</summary>
    public bool CanPause { get; init; }

    /// <summary>The timestamp that orders a caller's own requests. Null: now.</summary>
    public long? At { get; init; }
}
