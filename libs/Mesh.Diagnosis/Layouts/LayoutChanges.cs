using Mesh.Contracts.Experts;
using Mesh.Governance.Operations;
using Mesh.Pools.Experts;
using Mesh.Pools.Placement;

namespace Mesh.Diagnosis.Layouts;

/// <summary>What a layout would be after an operation.</summary>
internal static class LayoutChanges
{
    /// <summary>The tokens that a GPU keeps room for, where a card does not tell.</summary>
    private const int UsualCache = 8192;

    public static MeshLayout After(this MeshLayout layout, Operation operation) => operation switch
    {
        TuneModels tune => tune.Models.Aggregate(layout, Tuned),
        SetReplicas set => Spread(layout, layout.Models[set.Expert.Value], set.Replicas),
        SetVoters set => layout with
        {
            Ensembles = new Dictionary<string, IReadOnlyList<string>>(layout.Ensembles)
            {
                [set.Ensemble ?? ModelLookup.Mixture] = [.. set.Experts.Select(id => id.Value)],
            },
        },
        _ => throw new ArgumentException($"{operation.GetType().Name} changes no layout.", nameof(operation)),
    };

    private static MeshLayout Tuned(MeshLayout layout, ModelTuning tuning)
    {
        var model = layout.Models[tuning.Expert.Value];
        var replicas = tuning.Machines?.Select(name => ReplicaOn(layout.Machines[name], model)) ?? model.Replicas;
        if (tuning.KeepAliveSeconds is { } seconds)
            replicas = replicas.Select(replica => replica with { KeepAlive = TimeSpan.FromSeconds(seconds) });
        if (tuning is { CacheType: not null } or { ContextLength: not null })
            replicas = replicas.Select(replica => Resized(replica, tuning));
        return With(layout, model, replicas);
    }

    private static MeshLayout Spread(MeshLayout layout, LayoutModel model, int count)
    {
        var placed = TenantsOf(model).ToList();
        var added = Enumerable.Repeat(new Tenant(model.Spec, model.Card), count - placed.Count);
        var chosen = ReplicaSpread.Choose(
            [.. placed, .. added], [.. layout.Machines.Values.Select(machine => machine.Worker).OfType<WorkerProfile>()],
            layout.Models.Values.Where(other => other.Spec.Id != model.Spec.Id).SelectMany(TenantsOf));
        return With(layout, model, chosen.OfType<WorkerProfile>().Select(worker => ReplicaOn(layout.Machines[worker.Name], model))
            .Concat(model.Replicas.Where(replica => layout.Machines[replica.Machine].Worker is null)));

        IEnumerable<Tenant> TenantsOf(LayoutModel one) => one.Replicas.Select(replica => layout.Machines[replica.Machine].Worker)
            .OfType<WorkerProfile>().Select(worker => new Tenant(one.Spec, one.Card, worker.Key) { IsLoaded = true });
    }

    private static MeshLayout With(MeshLayout layout, LayoutModel model, IEnumerable<LayoutReplica> replicas) => layout with
    {
        Models = new Dictionary<string, LayoutModel>(layout.Models) { [model.Spec.Id.Value] = model with { Replicas = [.. replicas] } },
    };

    private static LayoutReplica ReplicaOn(LayoutMachine machine, LayoutModel model)
    {
        if (model.Replicas.FirstOrDefault(replica => replica.Machine == machine.Name) is { } there)
            return there;
        var (first, card) = (model.Replicas[0], model.Card);
        var gpuBytes = machine.Memory.GpuBytes == 0 || model.Spec.GpuLayers == 0 ? 0 : Math.Max(card.GpuBytes, card.MemoryBytes);
        var status = first.Status with { Worker = machine.Name, Memory = machine.Memory, Model = card with { Offload = null, GpuBytes = gpuBytes } };
        return new(machine.Name, status, first.KeepAlive)
        {
            GpuCacheTokens = (machine.Memory.GpuBytes - card.MemoryBytes) / Math.Max(1, card.BytesPerToken),
        };
    }

    /// <summary>A GPU holds whole layers with their caches, so the share of layers follows the size of both.</summary>
    private static LayoutReplica Resized(LayoutReplica replica, ModelTuning tuning)
    {
        var card = replica.Card;
        var saving = tuning.CacheType == "q8_0" ? card.SmallCacheSaving : 0;
        var perToken = Math.Max(0, card.BytesPerToken - saving);
        var kept = card.Offload is { CacheTokens: > 0 and var told } ? told : Math.Min(UsualCache, card.ContextLength);
        var (wanted, weights) = (tuning.ContextLength ?? kept, card.MemoryBytes - card.ReservedTokens * card.BytesPerToken);
        var (before, after) = (weights + kept * card.BytesPerToken, weights + wanted * perToken);
        var room = replica.GpuShare < 1 ? replica.GpuShare * before : Math.Max(before, replica.Status.Memory!.GpuBytes);
        var resized = card with
        {
            ContextLength = tuning.ContextLength ?? card.ContextLength,
            BytesPerToken = perToken,
            MemoryBytes = card.MemoryBytes - card.ReservedTokens * saving,
            GpuBytes = card.GpuBytes == 0 ? 0 : Math.Max(weights, card.GpuBytes + after - before),
        };
        return replica with
        {
            Status = replica.Status with { Model = resized },
            GpuShare = Math.Min(1, room / Math.Max(1, after)),
            GpuCacheTokens = Math.Max(wanted, (long)(room - weights) / Math.Max(1, perToken)),
        };
    }
}
