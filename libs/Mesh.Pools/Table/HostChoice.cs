using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Placement;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Table;

/// <summary>
/// Gives a row the worker that <see cref="WorkerChoice"/> or <see cref="ReplicaSpread"/> names. Where any worker will do, the row names none. It leaves a joined
/// machine's replica, a fleet's and an audit's reference where they are.
/// </summary>
internal sealed class HostChoice(OrderRunner orders, Residency residency, Rows rows, TimeProvider time)
{
    public static bool IsMovable(Replica row) => row is { Source.Kind: SourceKind.File or SourceKind.Hub, IsReference: false, FleetWorker: null };

    /// <summary>For a row without a connection.</summary>
    public Replica Choose(Replica row)
    {
        if (!IsMovable(row))
            return row;
        if (Stays(row))
            return AbandonMove(row);
        var (tenant, history) = (TenantOf(row), row.History);
        // A request does not wait for a download while a worker has the file. The replica moves when it is loaded.
        if (row.Wanted == WantedState.Loaded && !IsReplicated(row) && history.WorkerWithFile is { } source && Find(row, source) is { Hardware: not null }
            && !tenant.RefusedBy.Contains(source))
            tenant = tenant with { RefusedBy = [.. tenant.RefusedBy, .. history.Downloading] };
        (row, var worker) = Best(row with { History = history with { IsChoiceCurrent = history.Card is not null } }, tenant);
        return Switch(row, worker);
    }

    /// <summary>Takes note of the report of a row without a connection. If that worker cannot load the model now, the row gets another one.</summary>
    public Replica OnReport(Replica row)
    {
        if (!IsMovable(row))
            return row;
        row = Note(row);
        if (WorkerOf(row) is not { } worker)
            return row;
        if (row.Report is { MissingBytes: > 0 })
            return Choose(row);
        if (row.Report is { State: ExpertState.Refused } || row is { Report.Download.Failure: not null, Host: not null })
            return Choose(row with { History = row.History.AfterRefusal(worker, time) });
        // Before a replica is loaded it must be known that no other is on this worker. Another router may have loaded a surplus one.
        var isOpen = row is { Report.IsDownloading: true, Host: not null } && row.History.Downloading.Contains(worker.Key);
        return isOpen || residency.Of(row.Id).IsSurplus || (row.Report!.State == ExpertState.Unloaded && IsReplicated(row)) ? Choose(row) : row;
    }

    public Replica OnConnected(Replica row) => WorkerOf(row) is { } worker ? row with { History = row.History.AfterSuccess(worker) } : row;

    /// <summary>After a check. A worker that is there but keeps failing counts as refusing.</summary>
    public Replica CountFailure(Replica row)
    {
        if (!IsMovable(row) || row.Host is null)
            return row;
        if (WorkerOf(row) is not { Hardware: not null } worker)
            return row with { History = row.History.WithoutFailures() };
        var history = row.History.AfterFailure(time);
        // A copy that cannot be reached does not count as loaded.
        return !history.IsFailing(time) ? row with { History = history } : row with
        {
            History = history.AfterRefusal(worker, time, isOfTwins: false),
            Report = new() { Id = row.Id.Name, State = ExpertState.Refused, Worker = worker.Name },
        };
    }

    public Replica Note(Replica row) => row with { History = row.History.AfterReport(row.Report!, WorkerOf(row), isPinned: row.Host is not null) };

    /// <summary>Also says whether the row is <see cref="Resident.IsSurplus"/>.</summary>
    /// <returns>The worker's key; null: any.</returns>
    public (Replica Row, string? Worker) Best(Replica row, Tenant? tenant = null)
    {
        (tenant, var split, var workers) = (tenant ?? TenantOf(row), row.History.Split, orders.HostOf(row).Workers);
        var voted = VotedWorkers(row, tenant);
        workers = voted ?? workers;
        var taken = rows.Own.Where(other => other.Expert == row.Expert && other.Id != row.Id && other.Wanted == WantedState.Loaded).Select(other => other.Host);
        if (split.WholeBytes > 0 && SplitChoice.Choose(tenant, split, workers, taken) is { } worker)
        {
            residency.Of(row.Id).IsSurplus = false;
            return (row, worker.Key);
        }
        // A model that some worker holds whole does not go back to one that would split it.
        tenant = tenant with { RefusedBy = [.. tenant.RefusedBy, .. split.Among(workers).Select(other => other.Key)] };
        return IsReplicated(row) || voted is not null ? BestAmongReplicas(row, tenant, workers) : BestAlone(row, tenant);
    }

    /// <summary>The worker for an audit's reference.</summary>
    /// <param name="avoided">Names of workers.</param>
    /// <returns>Null: no other worker is known.</returns>
    public Replica? PlaceReference(Replica row, ModelCard? card, IReadOnlyCollection<string> avoided)
    {
        var allowed = orders.HostOf(row).Workers.Where(worker => !avoided.Contains(worker.Name)).ToList();
        var loaded = rows.Own.Where(other => other.Wanted == WantedState.Loaded).Select(PlannedOf);
        return ReplicaSpread.Choose([new(row.Spec, card)], allowed, loaded)[0] is { } chosen ? row.On(chosen.Key) : avoided.Count == 0 ? row : null;
    }

    /// <summary>From now on, orders go to that worker; null: to any.</summary>
    public Replica Switch(Replica row, string? worker)
    {
        if (row.Move is { } move && move.Worker == worker)
            row = row.Inherit(move.Memory) with { Move = null };
        row = AbandonMove(row);
        if (worker == row.Host)
            return row;
        // The worker's other actor takes over what is there.
        if (WorkerOf(row) is not { } old || old.Key != worker)
            orders.Leave(row);
        return row.On(worker) with { Report = null, History = row.History.AfterSwitch() };
    }

