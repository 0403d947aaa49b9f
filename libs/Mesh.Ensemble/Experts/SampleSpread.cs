using System.Collections.Concurrent;
using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.Experts;

/// <summary>
/// Counts the samples of one question that each replica has. They share a prompt, so without this count they would all follow its cache. Safe for concurrent use.
/// </summary>
public sealed class SampleSpread
{
    private readonly ConcurrentDictionary<ExpertId, int> _counts = [];

    internal int CountAt(ExpertPeer peer) => _counts.GetValueOrDefault(peer.Replica.Name);

    internal void Add(ExpertPeer peer) => _counts.AddOrUpdate(peer.Replica.Name, 1, static (_, count) => count + 1);
}
