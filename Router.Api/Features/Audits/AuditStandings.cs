using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Router.Api.Features.Audits;

/// <summary>
/// Gives the experts of all pools the standing that their audits have earned, which otherwise would not outlive this process. One that failed an audit is forgiven
/// only when people bring it back online, not when it is unloaded or its machine is away.
/// </summary>
internal sealed class AuditStandings(AuditBook book, IExpertDirectory directory, ModelDirectory pools, TimeProvider time)
{
    /// <summary>No pool changes when an unloaded expert is brought back.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ExpertId, bool> _offline = new();

    /// <summary>The expert was taken offline for a breach.</summary>
    public void OnOffline(ExpertId expert) => _offline[expert] = true;

    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var round = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            pools.Changed += Wake;
            Task[] news = [changed.Task, .. pools.Pools.Select(pool => pool.Experts.WaitForChangeAsync(pool.Experts.Peers, round.Token))];
            Update();
            await Task.WhenAny([.. news, Task.Delay(_offline.IsEmpty ? Timeout.InfiniteTimeSpan : Pause, time, round.Token)]);
            pools.Changed -= Wake;
            await round.CancelAsync();

            void Wake() => changed.TrySetResult();
        }
    }

    private void Update()
    {
        foreach (var expert in book.Experts.Keys.Select(name => ExpertId.Parse(name)).Where(expert => book.IsWrong(expert) && directory.IsOffline(expert)))
            OnOffline(expert);
        foreach (var expert in _offline.Keys.Where(expert => !directory.IsOffline(expert)))
        {
            _offline.TryRemove(expert, out _);
            book.Forgive(expert);
        }
        foreach (var peer in pools.Ready)
            peer.Standing.Proven = book.ProvenOf(peer.Id);
    }
}
