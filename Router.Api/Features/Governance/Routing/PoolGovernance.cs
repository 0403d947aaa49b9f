using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Governance.Http;
using Mesh.Pools;

namespace Router.Api.Features.Governance.Routing;

/// <summary>People's decisions, for each pool.</summary>
internal sealed class PoolGovernance(IMeshNode node, ILogger<RoutingSource> log) : IPoolRules, IRatingListener
{
    private readonly ConcurrentDictionary<ModelPool, MeshSessions> _pools = new();

    public bool MaySpeak => node.MaySpeak;
    public CancellationToken Halted => node.Halted;

    public MeshSessions Of(ModelPool pool) => _pools.GetOrAdd(pool, static (pool, log) => new(pool.Experts, pool.Settings, log), log);

    public bool Admits(ModelPool pool, ExpertId expert) => Of(pool).Routing.Current.Control.Experts.Admits(expert);

    public bool MayAnswer(ModelPool pool, ExpertId expert) => Admits(pool, expert) || Of(pool).Routing.Current.Candidate?.Experts.Admits(expert) == true;

    public IRoutingSource RoutingOf(ModelPool pool, ExpertFilter wanted) => Of(pool).Peek(wanted);

    public void OnRating(string completion, bool up)
    {
        foreach (var sessions in _pools.Values)
            sessions.Meter.OnFeedback(completion, up);
    }
}
