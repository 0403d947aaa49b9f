using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Features.Requests.Measuring;

/// <summary>A replica that did not go on with a choice.</summary>
/// <param name="Successor">Null: no other took its place.</param>
/// <param name="Tokens">Those that the choice had by then.</param>
public sealed record Gap(ExpertPeer Peer, ExpertPeer? Successor, bool IsPlanned, int Tokens, TimeSpan Waited);

/// <summary>Notices the replicas that fall silent or are replaced during one choice. It allocates only then, and for each new expert. For one thread.</summary>
public sealed class AbsenceWatch(TimeProvider time)
{
    /// <summary>A replica counts as silent after this time at the earliest, so a shorter round has waited for none.</summary>
    private static readonly TimeSpan MinSilence = TimeSpan.FromSeconds(2);

    private const int MaxGaps = 64;

    private readonly Dictionary<ExpertId, (ExpertPeer Peer, bool HasWritten)> _seats = [];

    /// <summary>Timestamps: the present round's start, the last one's, and the end of the last wait that was counted.</summary>
    private long _round = time.GetTimestamp(), _lastRound, _counted;
    private int _tokens, _lastTokens, _part;

    public List<Gap> Gaps { get; } = [];

    /// <summary>The stream to it has ended.</summary>
    public static bool IsCut(ExpertPeer peer) => peer.Channel is IExpertConnection { Closed.IsCompleted: true };

    /// <param name="part">Each part of an answer chooses its replicas anew, which is no takeover.</param>
    public void OnAsked(ExpertPeer replica, int part)
    {
        if (part != _part)
            _seats.Clear();
        _part = part;
        var isKnown = _seats.TryGetValue(replica.Id, out var seat);
        if (isKnown && seat.Peer != replica)
            OnReplaced(seat, replica, _round, _tokens);
        // Where a mix gains a member, the round of the others goes on.
        if (isKnown || _seats.Count == 0)
            _round = time.GetTimestamp();
        _seats[replica.Id] = (replica, seat.Peer == replica && seat.HasWritten);
    }

    public void OnRound(int tokens)
    {
        var now = time.GetTimestamp();
        if (time.GetElapsedTime(_round, now) >= MinSilence)
            foreach (var (peer, _) in _seats.Values)
                if (peer.Load.LastSilence is { } silence && silence.Until > Math.Max(_round, _counted))
                    Add(peer, null, _tokens, Math.Max(_round, silence.Since), silence.Until);
        (_lastRound, _round, _lastTokens, _tokens) = (_round, now, _tokens, _tokens + tokens);
    }

    /// <summary>After <see cref="OnRound"/>. A replica that has connected anew is not announced, and shows only here.</summary>
    public void OnWritten(ExpertPeer replica)
    {
        if (_seats.TryGetValue(replica.Id, out var seat) && seat.Peer != replica)
            OnReplaced(seat, replica, _lastRound, _lastTokens);
        _seats[replica.Id] = (replica, true);
    }

    /// <param name="isAway">Whether a replica is missing now.</param>
    /// <param name="wasWaiting">The choice has ended in the middle of a round.</param>
    public void End(Func<ExpertPeer, bool> isAway, bool wasWaiting)
    {
        var now = time.GetTimestamp();
        foreach (var (peer, _) in _seats.Values.Where(seat => isAway(seat.Peer)))
            Add(peer, null, _tokens, wasWaiting ? SilentSince(peer, _round) : now, now);
    }

    /// <summary>A replica may have read a long prompt before it fell silent.</summary>
    private static long SilentSince(ExpertPeer peer, long round) =>
        peer.Load.LastSilence is { } silence && silence.Until > round ? Math.Max(round, silence.Since) : round;

    private void OnReplaced((ExpertPeer Peer, bool HasWritten) seat, ExpertPeer next, long round, int tokens)
    {
        var (old, now) = (seat.Peer, time.GetTimestamp());
        var isGone = !old.Load.IsLeaving && (old.Load.IsSilent || IsCut(old));
        // A healthy replica also passes a request on: when it is full, or the text outgrows its context.
        if (isGone || (seat.HasWritten && old.Card.ContextLength >= next.Card.ContextLength))
            Add(old, old.Replica == next.Replica ? null : next, tokens, isGone ? SilentSince(old, round) : now, now);
    }

    private void Add(ExpertPeer peer, ExpertPeer? successor, int tokens, long since, long until)
    {
        (since, _counted) = (Math.Max(since, _counted), Math.Max(until, _counted));
        if (Gaps.Count < MaxGaps)
            Gaps.Add(new(peer, successor, peer.Load.IsLeaving, tokens, since < until ? time.GetElapsedTime(since, until) : default));
    }
}
