using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.SavedStates;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>When one session looks for saved states, fetches them, and asks for a second copy. A lone replica needs none of it.</summary>
internal sealed class SessionStates(EnsembleTokenLoop loop, GenerationRequest request, SessionRouting routing, SessionText text)
{
    private Action? _releaseLeft;

    /// <summary>Tokens of the text whose state may be saved; 0 if they are too few to matter.</summary>
    private int Length => Math.Min(text.Count, Scope.SavedLength) is >= SavedText.MinTokens and var length ? length : 0;

    private CacheScope Scope => request.Scope.NoLaterThan(text.Anchor);

    private long Now => loop.Time.GetElapsedTime(0).Ticks;

    /// <summary>Before replicas are chosen: asks them for a prompt that this router does not know, as after a restart.</summary>
    public Task LocateAsync(CancellationToken cancellationToken) => Length == 0 ? Task.CompletedTask : Task.WhenAll(
        routing.Filter.Among(PeerIndex.Of(loop.Pool.Peers)).Where(all => all.Length > 1).Select(all => Array.FindAll(all, routing.Admits))
            .Where(replicas => replicas.Length > 1).Take(routing.Options.MaxReaders).Select(replicas => LocateAsync(replicas, cancellationToken)));

    /// <summary>The lane's replica is about to get its first step.</summary>
    /// <returns>What that step waits for; null: nothing.</returns>
    public Func<CancellationToken, Task>? Begin(Lane lane)
    {
        var fetch = FetchOf(lane);
        if (fetch is null)
            ReleaseLeft();
        return fetch;
    }

    /// <summary>Ends the session at a replica. One that is stopping goes with its last session, so it keeps this one until the fetch.</summary>
    /// <param name="isAskedNext">The lane's new replica gets a step at once.</param>
    public void Leave(ExpertPeer old, SessionId session, bool isAskedNext)
    {
        if (isAskedNext && old is { SharesStates: true, Load.IsLeaving: true })
            Interlocked.Exchange(ref _releaseLeft, () => old.Channel.Release(session))?.Invoke();
        else
            old.Channel.Release(session);
    }

    /// <summary>Safe from any thread, any number of times.</summary>
    public void ReleaseLeft() => Interlocked.Exchange(ref _releaseLeft, null)?.Invoke();

    public void End(Lane lane)
    {
        if (TextOf(lane) is not { } shared)
            return;
        var answered = Math.Max(0, Length - request.Prompt.Length);
        loop.Copies.OnEnded(lane.Peer, lane.Seat.Replicas, shared, shared.Tokens.Length - answered);
    }

    private Func<CancellationToken, Task>? FetchOf(Lane lane)
    {
        if (TextOf(lane) is not { } shared)
            return null;
        var (target, known, now) = (lane.Peer, shared.KnownAt(lane.Peer), Now);
        loop.Copies.OnBegun(target, shared);
        // After a move all are asked, since another router may have made the copy.
        ExpertPeer[] sources = [.. lane.Seat.Replicas
            .Where(peer => peer != target && peer.GivesStates(now) && (lane.HasMoved || shared.KnownAt(peer) - known >= SavedText.MinTokens))
            .OrderByDescending(shared.KnownAt)];
        if (sources.Length == 0 || shared.Tokens.Length - known < SavedText.MinTokens)
            return null;
        return async stop =>
        {
            await new StateSearch(loop.States, shared, TokenSecondsAt(target), loop.Time).FetchAsync(target, sources, known, stop);
            ReleaseLeft();
        };
    }

    private async Task LocateAsync(ExpertPeer[] replicas, CancellationToken cancellationToken)
    {
        var now = Now;
        var own = Array.FindAll(replicas, peer => peer.GivesStates(now));
        if (own.Length == 0 || TextOf(routing.PromptOf(replicas[0])) is not { } shared)
            return;
        if (shared.Tokens.Length - own.Max(shared.KnownAt) is >= SavedText.MinTokens and var unread)
            await new StateSearch(loop.States, shared, own.Min(TokenSecondsAt), loop.Time).AskAsync(own, unread, cancellationToken);
    }

    private double TokenSecondsAt(ExpertPeer peer) => loop.PaceOf(peer).TimesAfter(TimeSpan.Zero).PromptToken;

    private SavedText? TextOf(Lane lane) => lane.Seat.HasChoice && lane.Peer.SharesStates ? TextOf(lane.Translation) : null;

    private SavedText? TextOf(Translation? translation)
    {
        // In another markup, nobody knows at which token the part for RAM begins.
        if (Length == 0 || (translation is not null && Scope.SavedLength != CacheScope.Nowhere))
            return null;
        var tokens = text.Tokens[..Length].ToArray();
        var own = translation is null || text.Epoch > 0 ? tokens : translation.Of(tokens);
        return own.Length <= StepLimits.Tokens ? new(tokens, Scope, own, translation?.ScopeOf(Scope, hasSlid: text.Epoch > 0) ?? Scope) : null;
    }
}
