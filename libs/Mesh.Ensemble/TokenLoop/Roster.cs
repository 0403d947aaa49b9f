using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.Tracing;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// The lanes of one session: follows the pool as experts come and go, moves a lane to another replica when its own fails, and frees them all when the session ends, from
/// whatever thread ends it.
/// </summary>
internal sealed class Roster(EnsembleTokenLoop loop, GenerationRequest request, SessionRouting routing, SessionText text, GenerationSpan? trace, Signal signal) : IDisposable
{
    private readonly Lock _closing = new();
    private readonly SessionId _session = SessionId.New();
    private readonly Panel _panel = new(loop.Rotation, request, routing);
    private readonly ReplicaChoice _choice = new(loop, text, request.MaxTokens, request.Spread, request.Scope);
    private ImmutableArray<ExpertPeer> _peers = [];
    private ExpertFilter? _filter;
    private CancellationTokenSource? _watching;
    private Task? _change;
    private bool _closed, _hasMore;

    /// <summary>Every expert that ever took part, in the order of joining; those that may be asked now are <see cref="Admission.Listed"/>.</summary>
    public List<Lane> Lanes { get; } = [];

    public SessionStates States { get; } = new(loop, request, routing, text);

    /// <inheritdoc cref="SessionVocabulary.Size"/>
    public int VocabularySize => text.Vocabulary.Size;

    private long Now => loop.Time.GetElapsedTime(0).Ticks;

    /// <summary>Takes over what the pool says now, and whom the session's routing admits. Cheap when nothing has changed.</summary>
    public void Follow()
    {
        if (loop.Pool.Peers != _peers || !ReferenceEquals(_filter, routing.Filter))
            Renew(replacesAll: false);
    }

    /// <summary>No expert of the session answers, so others get lanes, if there are any.</summary>
    public void Widen()
    {
        if (!_hasMore)
            return;
        Renew(replacesAll: true);
        signal.Set();
    }

    /// <summary>Moves the lanes whose replicas should not go on. Cheap where none has another.</summary>
    /// <param name="isMidRound">Answers that have come stay those of their replicas.</param>
    public void Mend(long now, bool isMidRound)
    {
        foreach (var lane in Lanes)
            if (lane.State == LaneState.Asked ? lane.Admission == Admission.Barred || (lane.Peer.Load.IsSilent && lane.Step.IsUnderWay) : !(isMidRound && lane.HasAnswered))
                Move(lane, now);
    }

    /// <returns>Whether the lane has another replica now, which has to read the text.</returns>
    public bool Move(Lane lane, long now)
    {
        var isListed = lane.Admission == Admission.Listed;
        if (lane.Admission == Admission.Retired || lane.Seat.Replicas.Length == 0
            || (isListed && !(lane.Seat.HasChoice && (lane.HasFailed || lane.Peer.Load is { IsLeaving: true } or { IsSilent: true })))
            || _choice.Best(lane.Seat.Replicas, lane.Excess, now, except: lane.Peer, mustBeSound: isListed) is not { } next)
            return false;
        lock (_closing)
        {
            if (_closed)
                return false;
            var (old, session, wasAsked) = (lane.Peer, lane.Seat.Session, lane.WasAsked);
            lane.MoveTo(next, loop.PaceOf(next));
            if (wasAsked)
                States.Leave(old, session, isAskedNext: Lanes.Count == 1);
        }
        return true;
    }

    /// <summary>Frees the experts between two rounds. Each lane begins a new session with its next step.</summary>
    public void Suspend(bool onlyCached)
    {
        lock (_closing)
        {
            if (_closed)
                return;
            foreach (var lane in Lanes)
            {
                if (!lane.WasAsked || (onlyCached && lane.Peer.Card.LacksPromptCache))
                    continue;
                var session = lane.Seat.Session;
                Remember(lane);
                lane.Suspend();
                lane.Peer.Channel.Release(session);
            }
        }
    }

    /// <inheritdoc cref="EnsembleTokenLoop.OnCrowded"/>
    public void OnCrowded() => loop.OnCrowded();

    /// <summary>Bars a replica from the rest of the session.</summary>
    /// <returns>Whether it had a part in the answer.</returns>
    public bool Disown(ExpertId replica)
    {
        routing.Disown(replica);
        Renew(replacesAll: false);
        return Lanes.Exists(lane => lane.Seat.Parts.Contains(replica));
    }

    /// <summary>From now on a change of the pool sets the signal, once.</summary>
    public void Watch()
    {
        if (_change is { IsCompleted: false })
            return;
        _change = loop.Pool.WaitForChangeAsync(_peers, (_watching ??= new()).Token);
        _change.GetAwaiter().UnsafeOnCompleted(signal.Set);
    }