    public Replica AbandonMove(Replica row)
    {
        if (row.Move is not { } move)
            return row;
        if (move.Report?.Worker is not { } there || there != row.Report?.Worker)
            orders.Leave(row.On(move.Worker), move.Memory);
        else
            move.Memory?.Dispose();
        return row with { Move = null };
    }

    /// <summary>Null: the row's worker is not in the list.</summary>
    public WorkerProfile? WorkerOf(Replica row) => Find(row, row.Host, row.Report);

    /// <summary>By its key, or else by the name in its report. A container that is created anew keeps its name, and the old one stays in the list for a while.</summary>
    public WorkerProfile? Find(Replica row, string? key, ExpertStatus? report = null) =>
        orders.HostOf(row).Workers.Where(worker => key is null ? worker.Name == report?.Worker : worker.Key == key).MaxBy(worker => worker.Started);

    private static bool IsReplicated(Replica row) => row.Spec is { ReplicaOf: not null } or { Replicas: > 1 };

    /// <summary>A replica that is being loaded or unloaded stays on a worker that is there. One that nobody wants is not downloaded a second time.</summary>
    private bool Stays(Replica row) => WorkerOf(row) is { Hardware: not null } && row.Report switch
    {
        { State: ExpertState.Refused } => false,
        _ when residency.Of(row.Id).IsSurplus => row.Wanted == WantedState.Unloading,
        { State: ExpertState.Loading, Model: not null } => row.Host is not null,
        { State: ExpertState.Unloaded } when row.Wanted != WantedState.Loaded && !IsReplicated(row) =>
            row.History.IsChoiceCurrent || row is { Source.Kind: SourceKind.Hub, Spec.Tuning: not { Machines: not null } },
        _ => row.Wanted == WantedState.Unloading,
    };

    /// <summary>Null: no vote names a worker that can run it now.</summary>
    private List<WorkerProfile>? VotedWorkers(Replica row, Tenant tenant) =>
        row.Spec.Tuning is { } tuning && orders.HostOf(row).Workers.Where(worker => tuning.Names(worker.Name)).ToList() is var named
        && named.Exists(worker => worker.Hardware is not null && !tenant.RefusedBy.Contains(worker.Key)) ? named : null;

    private Tenant TenantOf(Replica row) => new(row.Spec, row.History.Card, WorkerOf(row)?.Key)
    {
        IsLoaded = row.Report is { State: ExpertState.Ready } or { State: ExpertState.Loading, Model: not null }
            && (row.Wanted == WantedState.Loaded || (IsReplicated(row) && row.Wanted != WantedState.Unloading)),
        RefusedBy = row.History.RefusedBy(orders.HostOf(row).Workers, time),
    };

    /// <summary>A replica that moves counts where it goes.</summary>
    private Tenant PlannedOf(Replica row) => row.Move is { Worker: { } target } ? new(row.Spec, row.History.Card, target) : TenantOf(row);

    private (Replica, string?) BestAlone(Replica row, Tenant tenant)
    {
        var workers = orders.HostOf(row).Workers;
        residency.Of(row.Id).IsSurplus = false;
        // Unloaded experts are spread as if all were loaded, so that an ensemble can use several machines.
        var others = rows.Own.Where(IsMovable)
            .Where(other => other.Id != row.Id && !residency.Of(other.Id).IsSurplus && (other.Wanted == WantedState.Loaded || row.Wanted != WantedState.Loaded));
        // One of unknown size goes where most would fit. Downloads stay where they are made, so they are spread by number: sizes would change the choice midway.
        var neighbours = tenant.Card is not null ? others.Select(PlannedOf)
            : others.Where(other => (row.Source.Kind, other.Source.Kind) is (SourceKind.Hub, SourceKind.Hub)).Select(other => PlannedOf(other) with { Card = null });
        // The last replica is not reloaded only because Dapr would place it elsewhere, unless another router has loaded it there.
        var isKept = row.History.WasReplicated && tenant.IsLoaded && !workers.Any(other => other.Key != tenant.Worker && other.Experts.Any(e => e.Id == row.Id.Name));
        return (row with { History = row.History with { WasReplicated = isKept } }, WorkerChoice.Choose(tenant, workers, neighbours)?.Key ?? (isKept ? tenant.Worker : null));
    }

    /// <summary>Dapr could put two on one worker, so each names its own. One without a worker of its own has its header read where another replica is.</summary>
    private (Replica, string?) BestAmongReplicas(Replica row, Tenant tenant, IReadOnlyList<WorkerProfile> allowed)
    {
        var (replicas, workers) = (rows.Own.Where(other => other.Expert == row.Expert).ToList(), orders.HostOf(row).Workers);
        // All replicas must see the same neighbours, or two could choose one worker.
        var neighbours = rows.Own.Where(other => other.Wanted == WantedState.Loaded && other.Expert != row.Expert).Select(PlannedOf);
        var chosen = ReplicaSpread.Choose(replicas.ConvertAll(other => other.Id == row.Id ? tenant : TenantOf(other)), allowed, neighbours);
        var (own, any) = (chosen[replicas.FindIndex(other => other.Id == row.Id)], Array.Find(chosen, worker => worker is not null));
        residency.Of(row.Id).IsSurplus = own is null && (any is not null || row.Spec.ReplicaOf is not null);
        var stays = tenant.IsLoaded && workers.Any(worker => worker.Key == tenant.Worker && worker.Hardware is not null);
        return (row with { History = row.History with { WasReplicated = true } }, own?.Key ?? (stays ? tenant.Worker : (any ?? WorkerChoice.Choose(tenant, workers, []))?.Key));
    }
}
