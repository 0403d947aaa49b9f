using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Pools.Memory;
using Mesh.Pools.Placement;

namespace Router.Api.Workers.Placement;

/// <summary>Chooses workers for one expert at a time, so that each choice counts the earlier ones. Safe for concurrent use.</summary>
internal sealed class Placer(IWorkerActors actors, Residency residency, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Resident, Tenant> _tenants = [];

    /// <summary>Of each expert, the first one first.</summary>
    private readonly Dictionary<ExpertId, List<Resident>> _replicas = [];

    /// <summary>Those that have had other replicas beside them since they were loaded.</summary>
    private readonly HashSet<Resident> _pinned = [];

    public LiveWorkers Workers { get; } = new(actors, time);

    public ExpertPlace Add(ExpertSpec spec, ReplicaId replica, Resident resident)
    {
        Workers.Start();
        lock (_gate)
        {
            var expert = (_tenants[resident] = new(spec, null)).Expert;
            _replicas[expert] =
            [
                .. (_replicas.GetValueOrDefault(expert) ?? []).Append(resident)
                    .OrderBy(r => (_tenants[r].Spec.ReplicaOf is not null, _tenants[r].Spec.Id.Value.Length)).ThenBy(r => _tenants[r].Spec.Id.Value, StringComparer.Ordinal),
            ];
        }
        return new(spec, replica, resident, this, actors, residency, time);
    }

    /// <summary>Whether it is one of several replicas.</summary>
    public bool IsReplicated(Resident resident)
    {
        lock (_gate)
            return _tenants[resident] is var tenant && (tenant.Spec.ReplicaOf is not null || _replicas[tenant.Expert].Count > 1);
    }

    /// <summary>Also sets <see cref="Resident.IsSurplus"/>.</summary>
    /// <returns>The worker's key. Null: any.</returns>
    public string? Choose(Resident resident, Tenant expert)
    {
        lock (_gate)
        {
            _tenants[resident] = expert;
            return IsReplicated(resident) ? ChooseAmongReplicas(resident, expert) : ChooseAlone(resident, expert);
        }
    }

    public void Record(Resident resident, Tenant expert)
    {
        lock (_gate)
            _tenants[resident] = expert;
    }

    public void Remove(Resident resident)
    {
        lock (_gate)
        {
            _pinned.Remove(resident);
            if (_tenants.Remove(resident, out var tenant) && _replicas[tenant.Expert] is var replicas && replicas.Remove(resident) && replicas.Count == 0)
                _replicas.Remove(tenant.Expert);
        }
    }

    private string? ChooseAlone(Resident resident, Tenant expert)
    {
        resident.IsSurplus = false;
        // Unloaded experts are spread as if all were loaded, so that an ensemble can use several machines.
        var others = _tenants.Where(other => other.Key != resident && !other.Key.IsSurplus && (other.Key.IsIn || !resident.IsIn)).Select(other => other.Value);
        // One of unknown size goes where most would fit. Downloads stay where they are made, so they are spread by number: sizes would change the choice midway.
        if (expert.Card is null)
            others = others.Where(other => ModelName.IsOfHub(expert.Spec.ModelPath) && ModelName.IsOfHub(other.Spec.ModelPath)).Select(other => other with { Card = null });
        var worker = WorkerChoice.Choose(expert, Workers.All, others)?.Key;
        if (worker is not null && worker != expert.Worker)
            _tenants[resident] = expert with { Worker = worker, IsLoaded = false };
        // The last replica is not reloaded only because Dapr would place it elsewhere, unless another router has loaded it there.
        if (_pinned.Contains(resident) && (!expert.IsLoaded || Workers.All.Any(other => other.Key != expert.Worker && other.Experts.Any(e => e.Id == expert.Spec.Id))))
            _pinned.Remove(resident);
        return worker ?? (_pinned.Contains(resident) ? expert.Worker : null);
    }

    /// <summary>Dapr could put two on one worker, so each is pinned. One without a worker of its own has its header read where another replica is.</summary>
    private string? ChooseAmongReplicas(Resident resident, Tenant expert)
    {
        var (replicas, workers) = (_replicas[expert.Expert], Workers.All);
        // All replicas must see the same neighbours, or two could choose one worker.
        var others = _tenants.Where(other => other.Key.IsIn && other.Value.Expert != expert.Expert).Select(other => other.Value);
        var chosen = ReplicaChoice.Choose(replicas.ConvertAll(r => _tenants[r]), workers, others);
        var (own, any) = (chosen[replicas.IndexOf(resident)], Array.Find(chosen, worker => worker is not null));
        resident.IsSurplus = own is null && (any is not null || expert.Spec.ReplicaOf is not null);
        _pinned.Add(resident);
        return own?.Key ?? (expert.IsLoaded && workers.Any(worker => worker.Key == expert.Worker && worker.Hardware is not null) ? expert.Worker
            : (any ?? WorkerChoice.Choose(expert, workers, []))?.Key);
    }
}
