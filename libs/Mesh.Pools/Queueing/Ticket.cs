namespace Mesh.Pools.Queueing;

internal enum TicketState
{
    /// <summary>It neither runs nor waits.</summary>
    Away,
    Waiting,
    Running,
}

/// <summary>One request in <see cref="Slots"/>, which changes it under its lock.</summary>
/// <param name="count">The slots that it asks for.</param>
internal sealed class Ticket(int count, Arrival arrival)
{
    public int Count => count;
    public Arrival Arrival => arrival;
    public bool IsFlex => arrival.Requester.IsFlex;

    public TicketState State { get; set; }

    /// <summary>Null before it comes and after it has ended.</summary>
    public CallerShare? Share { get; set; }

    /// <summary>Its position among its caller's requests.</summary>
    public (long At, long Number) Order { get; set; }

    /// <summary>The slots that it holds: fewer than <see cref="Count"/> if there are fewer in all.</summary>
    public int Places { get; set; }

    /// <summary>Completes when its wait ends. False: a full queue has refused it.</summary>
    public TaskCompletionSource<bool>? Turn { get; set; }

    /// <summary>How often it has got its slots.</summary>
    public int Starts { get; set; }

    /// <summary>The prompt tokens that it was charged. Until its first token, they may turn out to be cached.</summary>
    public int Unsettled { get; set; }

    /// <summary>Its caller had other requests here when it came.</summary>
    public bool HasSiblings { get; set; }

    /// <summary>It has reached the end of a step, so the next one is near.</summary>
    public bool IsStepping { get; set; }

    /// <summary>It was told to pause, and has not done so yet.</summary>
    public bool IsPausing { get; set; }

    /// <summary>Tokens since it last got its slots, without the prompt.</summary>
    public long Slice { get; set; }

    /// <summary>The timestamp at which it last got its slots.</summary>
    public long Since { get; set; }

    /// <summary>How long it held them before that.</summary>
    public TimeSpan Held { get; set; }

    /// <summary>Awaits <see cref="Turn"/> in the caller's context. A timeout on the bare task would go through the thread pool, which a virtual clock does not wait for.</summary>
    public async Task<bool> WaitAsync() => await Turn!.Task;
}

/// <summary>One requester's account in a <see cref="FairLine"/>.</summary>
internal sealed class CallerShare(Requester requester)
{
    public Requester Requester => requester;

    /// <summary>Its virtual token counter. Only differences between callers mean anything.</summary>
    public long Served { get; set; }

    /// <summary>Of <see cref="Served"/>, the sum of its tickets' <see cref="Ticket.Unsettled"/>.</summary>
    public long Unsettled { get; set; }

    /// <summary>The slots that it holds.</summary>
    public int Running { get; set; }

    /// <summary>Its requests that have come and not ended.</summary>
    public int Tickets { get; set; }

    /// <summary>Those that wait, by <see cref="Ticket.Order"/>.</summary>
    public List<Ticket> Line { get; } = [];
}
