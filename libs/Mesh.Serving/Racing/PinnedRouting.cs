using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;

namespace Mesh.Serving.Racing;

/// <summary>An answer's routing, held to some replicas. It allocates only when that routing or the replicas have changed. Safe for concurrent use.</summary>
internal sealed class PinnedRouting(IRoutingSource below) : IRoutingSource
{
    private volatile ExpertFilter? _pin;
    private volatile Held? _held;

    public RoutingSnapshot Current
    {
        get
        {
            var (seen, pin, held) = (below.Current, _pin, _held);
            if (pin is null)
                return seen;
            if (held is null || !ReferenceEquals(held.Seen, seen) || held.Pin != pin)
                _held = held = new(seen, pin, seen with { Experts = seen.Experts.And(pin) });
            return held.Made;
        }
    }

    public bool AwaitsReplica => below.AwaitsReplica;

    /// <param name="replicas">Null: all that the routing admits.</param>
    public void Pin(IEnumerable<ExpertPeer>? replicas) =>
        _pin = replicas is null ? null : new(null) { Replicas = replicas.Select(peer => peer.Replica).ToHashSet() };

    private sealed record Held(RoutingSnapshot Seen, ExpertFilter Pin, RoutingSnapshot Made);
}
