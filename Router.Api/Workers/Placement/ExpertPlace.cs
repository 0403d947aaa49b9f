using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Pools.Memory;
using Mesh.Pools.Placement;
using Mesh.Pools.Retries;

namespace Router.Api.Workers.Placement;

/// <summary>
/// Keeps one expert on the worker that <see cref="WorkerChoice"/> names, by calling the actor of that worker's own type. Where any worker will do, it calls the shared
/// type, which Dapr places. For the expert's supervisor alone.
/// </summary>
internal sealed class ExpertPlace(ExpertSpec spec, ReplicaId replica, Resident resident, Placer placer, IWorkerActors actors, Residency residency, TimeProvider time) : IDisposable
{
    /// <summary>A worker that is there counts as refusing after so many failures in a row, over at least <see cref="MinFailing"/>: one that starts has no lease yet.</summary>
    private const int MaxFailures = 3;

    private static readonly TimeSpan MinFailing = TimeSpan.FromSeconds(5), MaxMovePause = TimeSpan.FromMinutes(2);

    /// <summary>Workers of an earlier release keep no list, and the call for it only times out.</summary>
    private static readonly TimeSpan ListTimeout = TimeSpan.FromMilliseconds(500);

    private readonly LiveWorkers _workers = placer.Workers;
    private readonly Refusals _refusals = new(time);

    /// <summary>Workers that had to download the model while another had it.</summary>
    private readonly HashSet<string> _downloading = [];

    private Task _changed = placer.Workers.Changed;

    /// <summary>Completes when the last choice is out of date.</summary>
    private Task _choice = Task.CompletedTask;

    private ExpertStatus? _status;
    private ModelCard? _card;
    private string? _source;
    private Move? _move;
    private bool _isDoubted, _wasHeard;
    private (int Count, long Since) _failures;

    /// <summary>Of moves that were given up.</summary>
    private (int Count, long At, TimeSpan Pause) _setbacks;

    public bool IsMoving => _move is not null;

    public bool IsLoadingElsewhere => _move?.Status is { State: ExpertState.Loading, Reason: null };

    private string? Pin => actors.PinOf(replica);

    /// <summary>Null: it is not in the list.</summary>
    private WorkerProfile? Worker => Find(Pin, _status);

    private bool IsReplicated => placer.IsReplicated(resident);

    private Tenant Tenant => new(spec, _card, Worker?.Key)
    {
        IsLoaded = _status is { State: ExpertState.Ready } or { State: ExpertState.Loading, Model: not null } && (resident.IsIn || (IsReplicated && !resident.IsLeaving)),
        RefusedBy = _refusals.Among(_workers.All),
    };

    /// <summary>Completes when the workers have changed since the last call.</summary>
    public Task NextChange()
    {
        (var changed, _changed) = (_changed, _workers.Changed);
        return changed;
    }

    /// <summary>A call or the connection has failed, so the worker may be gone.</summary>
    public void Doubt() => _isDoubted = true;

    public void Connected()
    {
        _failures = default;
        if (Worker is { } worker)
            _refusals.Forget(worker);
    }

    /// <summary>For an expert that has no connection.</summary>
    /// <returns>True: it has another actor now, which must be given the specification.</returns>
    public async Task<bool> ChooseAsync(CancellationToken cancellationToken)
    {
        if (_isDoubted && Pin is { } doubted)
        {
            await _workers.CheckAsync(doubted, cancellationToken);
            CountFailure();
        }
        _isDoubted = false;
        if (Stays())
        {
            Abandon();
            return false;
        }
        _choice = _card is null ? Task.CompletedTask : _workers.Changed;
        var expert = Tenant;
        // A request does not wait for a download while a worker has the file. The expert moves when it is loaded.
        if (resident.IsIn && !IsReplicated && _source is { } source && Find(source, null) is { Hardware: not null } && !expert.RefusedBy.Contains(source))
            expert = expert with { RefusedBy = [.. expert.RefusedBy, .. _downloading] };
        return Switch(placer.Choose(resident, expert));
    }

