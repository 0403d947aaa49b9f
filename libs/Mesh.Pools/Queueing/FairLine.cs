namespace Mesh.Pools.Queueing;

/// <summary>
/// Who is next: the caller that was served the fewest tokens. This is the virtual token counter of Sheng et al., arXiv 2401.00588, algorithm 2.
/// Flex requests come after all others. Used under the lock of <see cref="Slots"/>.
/// </summary>
internal sealed class FairLine
{
    /// <summary>So many callers without a request keep their count.</summary>
    public const int MaxIdle = 1024;

    private readonly Dictionary<Requester, CallerShare> _shares = [];
    private readonly List<CallerShare> _waiting = [];
    private int _active;

    public int Callers => _shares.Count;

    /// <summary>The slots that the waiting requests ask for.</summary>
    public int Waiting { get; private set; }

    /// <summary>Of <see cref="Waiting"/>, those of flex requests that were paused.</summary>
    public int PausedFlex => _waiting.Where(share => share.Requester.IsFlex).Sum(share => share.Line.Sum(one => one.Starts > 0 ? one.Count : 0));

    /// <summary>Null: nobody waits.</summary>
    public Ticket? Next
    {
        get
        {
            CallerShare? best = null;
            foreach (var share in _waiting)
                if (best is null || RankOf(share).CompareTo(RankOf(best)) < 0)
                    best = share;
            return best?.Line[0];
        }
    }

    /// <summary>The request counts as its caller's until <see cref="Close"/>.</summary>
    public void Open(Ticket ticket)
    {
        var requester = ticket.Arrival.Requester;
        if (!_shares.TryGetValue(requester, out var share))
            _shares[requester] = share = new(requester);
        (ticket.Share, ticket.HasSiblings) = (share, share.Tickets > 0);
        if (share.Tickets++ == 0)
            _active++;
    }

    public void Close(Ticket ticket)
    {
        (var share, ticket.Share) = (ticket.Share!, null);
        if (--share.Tickets > 0)
            return;
        if (--_active == 0)
            _shares.Clear();
        else if (_shares.Count - _active > MaxIdle)
            _shares.Remove(_shares.Values.Where(one => one.Tickets == 0).MinBy(one => one.Served)!.Requester);
    }

    /// <summary>A caller that has not been waiting saves up nothing: it starts at the least count of those who wait, or else of those who run.</summary>
    /// <remarks>Their prompts do not count yet: what the cache has is taken back from them, and would stay with this caller.</remarks>
    public void Lift(CallerShare share)
    {
        if (share.Line.Count == 0 && (LeastOf(_waiting) ?? LeastOf(_shares.Values.Where(other => other.Running > 0))) is { } least)
            share.Served = Math.Max(share.Served, least);

        long? LeastOf(IEnumerable<CallerShare> shares) =>
            shares.Where(other => other != share && other.Requester.IsFlex == share.Requester.IsFlex)
                .Min(other => (long?)(other.Served - other.Unsettled));
    }

    public void Add(Ticket ticket)
    {
        var line = ticket.Share!.Line;
        if (line.Count == 0)
            _waiting.Add(ticket.Share);
        line.Insert(line.FindLastIndex(other => other.Order.CompareTo(ticket.Order) < 0) + 1, ticket);
        Waiting += ticket.Count;
    }

    public void Remove(Ticket ticket)
    {
        ticket.Share!.Line.Remove(ticket);
        if (ticket.Share.Line.Count == 0)
            _waiting.Remove(ticket.Share);
        Waiting -= ticket.Count;
    }

    /// <summary>The requests that a full queue refuses in place of one that was just added. None of them has begun.</summary>
    /// <param name="needed">The places in the queue that must become free.</param>
    /// <returns>Null: the newcomer itself is refused.</returns>
    public List<Ticket>? Displaced(Ticket newcomer, int needed)
    {
        var lines = _waiting.ToDictionary(share => share.Requester, share => share.Line.FindAll(one => one.Starts == 0 && one != newcomer));
        var (displaced, requester) = (new List<Ticket>(), newcomer.Arrival.Requester);
        while (needed > 0)
        {
            var sizes = lines.Select(line => (line.Key, line.Value.Sum(one => one.Count) + (line.Key == requester ? newcomer.Count - 1 : 0)));
            if (Crowding.WhoGivesWay(sizes, requester) is not { } most)
                return null;
            displaced.Add(lines[most][^1]);
            lines[most].RemoveAt(lines[most].Count - 1);
            needed -= displaced[^1].Count;
        }
        return displaced;
    }

    private static (bool, long, int, (long, long)) RankOf(CallerShare share) => (share.Requester.IsFlex, share.Served, share.Running, share.Line[0].Order);
}
