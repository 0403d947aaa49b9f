namespace Mesh.Pools.Queueing;

/// <summary>When a running request gives its slots to a waiting one. A pause costs a trip through the prompt cache, so it must even out the shares.</summary>
internal static class PauseRule
{
    /// <summary>Tokens that a request gets after a pause, before the next one.</summary>
    public const int MinSlice = 32;

    /// <summary>Where the slots cannot be divided evenly, callers take turns after so many tokens.</summary>
    public const int FullSlice = 256;

    /// <param name="next">The first of those who wait.</param>
    /// <param name="all">All that run.</param>
    public static bool GivesWay(Ticket running, Ticket next, List<Ticket> all)
    {
        if (running.IsFlex || next.IsFlex)
            return !next.IsFlex;
        var (holder, waiter) = (running.Share!, next.Share!);
        if (holder.Served <= waiter.Served || holder.Running <= waiter.Running || (running.Starts > 1 && running.Slice < MinSlice))
            return false;
        var evensSlots = holder.Running - running.Places >= waiter.Running + next.Count;
        var isNewcomer = next is { Starts: 0, HasSiblings: false };
        return (evensSlots || isNewcomer || running.Slice >= FullSlice)
            && !all.Exists(static other => other is { IsFlex: true, IsStepping: true, IsPausing: false, Arrival.Requester.IsBatch: false });
    }

    /// <summary>Whether a request that has just come can expect a pause, so that it needs no place in the queue.</summary>
    public static bool StartsSoon(Ticket newcomer, List<Ticket> all)
    {
        var pausable = all.FindAll(one => one.Arrival is { CanPause: true, Requester.IsBatch: false });
        var ofFlex = pausable.Sum(one => one.IsFlex ? one.Places : 0);
        return !newcomer.IsFlex && (newcomer.Share!.Line.Sum(one => one.Count) <= ofFlex || (!newcomer.HasSiblings && pausable.Count > 0));
    }
}