    /// <summary>Takes note of what the actor says.</summary>
    /// <returns>True: this worker cannot load the expert now, and it has another actor, as after <see cref="ChooseAsync"/>.</returns>
    public async Task<bool> TryElsewhereAsync(ExpertStatus status, CancellationToken cancellationToken)
    {
        _status = status;
        // The router starts beside the workers. It should know them before it loads or refuses anything.
        if ((!_wasHeard && Worker is null) || (status.State == ExpertState.Refused && _refusals.Among(_workers.All).Length == 0))
            await _workers.RefreshAsync().WaitAsync(ListTimeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _wasHeard = true;
        Note(status);
        if (Worker is not { } worker)
            return false;
        // One that says it is ready has yet to be connected to.
        if (status.State != ExpertState.Ready)
            _failures = default;
        if (status.Download is { Done: > 0, Failure: null })
            _refusals.Forget(worker);
        if (status.State == ExpertState.Refused || (status.Download?.Failure is not null && Pin is not null))
            _refusals.Add(worker);
        else if (status is { State: ExpertState.Loading, Download: not null } && Pin is not null && _source != worker.Key)
            _downloading.Add(worker.Key);
        // Before a replica is loaded it must be known that no other is on this worker. Another router may have loaded a surplus one.
        else if (!(resident.IsSurplus || (status.State == ExpertState.Unloaded && IsReplicated)))
            return false;
        return await ChooseAsync(cancellationToken);
    }

    /// <summary>For an expert that is ready and connected: takes one step towards a better worker, if there is one. Calls go there only when it is ready there.</summary>
    /// <returns>What its actor says now, which is the new one after the last step.</returns>
    public async Task<ExpertStatus> ImproveAsync(ExpertStatus here, CancellationToken cancellationToken)
    {
        Note(here);
        if (_move is { IsRecalled: true })
            Postpone();
        if (_setbacks.Count > 0 && time.GetElapsedTime(_setbacks.At) < _setbacks.Pause)
            return here;
        // A worker that is busy loading may count as away. So may this one, but not for long: it has just answered.
        var best = _move is { MayBeBusy: true } busy && Find(busy.Worker, busy.Status) is { Hardware: null } ? busy.Worker
            : Worker is { Hardware: null } ? Pin
            : placer.Choose(resident, Tenant);
        if (_move?.Worker != best || best == Pin)
            Abandon();
        if (best == Pin)
            return here;
        var move = _move ??= new(best, time);
        try
        {
            if (await StepAsync(move, here, cancellationToken) is not { } there)
                return here;
            Switch(best);
            Note(there);
            return there;
        }
        catch (ExpertUnreachableException)
        {
            if (move.MayBeBusy)
                return here;
            Postpone();
            await (best is null ? Task.CompletedTask : _workers.CheckAsync(best, cancellationToken));
            return here;
        }
    }

    public void Dispose()
    {
        Abandon();
        placer.Remove(resident);
    }

    /// <summary>One that is being loaded or unloaded stays on a worker that is there. One that nobody wants is not downloaded a second time.</summary>
    private bool Stays() => Worker is { Hardware: not null } && _status switch
    {
        { State: ExpertState.Refused } => false,
        _ when resident.IsSurplus => resident.IsLeaving,
        { State: ExpertState.Loading, Model: not null } => Pin is not null,
        { State: ExpertState.Unloaded } when !resident.IsIn && !IsReplicated => !_choice.IsCompleted || ModelName.IsOfHub(spec.ModelPath),
        _ => resident.IsLeaving,
    };

    private void CountFailure()
    {
        _failures = Worker is not { Hardware: not null } ? default : (_failures.Count + 1, _failures.Count == 0 ? time.GetTimestamp() : _failures.Since);
        if (_failures.Count < MaxFailures || time.GetElapsedTime(_failures.Since) < MinFailing || Worker is not { } worker)
            return;
        _refusals.Add(worker, isOfTwins: false);
        // A copy that cannot be reached does not count as loaded.
        _status = new() { Id = spec.Id, State = ExpertState.Refused, Worker = worker.Name };
    }

    /// <returns>Null: it is not time to switch.</returns>
    private async Task<ExpertStatus?> StepAsync(Move move, ExpertStatus here, CancellationToken cancellationToken)
    {
        var there = move.Hear(await (move.Status is null or { State: ExpertState.Unknown }
            ? actors.GiveAsync(move.Worker, replica, ExpertActorContract.Inspect, spec, cancellationToken)
            : actors.DescribeAsync(move.Worker, replica, cancellationToken)));
        if (there is { State: ExpertState.Unloaded, Reason: null, Model: { } card, Memory: { } memory })
        {
            if (move.TryReserve(residency, resident, memory, card))
                there = move.Hear(await actors.GiveAsync(move.Worker, replica, ExpertActorContract.Configure, spec, cancellationToken));
            // Where any worker will do, nothing is gained by interrupting it.
            else if (move.Worker is null)
                Postpone();
            // A machine without memory for two copies gives up the old one first, between two requests.
            else if (memory.Machine == here.Memory?.Machine && !resident.IsHeld)
                return there;
        }
        if (there is { State: ExpertState.Refused or ExpertState.Draining } or { State: ExpertState.Unloaded, Reason: not null } or { Download.Failure: not null })
        {
            if (Find(move.Worker, there) is { } refuser)
                _refusals.Add(refuser);
            Abandon();
        }
        return there.State == ExpertState.Ready ? there : null;
    }

    private void Note(ExpertStatus status)
    {
        _status = status;
        // Each worker plans a size of its own. With the largest one, a choice is not undone by the card of the worker that was chosen.
        if (status.Model is { } card)
            _card = card.Parameters != _card?.Parameters ? card
                : card with { MemoryBytes = Math.Max(card.MemoryBytes, _card.MemoryBytes), GpuBytes = Math.Max(card.GpuBytes, _card.GpuBytes) };
        if (status.Model is not null && Worker is { } worker)
            _downloading.Remove(_source = worker.Key);
        placer.Record(resident, Tenant);
    }

    private bool Switch(string? worker)
    {
        var old = Pin;
        if (_move?.Worker == worker)
            EndMove();
        Abandon();
        if (worker == old)
            return false;
        actors.Pin(replica, worker);
        // The worker's other actor takes over what is there.
        if (Find(old, _status) is not { } before || before.Key != worker)
            _ = LeaveAsync(old);
        (_status, _failures, _setbacks) = (null, default, default);
        return true;
    }

    private void Postpone()
    {
        Abandon();
        _setbacks = (_setbacks.Count + 1, time.GetTimestamp(), Backoff.Pause(_setbacks.Count, MaxMovePause));
    }

    private void Abandon()
    {
        if (_move is { } move && (move.Status?.Worker is not { } there || there != _status?.Worker))
            _ = LeaveAsync(move.Worker);
        EndMove();
    }

    private void EndMove()
    {
        _move?.Dispose();
        _move = null;
    }

    /// <summary>Nobody waits for this: the worker may be gone.</summary>
    private async Task LeaveAsync(string? worker)
    {
        try
        {
            await actors.LeaveAsync(worker, replica, _workers.Stopping);
        }
        catch (Exception fault) when (fault is ExpertUnreachableException || _workers.Stopping.IsCancellationRequested)
        {
            // A worker also unloads an expert that nobody asks for.
        }
    }

    /// <summary>A container that is created anew keeps its name, and the old one stays in the list for a while.</summary>
    private WorkerProfile? Find(string? pin, ExpertStatus? status) =>
        _workers.All.Where(worker => pin is null ? worker.Name == status?.Worker : worker.Key == pin).MaxBy(worker => worker.Started);
}