    /// <summary>As <see cref="Lane.Ask"/>, unless the session has ended.</summary>
    public void Ask(Lane lane, long round, long now, long deadline, long hardLimit)
    {
        lock (_closing)
        {
            if (_closed)
                return;
            lane.Seat.Occupy(lane.Peer.Load, lane.Request.TokenCount);
            if (!lane.WasAsked)
            {
                request.Observer?.OnAsked(lane.Peer);
                lane.Step.Fetch = States.Begin(lane);
                Remember(lane);
            }
            lane.Ask(round, now, deadline, hardLimit);
        }
    }

    /// <summary>The name that the request knows the lane by.</summary>
    public ExpertId NameOf(Lane lane) => routing.Filter.Names(lane.Peer.Replica) ? lane.Peer.Replica.Name : lane.Peer.Id;

    /// <summary>Frees the experts at once. Safe from any thread, any number of times.</summary>
    public void Close()
    {
        lock (_closing)
        {
            if (_closed)
                return;
            _closed = true;
            States.ReleaseLeft();
            foreach (var lane in Lanes)
            {
                if (!lane.WasAsked)
                    continue;
                lane.Step.Cancel();
                lane.Peer.Channel.Release(lane.Seat.Session);
            }
        }
        signal.Set();
    }

    public void Dispose()
    {
        Close();
        _watching?.Cancel();
        foreach (var lane in Lanes)
        {
            if (lane.WasAsked)
            {
                Remember(lane);
                States.End(lane);
                lane.Peer.Load.OnUsed(Now);
            }
            lane.Seat.Vacate();
            lane.Step.Abandon();
        }
    }

    /// <summary>
    /// Tokens that the text may have, by <see cref="ContextWindow"/>. All members with that context stay to the end, so the longest markup among them counts. An expert has
    /// the context of its first replica: a lane that outgrows another one moves.
    /// </summary>
    public int Window()
    {
        var members = Lanes.Select(lane => (lane.Seat.Replicas[0].Card, lane.Excess)).Where(member => text.Vocabulary.IsKnownTo(member.Card)).ToList();
        var context = ContextWindow.Of(members.Select(member => member.Card));
        return members.Where(member => member.Card.ContextLength >= context).Min(member => member.Card.ContextLength - member.Excess);
    }

    private void Remember(Lane lane)
    {
        // A session that is held to one replica has no choice, but its conversation's next turn has.
        if (lane.Seat.HasChoice || (routing.Filter.Replicas is not null && text.Answered > 0))
            _choice.Remember(lane.Peer);
    }

    /// <param name="replacesAll">The lanes that there are count for nothing.</param>
    private void Renew(bool replacesAll)
    {
        (_peers, _filter) = (loop.Pool.Peers, routing.Filter);
        foreach (var lane in Lanes)
        {
            lane.Unlist(isBarred: !routing.Admits(lane.Peer));
            lane.Seat.Replicas = [];
        }
        var (others, listed) = (new List<ExpertPeer[]>(), 0);
        foreach (var all in _filter.Among(PeerIndex.Of(_peers)))
        {
            if (Array.FindAll(all, routing.Admits) is not [var first, ..] replicas)
                continue;
            if (Lanes.Find(lane => lane.Peer.Id == first.Id) is not { } known)
            {
                others.Add(replicas);
                continue;
            }
            text.Vocabulary.Admit(first.Card);
            (known.Seat.Replicas, listed) = (replicas, listed + 1);
            if (Array.Find(replicas, peer => peer.Replica == known.Peer.Replica) is { } same)
                known.List(same);
        }
        // Beyond the limit, experts only take the place of those that are gone.
        var seats = Math.Max(routing.Options.MaxReaders - Lanes.Count, routing.Options.K - (replacesAll ? 0 : listed));
        _hasMore = others.Count > Math.Max(0, seats);
        if (seats > 0 && others.Count > 0)
            foreach (var (replicas, precedence) in _panel.Choose(others, seats).ToList())
                Join(replicas, precedence);
    }

    private void Join(ExpertPeer[] replicas, int precedence)
    {
        var (first, lane) = (replicas[0], loop.Lanes.Rent());
        text.Vocabulary.Admit(first.Card);
        var translation = routing.PromptOf(first);
        var peer = first;
        if (replicas.Length > 1)
            // Sessions that begin at the same moment must see each other.
            lock (loop.Choosing)
            {
                peer = _choice.Best(replicas, Math.Max(0, translation?.Excess ?? 0), Now) ?? first;
                lane.Seat.Occupy(peer.Load, _choice.UnreadAt(peer));
                request.Spread?.Add(peer);
            }
        lane.Join(peer, loop.PaceOf(peer), routing.Add(peer), text, trace, translation);
        // A replica that has become another expert's gets a second lane.
        var isKnown = Lanes.Exists(other => other.Peer.Replica == peer.Replica);
        (lane.Seat.Replicas, lane.Seat.Session, lane.Precedence) = (replicas, isKnown ? SessionId.New() : _session, precedence);
        text.ShareFrom(translation?.SharedFrom ?? 0);
        lane.Step.Reset(loop.Time, signal, request.Images);
        lock (_closing)
            Lanes.Add(lane);
    }
}
