namespace Mesh.Pools.Replicas;

/// <summary>Most kinds are the method of <see cref="IReplicaHost"/> with the same name.</summary>
internal enum OrderKind
{
    /// <summary>Nothing is done, whatever happens.</summary>
    None,

    /// <summary>Nothing is done until a pause is over, or until there is news.</summary>
    Wait,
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

    /// <summary>For <see cref="OrderKind.Wait"/>.</summary>
    public TimeSpan Pause { get; init; }

    /// <summary>For <see cref="OrderKind.Wait"/>: comes before the pause, and ends with the first step on the connection.</summary>
    public TimeSpan Rest { get; init; }

    /// <summary>Set where the order goes to the worker of this move, and not to the row's host.</summary>
    public Move? Target { get; init; }

    /// <summary>For <see cref="OrderKind.Disconnect"/>.</summary>
    public IExpertConnection? Connection { get; init; }

    /// <summary>For <see cref="OrderKind.Digest"/>: the <see cref="Contracts.Experts.WeightsFile.Id"/>.</summary>
    public string? File { get; init; }
}
