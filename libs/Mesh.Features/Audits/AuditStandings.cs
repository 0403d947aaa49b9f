using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;

namespace Mesh.Features.Audits;

/// <summary>A replica that failed an audit is forgiven only when people bring it back online, not when it is unloaded or its machine is away.</summary>
public sealed class AuditStandings(AuditStore store, ExpertDirectory directory)
{
    private readonly ConcurrentDictionary<ExpertId, bool> _offline = new();

    /// <summary>The replica was taken offline for a breach.</summary>
    public void OnOffline(ExpertId replica) => _offline[replica] = true;

    /// <summary>Whether it is still offline for a breach. If it was brought back, it is forgiven now.</summary>
    public bool IsOut(ExpertId replica)
    {
        lock (_offline)
        {
            if (store.IsWrong(replica) && directory.IsOffline(replica))
                return _offline[replica] = true;
            if (_offline.TryRemove(replica, out _))
                store.Forgive(replica);
            return false;
        }
    }

    /// <summary>Looks only at those that were found wrong.</summary>
    public async Task FollowAsync(CancellationToken cancellationToken)
    {
        for (var now = directory.Now; ; now = directory.Now)
        {
            foreach (var replica in store.Wrong)
                IsOut(replica);
            await now.Replaced.WaitAsync(cancellationToken);
        }
    }
}
