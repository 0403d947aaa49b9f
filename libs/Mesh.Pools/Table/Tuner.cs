using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Table;

/// <summary>Gives rows what people have voted for their experts. Only the table's loop uses it.</summary>
internal sealed class Tuner(Rows rows, Residency residency, OrderRunner orders)
{
    public ModelTuning? TuningOf(Replica row, ReplicaGroups groups) =>
        rows.Wanted.Tunings.Count == 0 || row.IsUntrusted || row.IsHost || row.IsOnServer || groups.IsUndecided(row.Id.Name) ? null
        : rows.Wanted.Tunings.GetValueOrDefault(groups.ExpertOf(row.Id.Name));

    public Replica Tune(Replica row, ModelTuning? tuning)
    {
        residency.SetVotedKeepAlive(row.Id, tuning?.KeepAlive);
        orders.Post(new News(row.Id));
        return row with { Spec = row.Spec with { Tuning = tuning }, History = row.History with { IsChoiceCurrent = false } };
    }

    /// <summary>See <see cref="Replica.IsRelieved"/>. Between workers, <see cref="HostChoice"/> moves a replica instead.</summary>
    public HashSet<ExpertId> FindRelieved(ReplicaGroups groups) =>
    [
        .. from expert in rows.Wanted.Tunings.Keys
           let replicas = groups.ServingReplicasOf(expert).Select(name => rows.Find(new(name))).OfType<Replica>()
           let voted = replicas.Where(row => row.IsOnVotedMachine && CanAnswer(row)).ToList()
           where voted.Count > 0
           from row in replicas
           where !row.IsOnVotedMachine && (row.IsJoined || voted.TrueForAll(other => other.IsJoined))
           select row.Id.Name,
    ];

    public Replica Relieve(Replica row, bool isRelieved)
    {
        residency.Supersede(row.Id, isRelieved || row.WholeCopy == WholeCopy.Available);
        orders.Post(new News(row.Id));
        return row with { IsRelieved = isRelieved, Preload = isRelieved ? Preload.IfNeeded : row.Preload };
    }

    private bool CanAnswer(Replica row) => row.Obstacle != Obstacle.NoWorker && !rows.Wanted.Offline.Contains(row.Id.Name)
        && row.Status.State is ExpertState.Ready or ExpertState.Unloaded or ExpertState.Loading
        && row.State is not (ReplicaState.Away or ReplicaState.Downloading);
}
