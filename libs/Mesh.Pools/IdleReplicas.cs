using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Servers;

namespace Mesh.Pools;

/// <summary>
/// Finds replicas for work that nobody waits for. A replica is idle if its machine or server has no session, of any model or router.
/// Only ready replicas count, so nothing is loaded on a worker and no fleet wakes. Safe for concurrent use.
/// </summary>
public sealed class IdleReplicas(ModelDirectory models)
{
    /// <summary>Requests that come together must see each other's loans.</summary>
    private static readonly Lock Lending = new();

    /// <summary>The owner has named a server that the router calls itself.</summary>
    public static bool IsTrusted(ExpertPeer peer) => peer.Standing.IsOwn || peer.Card is { IsOnServer: true, IsJoined: false };

    public static void Return(IEnumerable<ExpertPeer> borrowed)
    {
        foreach (var peer in borrowed)
            peer.Load.IsLent = false;
    }

    /// <summary>Takes the fastest idle replica of each expert, until <see cref="Return"/>. Their sessions do not keep other requests away.</summary>
    /// <param name="experts">The replicas to choose from.</param>
    /// <returns>Null: some expert has none.</returns>
    public ExpertPeer[]? Borrow(IReadOnlyList<ExpertPeer[]> experts)
    {
        lock (Lending)
        {
            var chosen = Find(experts);
            foreach (var peer in chosen ?? [])
                peer.Load.IsLent = true;
            return chosen;
        }
    }

    /// <summary>As <see cref="Borrow"/>, but takes nothing.</summary>
    public ExpertPeer[]? Find(IReadOnlyList<ExpertPeer[]> experts)
    {
        var taken = HostsOf(models.Ready.Where(peer => peer.Load is { AllSessions: > 0 } or { IsLent: true }));
        ExpertPeer[] chosen = [.. experts
            .Select(all => all.Where(peer => IsSound(peer) && !taken.Overlaps(HostsOf([peer]))).MaxBy(SpeedOf)).OfType<ExpertPeer>()];
        return chosen.Length == experts.Count ? chosen : null;
    }

    /// <summary>Whether another request has come to a machine of these borrowed replicas.</summary>
    public bool AreWanted(IReadOnlyList<ExpertPeer> borrowed) =>
        HostsOf(borrowed).Overlaps(HostsOf(models.Ready.Where(peer => peer.Load.LastingSessions > 0)));

    /// <summary>Whether one of these replicas is gone, is silent, or is about to stop.</summary>
    public bool IsAnyLost(IReadOnlyList<ExpertPeer> replicas) =>
        replicas.Any(one => one.Load is { IsLeaving: true } or { IsSilent: true } || !models.Ready.Any(peer => peer.Load == one.Load));

    private static bool IsSound(ExpertPeer peer) => peer is { Load: { IsLeaving: false, IsSilent: false }, Channel: not ServerReplica { Pace.HasFailed: true } };

    /// <summary>A server that has the model loaded comes first. One that is not measured counts as the fastest.</summary>
    private static (bool, double) SpeedOf(ExpertPeer peer) => peer.Channel is ServerReplica server
        ? (server.Model.IsLoaded, 1 / (server.Pace.TokenSeconds ?? 0))
        : (true, peer.Card.TokensPerSecond);

    private static HashSet<string> HostsOf(IEnumerable<ExpertPeer> peers) => [.. peers.SelectMany(peer => (peer.Chain?.Stages ?? [])
        .Select(stage => stage.Host).Append(peer.Host ?? (peer.Card.IsOnServer ? new ModelSource(peer.Card.ModelPath).Server.ModelPath : $"{peer.Replica}")))];
}
