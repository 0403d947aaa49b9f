using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.Tracing;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>The lanes of one session: follows the pool as experts come and go, and frees them all when the session ends, from whatever thread ends it.</summary>
internal sealed class Roster(EnsembleTokenLoop loop, SessionRouting routing, SessionText text, GenerationSpan? trace, Signal signal) : IDisposable
{
    private readonly Lock _closing = new();
    private ImmutableArray<ExpertPeer> _peers = [];
    private ExpertFilter _filter = ExpertFilter.All;
    private CancellationTokenSource? _watching;
    private Task? _change;
    private bool _closed;

    public SessionId Session { get; } = SessionId.New();

    /// <summary>Every expert that ever took part, in the order of joining; those that may be asked now are <see cref="Admission.Listed"/>.</summary>
    public List<Lane> Lanes { get; } = [];

    /// <inheritdoc cref="SessionVocabulary.Size"/>
    public int VocabularySize => text.Vocabulary.Size;

    /// <summary>Takes over what the pool says now, and whom the session's routing admits. Cheap when nothing has changed.</summary>
    public void Follow()
    {
        var peers = loop.Pool.Peers;
        if (peers == _peers && ReferenceEquals(_filter, routing.Snapshot.Experts))
            return;
        (_peers, _filter) = (peers, routing.Snapshot.Experts);
        foreach (var lane in Lanes)
            lane.Unlist(isBarred: !routing.Admits(lane.Peer));
        foreach (var peer in peers)
            if (routing.Admits(peer))
                Follow(peer);
    }

    /// <summary>Bars an expert from the rest of the session. Its lane, where it had one.</summary>
    public Lane? Disown(ExpertId expert)
    {
        routing.Disown(expert);
        var lane = Lanes.Find(lane => lane.Peer.Id == expert);
        lane?.Unlist(isBarred: true);
        return lane;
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
            if (!_closed)
                lane.Ask(round, now, deadline, hardLimit);
    }

    /// <summary>Frees the experts at once. Safe from any thread, any number of times.</summary>
    public void Close()
    {
        lock (_closing)
        {
            if (_closed)
                return;
            _closed = true;
            foreach (var lane in Lanes)
            {
                if (!lane.WasAsked)
                    continue;
                lane.Step.Cancel();
                lane.Peer.Channel.Release(Session);
            }
        }
        signal.Set();
    }

    public void Dispose()
    {
        Close();
        _watching?.Cancel();
        foreach (var lane in Lanes)
            lane.Step.Abandon();
    }

    /// <summary>
    /// Tokens that the text may have, by <see cref="ContextWindow"/>. All members with that context stay to the end, so the longest markup among them counts.
    /// </summary>
    public int Window()
    {
        var members = Lanes.FindAll(lane => text.Vocabulary.IsKnownTo(lane.Peer.Card));
        var context = ContextWindow.Of(members.Select(lane => lane.Peer.Card));
        return members.Where(lane => lane.Peer.Card.ContextLength >= context).Min(lane => lane.Window);
    }

    private void Follow(ExpertPeer peer)
    {
        text.Vocabulary.Admit(peer.Card);
        if (Lanes.Find(lane => lane.Peer.Id == peer.Id) is { } known)
        {
            known.List(peer);
            return;
        }
        var translation = routing.PromptOf(peer);
        var lane = loop.Lanes.Rent();
        lane.Join(peer, loop.PaceOf(peer), routing.Add(peer), text, trace, translation);
        text.ShareFrom(translation?.SharedFrom ?? 0);
        lane.Step.Reset(loop.Time, signal);
        lock (_closing)
            Lanes.Add(lane);
    }
}
