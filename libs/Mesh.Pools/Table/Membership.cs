using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Table;

/// <summary>Adds rows to the table and takes them out. Only the table's loop uses it.</summary>
internal sealed class Membership(Rows rows, HostChoice hosts, Residency residency, IReplicaStandings? standings, ReplicaOptions options, TimeProvider time)
{
    /// <summary>Begins the name of an audit's reference.</summary>
    public const string ReferencePrefix = "audit.";

    /// <summary>Makes the rows the wanted ones, in that order. A row that is wanted as it is runs on; a new one has no order yet.</summary>
    /// <returns>The rows that have left.</returns>
    public List<Departure> Set(WantedReplicas wanted)
    {
        var specs = wanted.Specs.ToDictionary(spec => spec.Id);
        var departures = new Dictionary<ExpertId, Departure>();
        foreach (var row in rows.All)
        {
            var spec = specs.GetValueOrDefault(row.Id.Name);
            if (row.IsReference ? spec is null : IsSame(row, spec, wanted))
                continue;
            // A host that is given another specification replaces the model itself, and keeps one that is the same.
            var retires = spec is null || row.IsReference || wanted.Outdated.Contains(row.Expert) || spec.Source.Machine != row.Source.Machine
                || spec.Source.Kind == SourceKind.Server || row.Source.Kind == SourceKind.Server;
            departures[row.Id.Name] = Remove(row, retires);
        }
        var listed = wanted.Specs.Select(spec => departures.GetValueOrDefault(spec.Id) switch
        {
            null when rows.Find(new(spec.Id)) is { } known =>
                known with { Spec = known.Spec.Tuning is { } voted ? spec with { Tuning = voted } : spec },
            { Retires: false } replaced => Create(spec, wanted) with { Hosts = replaced.Row.Hosts, Inherited = replaced.Row.Inherited },
            _ => Create(spec, wanted),
        });
        rows.Replace(listed.OrderBy(row => row.IsJoined).Concat(rows.All.Where(row => row.IsReference && !departures.ContainsKey(row.Id.Name))), wanted);
        return [.. departures.Values];
    }

    /// <inheritdoc cref="ReplicaTable.AddReferenceAsync"/>
    public Replica? AddReference(ExpertSpec spec, IReadOnlyCollection<string> avoided)
    {
        // A machine that is called "audit" may have a model with the first name.
        var name = Enumerable.Range(1, rows.All.Count + 1).Select(number => NameOf(spec.Id, number)).First(name => rows.Find(new(name)) is null);
        var row = new Replica(spec with { Id = name, ReplicaOf = null, Replicas = 1, Stages = 1 }) { IsReference = true, HeardAt = time.GetTimestamp() };
        if (hosts.PlaceReference(row, rows.Find(new(spec.Id))?.History.Card, avoided) is not { } placed)
            return null;
        // As a further replica of no expert it takes only free memory, and is the first to make room.
        residency.Add(name, Timeout.InfiniteTimeSpan, replicaOf: default(ExpertId));
        rows.Replace(rows.All.Append(placed), rows.Wanted);
        return placed;
    }

    public Departure? RemoveReference(ReplicaId id)
    {
        if (rows.Find(id) is not { IsReference: true } row)
            return null;
        var departure = Remove(row, retires: true);
        rows.Replace(rows.All.Where(other => other.Id != id), rows.Wanted);
        return departure;
    }

    private static bool IsSame(Replica row, ExpertSpec? spec, WantedReplicas wanted) => spec is not null && spec == row.Spec && spec.KeepAlive == row.Spec.KeepAlive
        && (spec.ListedBy ?? row.Expert) != wanted.Restarted && !wanted.Outdated.Contains(row.Expert)
        && row.IsUntrusted == (row.IsJoined && wanted.Untrusted.Contains(spec.Id));

    private static ExpertId NameOf(ExpertId audited, int number)
    {
        var name = FormattableString.Invariant($"{ReferencePrefix}{number}.{audited}");
        return ExpertId.Parse(name.Length <= 64 ? name : name[..64].TrimEnd('.', '_', '-'));
    }

    private Replica Create(ExpertSpec spec, WantedReplicas wanted)
    {
        var row = new Replica(spec) { HeardAt = time.GetTimestamp() };
        var (isOwn, isAwaited) = (row.IsJoined ? !wanted.Untrusted.Contains(spec.Id) : options.OwnWorkers, wanted.Awaited.Contains(spec.Id));
        residency.Add(spec.Id, spec.KeepAlive, spec.ReplicaOf).IsOnTrial = wanted.OnTrial.Contains(row.Expert);
        if (spec.ReplicaOf is { } expert && wanted.FleetWorkers.Where(one => one.Tag == FleetWorker.TagIn(spec.Id)).ToList() is [var worker]
            && worker.ReplicaOf(expert) == spec.Id)
            return row.On(worker.Name) with { FleetWorker = worker, Standing = new() { IsOwn = true } };
        return row with { Standing = standings?.StandingOf(row.Id, isOwn) ?? new() { IsOwn = isOwn }, IsAwaited = isAwaited, IsCold = isAwaited };
    }

    private Departure Remove(Replica row, bool retires)
    {
        row = hosts.AbandonMove(row);
        return new(row.Inherit(residency.KeepMemoryOf(residency.Of(row.Id), removes: true)).Inherit(row.Handover?.Memory), retires);
    }
}

/// <summary>A row that has left the table. All of its memory is in <see cref="Replica.Inherited"/>, and counts until its host has freed it.</summary>
/// <param name="Retires">Its host must forget it. False: a new row takes over its host and its memory.</param>
internal sealed record Departure(Replica Row, bool Retires);
