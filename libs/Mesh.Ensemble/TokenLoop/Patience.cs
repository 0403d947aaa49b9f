namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Whether a token may be chosen without those that have not answered. Lateness costs time, not truth: who may hold weight is awaited as long as it is
/// alive, which its channel knows; the deadline is for the others.
/// </summary>
internal sealed class Patience(SessionRouting routing, Round round, Evidence evidence)
{
    /// <summary>Of the round's weight, what the missing may hold at most when over-selection lets the first K answers decide.</summary>
    private const double Minority = 0.5;

    private double[] _scores = [];

    /// <param name="voters">How many have answered; one at least.</param>
    public bool MayGoWithout(List<Lane> lanes, int voters, long now)
    {
        if (IsLargerOneMissing(lanes, now))
            return false;
        if (_scores.Length < lanes.Count)
            _scores = new double[lanes.Capacity];
        var options = routing.Options;
        // Before the first token nobody knows who leads: each has evidence of the prompt to give.
        var tolerated = round.Number == 1 ? 0 : options.OverSelection > 0 && voters >= options.K ? Minority : options.NegligibleWeight;
        var (best, least, chosen) = (double.NegativeInfinity, double.PositiveInfinity, 0);
        for (var i = 0; i < lanes.Count; i++)
        {
            var lane = lanes[i];
            if (lane is { IsVoter: true, HasAnswered: true })
                _scores[i] = routing.Gate.Score(lane.Number);
            else if (round.IsMissing(lane, now))
                _scores[i] = evidence.Ceiling(lane);
            else
                continue;
            best = Math.Max(best, _scores[i]);
            if (lane.IsVoter)
                (least, chosen) = (Math.Min(least, lane.RankWith(_scores[i])), chosen + 1);
        }
        var (missing, total) = (0.0, 0.0);
        for (var i = 0; i < lanes.Count; i++)
        {
            var (lane, score, isMissing) = (lanes[i], _scores[i], round.IsMissing(lanes[i], now));
            // One whose evidence is due must be able to take the place of a voter, as the choice of experts looks at both.
            if (lane.IsVoter ? !isMissing && !lane.HasAnswered : !isMissing || (chosen >= options.K && lane.RankWith(score) <= least + options.Hysteresis))
                continue;
            var weight = double.IsPositiveInfinity(best) ? (double.IsPositiveInfinity(score) ? 1 : 0) : Math.Exp(score - best);
            total += weight;
            if (isMissing)
                missing += weight;
        }
        return missing <= tolerated * total;
    }

    /// <summary>
    /// Smaller models are always faster, and the text that they write earns them more weight. So their answers alone never end the wait
    /// for a larger voter that is healthy. The size that an untrusted machine claims buys no such patience.
    /// </summary>
    private bool IsLargerOneMissing(List<Lane> lanes, long now)
    {
        var (answered, missing) = (0L, 0L);
        foreach (var lane in lanes)
            if (lane is { IsVoter: true, HasAnswered: true })
                answered = Math.Max(answered, lane.Peer.Card.Parameters);
            else if (lane is { IsVoter: true, Peer: { IsUntrusted: false, Load.IsSilent: false } } && round.IsMissing(lane, now) && !lane.IsDoubtful(now))
                missing = Math.Max(missing, lane.Peer.Card.Parameters);
        return missing > answered;
    }
}
