namespace Mesh.Pools.Queueing;

/// <summary>Who is refused where too many wait: flex requests first, and then the caller that has the most.</summary>
internal static class Crowding
{
    /// <param name="waiting">How much each has waiting, without the newcomer.</param>
    /// <returns>The one whose newest request is refused. Null: the newcomer is.</returns>
    public static Requester? WhoGivesWay(IEnumerable<(Requester Requester, int Count)> waiting, Requester newcomer)
    {
        var (own, most) = (0, default((Requester Requester, int Count)));
        foreach (var one in waiting)
            if (one.Requester == newcomer)
                own = one.Count;
            else if (one.Count > 0 && (one.Requester.IsFlex, one.Count).CompareTo((most.Requester.IsFlex, most.Count)) > 0)
                most = one;
        return (most.Requester.IsFlex, most.Count).CompareTo((newcomer.IsFlex, own)) > 0 ? most.Requester : null;
    }
}
