using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// What the surest stream has guessed beyond the text. A voter that was corrected, or that does not stream, reads these tokens as drafts,
/// and so catches up in one batch.
/// </summary>
internal sealed class LeadDrafts(Streaming streaming)
{
    private readonly int[] _tokens = new int[StepLimits.Drafts];
    private int _count, _voters;
    private double _chance;

    public void Clear() => _count = 0;

    /// <summary>Before the round's questions, which take the first of these replies.</summary>
    public void Find(List<Lane> voters)
    {
        (_count, _chance, _voters) = (0, 0, voters.Count);
        if (voters.TrueForAll(static lane => lane.IsAhead || lane.HasNext))
            return;
        foreach (var lane in voters)
            if (lane.IsAhead && Streaming.ChanceOf(lane) > _chance && lane.Peer.Channel.Peek(lane.Seat.Session, _tokens) is > 0 and var count)
                (_count, _chance) = (count, Streaming.ChanceOf(lane));
    }

    /// <summary>Those that save this voter the most time. A right one saves a decode, and the way unless its own guess would have been right.</summary>
    public ReadOnlySpan<int> For(Lane lane)
    {
        if (_count == 0)
            return [];
        var misses = streaming.Streams(lane) ? 1 - Streaming.ChanceOf(lane) : 1;
        var saved = 1 + misses * RoundCosts.WayOf(lane, _voters) / (lane.Pace.Parts.Decode + 1e-9);
        Span<double> batches = stackalloc double[_count + 1];
        lane.Pace.Costs.Batches(batches);
        var (best, bestGain, tokens, allRight) = (0, 0.0, 0.0, 1.0);
        // An untrusted machine may have made them up.
        for (var drafts = 1; drafts <= _count && _tokens[drafts - 1] < lane.Peer.Card.VocabularySize; drafts++)
        {
            tokens += allRight *= _chance;
            var gain = tokens * saved - batches[drafts] * (1 + RoundCosts.OthersAt(lane)) - (1 - allRight) * lane.Pace.Costs.Rereading(drafts);
            (best, bestGain) = gain > bestGain ? (drafts, gain) : (best, bestGain);
        }
        return _tokens.AsSpan(0, best);
    }
}
