using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.SavedStates;

/// <summary>Looks for the state of one text among replicas, while a session waits.</summary>
/// <param name="tokenSeconds">For reading one token.</param>
internal sealed class StateSearch(StateClient client, SavedText text, double tokenSeconds, TimeProvider time)
{
    private const int MaxAsked = 16;

    /// <summary>Most new texts are saved nowhere, so asking gets only this share of the reading time, within these seconds.</summary>
    private const double AskingShare = 0.1, MinAsking = 0.25, MaxAsking = 2;

    private const double MaxFetchSeconds = 3600;

    /// <summary>What the replicas have saved of the text. One that is late has nothing.</summary>
    /// <param name="unread">Tokens that are read if nothing is found.</param>
    public async Task<(ExpertPeer Peer, SavedBlock[] Blocks)[]> AskAsync(IEnumerable<ExpertPeer> replicas, int unread, CancellationToken stop)
    {
        var seconds = Math.Clamp(unread * tokenSeconds * AskingShare, MinAsking, MaxAsking);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(seconds), time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        return await Task.WhenAll(replicas.Take(MaxAsked)
            .Select(async peer => (peer, await client.ListAsync(peer, text, text.Tokens.Length, end.Token))));
    }

    /// <summary>Brings the target the blocks of the source that saves most time, if any does. It takes no longer than the reading.</summary>
    public async Task FetchAsync(ExpertPeer target, ExpertPeer[] sources, int known, CancellationToken stop)
    {
        var unread = text.Tokens.Length - known;
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(Math.Min(unread * tokenSeconds, MaxFetchSeconds)), time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        var lists = await AskAsync(sources.Prepend(target), unread, end.Token);
        var (had, now) = (lists[0].Blocks, time.GetElapsedTime(0).Ticks);
        known = Math.Max(known, StateClient.TokensOf(had));
        var best = lists.Skip(1).Select(list =>
        {
            SavedBlock[] missing = [.. list.Blocks.ExceptBy(had.Select(block => block.Name), block => block.Name)];
            var cost = target.Load.Saved.SecondsFor(missing.Sum(block => block.Bytes), list.Peer.Replica, now);
            return (list.Peer, Missing: missing, Gain: (StateClient.TokensOf(list.Blocks) - known) * tokenSeconds - cost);
        }).MaxBy(offer => offer.Gain);
        if (best.Gain > 0)
            await client.CopyAsync(best.Peer, target, best.Missing, waiting: 1, end.Token);
    }
}
