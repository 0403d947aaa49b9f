using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.SavedStates;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Which replica will end the session first: the tokens that it has to read, its own and those that wait there, over its prompt speed, plus the answer's tokens at its speed
/// under its load. It follows what this router has measured, not what a replica claims.
/// A replica need not read what it has saved, or what it fetches sooner from another.
/// </summary>
/// <param name="maxTokens">Of the answer.</param>
internal sealed class ReplicaChoice(EnsembleTokenLoop loop, SessionText text, int maxTokens, SampleSpread? spread, CacheScope scope)
{
    /// <summary>Nobody knows how long an answer will be, so a long one counts as this many tokens.</summary>
    private const int UsualAnswer = 128;

    /// <summary>A session also delays the others at its replica. With none of that counted, a slow machine would stay idle beside a crowded fast one.</summary>
    private const double DelayShare = 0.5;

    /// <summary>The time counts so much at the replica that has a conversation, so that noise in the speeds does not move it.</summary>
    private const double Loyalty = 2.0 / 3;

    /// <summary>A copy makes leaving cheap, but each move costs memory and traffic. So it counts so much while the holder is sound.</summary>
    private const double MovePenalty = 5.0 / 3;

    /// <summary>If the best replica has this many sessions, an unused worker of a fleet gets the next one.</summary>
    private const int Crowd = 2;

    private ulong[]? _hashes;
    private (long, int) _hashed;

    /// <param name="excess">Tokens that the expert's own markup takes more.</param>
    /// <param name="except">The replica that the lane leaves.</param>
    /// <param name="mustBeSound">False: one that is leaving, is silent or has just failed is better than none.</param>
    /// <returns>Null: none can take the text.</returns>
    public ExpertPeer? Best(ExpertPeer[] replicas, int excess, long now, ExpertPeer? except = null, bool mustBeSound = false)
    {
        var answer = Math.Clamp(maxTokens - text.Answered, 1, UsualAnswer);
        var (best, holder, unused) = (default(Bid), default(Bid), default(Bid));
        var (source, saved, held) = Survey(replicas, except, now);
        foreach (var peer in replicas)
        {
            var (room, isSound) = (peer.Card.ContextLength - excess - text.Count, peer.Load.IsSound(now));
            if (peer.Replica == except?.Replica || room < 0 || !text.Vocabulary.IsKnownTo(peer.Card) || (mustBeSound && !isSound))
                continue;
            var cached = CachedAt(peer);
            var seconds = SecondsAt(peer, text.Count - cached, answer, now);
            if (source is not null && peer.SharesStates)
                seconds = Math.Min(seconds, SecondsWith(source, saved, peer, answer, now) * (cached < held ? MovePenalty : 1));
            var bid = new Bid(peer, (isSound ? 2 : 0) + (room >= answer ? 1 : 0), spread?.CountAt(peer) ?? 0, cached, seconds);
            if (bid.Beats(best))
                best = bid;
            if (cached > holder.Cached || (cached == holder.Cached && bid.Beats(holder)))
                holder = bid;
            if (IsUnusedWorker(peer, now) && bid.Beats(unused))
                unused = bid;
        }
        var isConversation = holder.Cached > best.Cached && holder.Cached * 4 >= text.Count;
        if (isConversation && (holder with { Seconds = holder.Seconds * Loyalty }).Beats(best))
            best = holder;
        var isWorthATry = unused.Peer is not null && unused.Rank >= best.Rank && best.Cached - unused.Cached < SavedText.MinTokens;
        return isWorthATry && best.Peer!.Load.LastingSessions >= Crowd ? unused.Peer : best.Peer;
    }

    /// <summary>
    /// A fleet's workers are alike, so one that looks slow was probably measured at a bad moment, such as its start.
    /// Only a session corrects that. Without one, a GPU that is paid for would stay idle beside a crowded one.
    /// </summary>
    private static bool IsUnusedWorker(ExpertPeer peer, long now) =>
        FleetWorker.IsReplica(peer.Replica.Name) && peer.Load.AllSessions == 0 && peer.Load.IdleFor(now) >= ExpertPace.Stale;

    /// <summary>Tokens of the text that the replica has to read.</summary>
    public int UnreadAt(ExpertPeer peer) => text.Count - Math.Max(CachedAt(peer), SavedAt(peer));

    /// <summary>The replica has the text as it is now.</summary>
    public void Remember(ExpertPeer peer)
    {
        // The list is bounded, and people's conversations must stay in it.
        if (scope.IsBackground)
            return;
        Span<ulong> marks = stackalloc ulong[PromptMarks.Max];
        peer.Load.Prompts.Add(marks[..PromptMarks.Write(text.Tokens, marks, scope.NoLaterThan(text.Anchor))]);
    }

    /// <summary>Who can give most of the text's state, how many tokens, and how many the conversation's holder has, if it is sound.</summary>
    private (ExpertPeer? Source, int Saved, int Held) Survey(ExpertPeer[] replicas, ExpertPeer? except, long now)
    {
        var (source, saved, held) = (default(ExpertPeer), 0, 0);
        foreach (var peer in text.Count < SavedText.MinTokens ? [] : replicas)
        {
            if (peer.GivesStates(now) && SavedAt(peer) is var tokens && tokens > saved)
                (source, saved) = (peer, tokens);
            if (peer.Replica != except?.Replica && peer.Load.IsSound(now))
                held = Math.Max(held, CachedAt(peer));
        }
        return (source, saved, saved - held < SavedText.MinTokens ? held : 0);
    }

    private double SecondsWith(ExpertPeer source, int saved, ExpertPeer peer, int answer, long now)
    {
        var own = SavedAt(peer);
        var fetch = saved - own < SavedText.MinTokens ? double.PositiveInfinity
            : peer.Load.Saved.SecondsFor((long)(saved - own) * source.Load.Saved.BytesPerToken, source.Replica, now);
        return Math.Min(SecondsAt(peer, text.Count - own, answer, now), fetch + SecondsAt(peer, text.Count - saved, answer, now));
    }

    private int SavedAt(ExpertPeer peer) =>
        peer.SharesStates ? Math.Min(scope.SavedLength, Math.Max(CachedAt(peer), LengthIn(peer.Load.Saved.Texts))) : 0;

    private int CachedAt(ExpertPeer peer) => LengthIn(peer.Load.Prompts);

    private int LengthIn(KnownPrompts known)
    {
        if (_hashes is null || _hashed != (text.Appended, text.Epoch))
            (_hashes, _hashed) = (PromptMarks.AllOf(text.Tokens, scope.NoLaterThan(text.Anchor)), (text.Appended, text.Epoch));
        return known.LengthOf(_hashes);
    }

    private double SecondsAt(ExpertPeer peer, int unread, int answer, long now)
    {
        var (load, pace) = (peer.Load, loop.PaceOf(peer));
        var others = load.LastingSessions;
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
