using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;
using Mesh.Pools.Table;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Audits;

/// <summary>Has the table load a worker's model once more, as a row that is in no mixture, and keeps it for the next audit. For one audit at a time.</summary>
public sealed class ReferenceCopy(ReplicaTable table, Residency residency, IOptions<FieldprintOptions> options, TimeProvider time)
{
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromMinutes(4);

    private (ExpertSpec Spec, EqualModel Model)? _open;
    private ReplicaId? _row;
    private long _used;

    /// <summary>A request waits for the copy's memory, so the table unloads it.</summary>
    public CancellationToken Needed => _open?.Model.Needed ?? default;

    public TimeSpan Keep => options.Value.ReferenceKeepAlive;

    /// <summary>No audit has asked for the copy for as long as it is kept.</summary>
    public bool IsIdle => time.GetElapsedTime(_used) > Keep;

    public static NoEqualModelException GivenUp() => new("no-memory", "The reference model was unloaded, because a request needed its memory.");

    /// <summary>The copy of this model, if it is open and may read what <paramref name="audited"/> answered.</summary>
    public EqualModel? Find(ExpertSpec spec, Hosted audited)
    {
        if (_open is not { } open || open.Spec != spec || !ModelTuning.LoadAlike(open.Spec.Tuning, spec.Tuning)
            || open.Model.Replica.IsBeside(audited) || table.Now.Find(_row!.Value)?.Connection != open.Model.Channel)
            return null;
        _used = time.GetTimestamp();
        return open.Model;
    }

    /// <summary>Loads a copy in the place of the one that is open, on a worker that hosts none of <paramref name="others"/>.</summary>
    /// <returns>Null: there is no such worker.</returns>
    /// <exception cref="NoEqualModelException">The worker has no room, or failed to load the model.</exception>
    /// <exception cref="ExpertUnreachableException">The worker did not answer.</exception>
    public async Task<EqualModel?> OpenAsync(ExpertSpec spec, Hosted[] others, CancellationToken cancellationToken)
    {
        if (await table.AddReferenceAsync(spec, [.. others.Where(other => !other.IsJoined).Select(other => other.Host).OfType<string>()]) is not { } id)
            return null;
        await CloseAsync();
        _row = id;
        try
        {
            var row = await LoadAsync(id, spec, cancellationToken);
            // It has no timer and no wait handle, so there is nothing to dispose.
            var needed = new CancellationTokenSource();
            _ = CancelWhenEvictedAsync(row, needed);
            _open = (spec, new(new(id.Name, IsJoined: false, row.Status.Worker, row.Card), row.Connection!, Needed: needed.Token));
            _used = time.GetTimestamp();
            return _open.Value.Model;
        }
        catch
        {
            await CloseAsync();
            throw;
        }
    }

    /// <summary>Unloads the copy, if there is one.</summary>
    public Task CloseAsync()
    {
        (var row, _row, _open) = (_row, null, null);
        return row is { } id ? table.RemoveReferenceAsync(id) : Task.CompletedTask;
    }

    /// <summary>An audit takes only memory that is free.</summary>
    private async Task<Replica> LoadAsync(ReplicaId id, ExpertSpec spec, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(LoadTimeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        for (var (now, isAsked) = (table.Now, false); ; now = table.Now)
        {
            cancellationToken.ThrowIfCancellationRequested();
            switch (now.Find(id))
            {
                case { State: ReplicaState.Ready, Wanted: WantedState.Loaded } row:
                    return row;
                case { State: ReplicaState.Away } row:
                    throw new ExpertUnreachableException(id.Name, row.Status.Reason!);
                case { Obstacle: Obstacle.NoMemory, Status: { Model: { } card, Memory: { } machine } }:
                    throw new NoEqualModelException(
                        "no-memory", $"The reference model needs {card.MemoryBytes >> 20} MiB, which are not free in the memory budget of {machine.BudgetBytes >> 20} MiB.");
                case { Status: var status } row
                    when row is { State: ReplicaState.Refused } or { Report: { State: ExpertState.Unloaded, Reason: not null } } || deadline.IsCancellationRequested:
                    throw new NoEqualModelException(
                        "not-loaded", $"The worker '{status.Worker}' failed to load the model of '{spec.Id}': {status.Reason ?? status.State.ToString()}");
                case { State: ReplicaState.Inspected, Wanted: WantedState.Unloaded } when !isAsked:
                    isAsked = true;
                    residency.Preload(id.Name, evicts: false);
                    await table.Settled;
                    continue;
                case null or { Wanted: WantedState.Unloading } or { State: ReplicaState.Inspected, Wanted: WantedState.Unloaded }:
                    throw GivenUp();
            }
            await now.Replaced.WaitAsync(stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task CancelWhenEvictedAsync(Replica loaded, CancellationTokenSource needed)
    {
        for (var now = table.Now; now.Find(loaded.Id) is { Wanted: WantedState.Loaded }; now = table.Now)
            await now.Replaced;
        await needed.CancelAsync();
    }
}
