using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Which replica will end the session first: the tokens that it has to read, its own and those that wait there, over its prompt speed, plus the answer's tokens at its speed
/// under its load. It follows what this router has measured, not what a replica claims.
/// </summary>
/// <param name="maxTokens">Of the answer.</param>
internal sealed class ReplicaChoice(EnsembleTokenLoop loop, SessionText text, int maxTokens, SampleSpread? spread)
{
    /// <summary>Nobody knows how long an answer will be, so a long one counts as this many tokens.</summary>
    private const int UsualAnswer = 128;

    /// <summary>A session also delays the others at its replica. With none of that counted, a slow machine would stay idle beside a crowded fast one.</summary>
    private const double DelayShare = 0.5;

    /// <summary>The time counts so much at the replica that has a conversation, so that noise in the speeds does not move it.</summary>
    private const double Loyalty = 2.0 / 3;

    private ulong[]? _hashes;
    private (long, int) _hashed;

    /// <param name="excess">Tokens that the expert's own markup takes more.</param>
    /// <param name="except">The replica that the lane leaves.</param>
    /// <param name="mustBeSound">False: one that is leaving, is silent or has just failed is better than none.</param>
    /// <returns>Null: none can take the text.</returns>
    public ExpertPeer? Best(ExpertPeer[] replicas, int excess, long now, ExpertPeer? except = null, bool mustBeSound = false)
    {
        var answer = Math.Clamp(maxTokens - text.Answered, 1, UsualAnswer);
        var (best, holder) = (default(Bid), default(Bid));
        foreach (var peer in replicas)
        {
            var (room, isSound) = (peer.Card.ContextLength - excess - text.Count, peer.Load.IsSound(now));
            if (peer.Replica == except?.Replica || room < 0 || !text.Vocabulary.IsKnownTo(peer.Card) || (mustBeSound && !isSound))
                continue;
            var cached = CachedAt(peer);
            var bid = new Bid(peer, (isSound ? 2 : 0) + (room >= answer ? 1 : 0), spread?.CountAt(peer) ?? 0, cached, SecondsAt(peer, text.Count - cached, answer, now));
            if (bid.Beats(best))
                best = bid;
            if (cached > holder.Cached || (cached == holder.Cached && bid.Beats(holder)))
                holder = bid;
        }
        var isConversation = holder.Cached > best.Cached && holder.Cached * 4 >= text.Count;
        return isConversation && (holder with { Seconds = holder.Seconds * Loyalty }).Beats(best) ? holder.Peer : best.Peer;
    }

    /// <summary>Tokens of the text that the replica has to read.</summary>
    public int UnreadAt(ExpertPeer peer) => text.Count - CachedAt(peer);

    /// <summary>The replica has the text as it is now.</summary>
    public void Remember(ExpertPeer peer)
    {
        Span<ulong> marks = stackalloc ulong[PromptMarks.Max];
        peer.Load.Prompts.Add(marks[..PromptMarks.Write(text.Tokens, marks)]);
    }

    private int CachedAt(ExpertPeer peer)
    {
        if (_hashes is null || _hashed != (text.Appended, text.Epoch))
            (_hashes, _hashed) = (PromptMarks.AllOf(text.Tokens), (text.Appended, text.Epoch));
        return peer.Load.Prompts.LengthOf(_hashes);
    }

    private double SecondsAt(ExpertPeer peer, int unread, int answer, long now)
    {
        var (load, pace) = (peer.Load, loop.PaceOf(peer));
        var others = load.AllSessions;
        var (token, perSession, promptToken) = pace.TimesAfter(load.IdleFor(now));
        return (load.Unread + unread * (1 + DelayShare * others)) * promptToken + answer * (pace.UsualWay + token + (1 + DelayShare) * others * perSession);
    }

    /// <param name="Rank">Counts before the time: whether it is sound, then whether the answer fits its context.</param>
    /// <param name="Samples">Of the same question that the replica has already. Counts between the rank and the time.</param>
    private readonly record struct Bid(ExpertPeer? Peer, int Rank, int Samples, int Cached, double Seconds)
    {
        public bool Beats(Bid other) =>
            other.Peer is null || Rank > other.Rank || (Rank == other.Rank && (Samples == other.Samples ? Seconds < other.Seconds : Samples < other.Samples));
    }
}
