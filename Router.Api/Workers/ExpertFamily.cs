using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Router.Api.Workers;

/// <summary>One family as <see cref="ExpertFamilies"/> last saw it. It keeps its leader when all its experts are gone.</summary>
/// <param name="given">The leader that <c>Mesh:Tokenizer</c> names.</param>
internal sealed class ExpertFamily(string key, ExpertStatus? given = null) : IExpertFamily
{
    private volatile Snapshot _now = new([]);
    private volatile IReadOnlyList<ExpertSupervisor> _online = [];
    private volatile ExpertSupervisor? _leader;

    public string Key => key;

    public ExpertStatus? Leader => given ?? (_leader is { } leader ? leader.Status with { Model = leader.Card } : null);

    public ImmutableArray<ExpertPeer> Peers => _now.Peers;

    public bool IsLoading(ExpertId? id) => _online.Any(e => (id is null || e.Spec.Id == id) && e.IsLoading);

    public Task WaitForChangeAsync(ImmutableArray<ExpertPeer> seen, CancellationToken cancellationToken) =>
        _now is var now && now.Peers == seen ? now.Replaced.Task.WaitAsync(cancellationToken) : Task.CompletedTask;

    /// <summary>Publishes the experts that may be asked now, if they are others than before.</summary>
    /// <param name="members">In the order of the catalogue.</param>
    public void Update(IReadOnlyList<ExpertSupervisor> members, IReadOnlySet<ExpertId> offline, ReplicaGroups groups)
    {
        _leader = members.Where(e => e.HasTokenizer).OrderBy(e => e.Card!.EmbeddingsOnly).FirstOrDefault() ?? _leader;
        _online = [.. members.Where(e => !offline.Contains(e.Spec.Id))];
        ImmutableArray<ExpertPeer> peers = [.. _online.Select(groups.PeerOf).OfType<ExpertPeer>()];
        var common = Leader?.Model!.TokenizerFingerprint;
        foreach (var peer in peers.Where(peer => peer.Writes))
            peer.Tokenizer = common ?? peer.Tokenizer;
        if (peers.AsSpan().SequenceEqual(_now.Peers.AsSpan()))
            return;
        (var old, _now) = (_now, new(peers));
        old.Replaced.TrySetResult();
    }

    private sealed record Snapshot(ImmutableArray<ExpertPeer> Peers)
    {
        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
