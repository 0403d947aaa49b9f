namespace Mesh.Pools.Replicas;

internal enum OrderKind
{
    /// <summary>Nothing is done, whatever happens.</summary>
    None,

    /// <summary>Nothing is done until a pause is over, or until there is news.</summary>
    Wait,

    /// <summary>As <see cref="Wait"/>, and it also ends when the host pushes a status.</summary>
    Follow,
    Check,
    Inspect,
    Describe,
    Load,
    Unload,
    Connect,
    Disconnect,
    Reject,
    Digest,
}

/// <summary>One thing to do for a row. Orders are compared by reference: the result of one that its row no longer has is dropped.</summary>
internal sealed class Order(OrderKind kind)
{
    public static Order None { get; } = new(OrderKind.None);

    public OrderKind Kind => kind;

    public bool IsWait => kind is OrderKind.Wait or OrderKind.Follow;

    /// <summary>Of a wait; it may be infinite.</summary>
    public TimeSpan Pause { get; init; }

    /// <summary>The pause begins only when the mesh is awake.</summary>
    public bool Sleeps { get; init; }

    /// <summary>Set where the order goes to the worker of this move, and not to the row's host.</summary>
    public Move? Target { get; init; }

    /// <summary>For <see cref="OrderKind.Disconnect"/>.</summary>
    public IExpertConnection? Connection { get; init; }

    /// <summary>For <see cref="OrderKind.Digest"/>: the <see cref="Contracts.Experts.WeightsFile.Id"/>.</summary>
    public string? File { get; init; }
}
