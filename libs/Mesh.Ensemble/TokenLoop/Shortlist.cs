namespace Mesh.Ensemble.TokenLoop;

/// <summary>The fewest experts that together hold <see cref="Gating.IGate.AskedShare"/> of the weight, and at most K: one alone where the gate is sure.</summary>
internal sealed class Shortlist(SessionRouting routing)
{
    private readonly List<Lane> _chosen = [];

    /// <summary>Valid until the next call. One whose last step failed holds no weight, so that the next best is asked in its place.</summary>
    /// <param name="ranked">Best first.</param>
    /// <param name="standsIn">Only those that have no vote in this round yet.</param>
    public List<Lane> Of(List<Lane> ranked, double share, bool standsIn)
    {
        _chosen.Clear();
        var (best, total, mostProven) = (double.NegativeInfinity, 0.0, 0f);
        foreach (var lane in ranked)
        {
            if (!Counts(lane, standsIn))
                continue;
            best = Math.Max(best, lane.Rank);
            total += Math.Exp(lane.Rank - best);
            mostProven = Math.Max(mostProven, routing.ProvenOf(lane.Peer));
        }
        var (held, hasProven) = (0.0, false);
        foreach (var lane in ranked)
        {
            // A stranger's weight is capped beside those that have proven more: one of them is always asked too.
            var isProven = routing.ProvenOf(lane.Peer) >= mostProven;
            if (!Counts(lane, standsIn) || _chosen.Count == routing.Options.K || (held >= share * total && (hasProven || !isProven)))
                continue;
            _chosen.Add(lane);
            (held, hasProven) = (held + Math.Exp(lane.Rank - best), hasProven || isProven);
        }
        return _chosen;
    }

    private static bool Counts(Lane lane, bool standsIn) => lane is { Admission: Admission.Listed, HasFailed: false } && !(standsIn && lane.IsVoter);
}
