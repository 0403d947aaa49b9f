using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Microsoft.Extensions.Options;

namespace Router.Api.Features.Audits;

/// <summary>Has a worker's model loaded once more, under a name that is in no mixture, and keeps it for the next audit. For one audit at a time.</summary>
internal sealed class ReferenceCopy(IExpertActors actors, IExpertTransport transport, Residency residency, IOptions<FieldprintOptions> options, TimeProvider time)
    : IAsyncDisposable
{
    private const string Prefix = "audit.";

    /// <summary>Dapr places an expert by its name: one of so many names lies on another worker, if there is any.</summary>
    private const int MostNames = 12;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2), Pause = TimeSpan.FromMilliseconds(100);
    private (ExpertSpec Spec, IExpertConnection Connection, EqualModel Model)? _open;
    private ReplicaId? _taken;
    private IDisposable? _memory;
    private long _used;

    public static bool IsName(ExpertId replica) => replica.Value.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The copy of this model, if it is open and may read what <paramref name="audited"/> answered.</summary>
    public EqualModel? Find(ExpertSpec spec, Hosted audited)
    {
        if (_open is not { } open || open.Spec != spec || open.Model.Replica.IsBeside(audited) || open.Connection.Closed.IsCompleted || Needed.IsCancellationRequested)
            return null;
        _used = time.GetTimestamp();
        return open.Model;
    }

    /// <summary>No audit has asked for it for as long as it is kept.</summary>
    public bool IsIdle => time.GetElapsedTime(_used) > Keep;

    /// <summary>A name for a copy on a worker that hosts none of <paramref name="others"/>. Null: there is no such worker.</summary>
    /// <exception cref="ExpertUnreachableException">A worker did not answer.</exception>
    public async Task<ReplicaId?> PlaceAsync(ExpertSpec spec, Hosted[] others, CancellationToken cancellationToken)
    {
        for (var number = 1; number <= MostNames; number++)
        {
            var id = NameOf(spec.Id, number);
            if ((await actors.DescribeAsync(id, cancellationToken)).Worker is { } worker && !others.Any(other => !other.IsJoined && other.Host == worker))
                return id;
        }
        return null;
    }

    /// <summary>Loads it in the place of the one that is open, on a worker that does not host <paramref name="audited"/>.</summary>
    /// <exception cref="NoEqualModelException">There is no such worker, or it has no room.</exception>
    /// <exception cref="ExpertUnreachableException">A worker did not answer.</exception>
    public async Task<EqualModel> OpenAsync(ExpertSpec spec, Hosted audited, CancellationToken cancellationToken) => await OpenAsync(
        spec,
        await PlaceAsync(spec, [audited], cancellationToken)
            ?? throw new NoEqualModelException("one-worker", $"The only worker is '{audited.Host}', and a worker cannot audit itself."),
        cancellationToken);

    /// <param name="place">From <see cref="PlaceAsync"/>.</param>
    public async Task<EqualModel> OpenAsync(ExpertSpec spec, ReplicaId place, CancellationToken cancellationToken)
    {
        await CloseAsync(cancellationToken);
        try
        {
            var status = await LoadAsync(spec, place, cancellationToken);
            var connection = await transport.ConnectAsync(status, cancellationToken);
            _open = (spec, connection, new(new(status.Id, IsJoined: false, status.Worker, status.Model), connection, Needed: Needed));
            _used = time.GetTimestamp();
            return _open.Value.Model;
        }
        catch
        {
            await CloseAsync(CancellationToken.None);
            throw;
        }
    }

    /// <summary>Unloads it, if one is there.</summary>
    public async Task CloseAsync(CancellationToken cancellationToken)
    {
        using var memory = _memory;
        var (open, taken) = (_open, _taken);
        (_open, _taken, _memory, Needed) = (null, null, null, default);
        if (open is { Connection: var connection })
            await connection.DisposeAsync();
        if (taken is { } id)
            await actors.RetireAsync(id, cancellationToken);
    }

    /// <summary>A request waits for the model's memory, so it must be closed at once.</summary>
    public CancellationToken Needed { get; private set; }

    public static NoEqualModelException GivenUp() => new("no-memory", "The reference model was unloaded, because a request needed its memory.");

    public TimeSpan Keep => options.Value.ReferenceKeepAlive;

    public async ValueTask DisposeAsync()
    {
        try
        {
            await CloseAsync(CancellationToken.None);
        }
        catch (ExpertUnreachableException)
        {
            // Its worker unloads it when nobody asks for it.
        }
    }

    private async Task<ExpertStatus> LoadAsync(ExpertSpec spec, ReplicaId id, CancellationToken cancellationToken)
    {
        _taken = id;
        var status = await SettleAsync(id, await actors.InspectAsync(id, spec, cancellationToken), cancellationToken);
        if (status is { State: ExpertState.Unloaded, Model: { } card })
        {
            Reserve(status, card);
            status = await SettleAsync(id, await actors.ConfigureAsync(id, spec, cancellationToken), cancellationToken);
        }
        // A machine that is called "audit" may have a model of this name.
        return status is { State: ExpertState.Ready, Model.IsJoined: false }
            ? status
            : throw new NoEqualModelException("not-loaded", $"The worker '{status.Worker}' failed to load the model of '{spec.Id}': {status.Reason ?? status.State.ToString()}");
    }

    /// <summary>An audit takes only memory that is free.</summary>
    private void Reserve(ExpertStatus status, ModelCard card)
    {
        if (status.Memory is not { } machine)
            return;
        // It has no timer and no wait handle, so there is nothing to dispose, and a late call does no harm.
        var needed = new CancellationTokenSource();
        _memory = residency.TryReserve(machine, card.MemoryBytes, needed.Cancel, card.GpuBytes) ?? throw new NoEqualModelException(
            "no-memory", $"The reference model needs {card.MemoryBytes >> 20} MiB, which are not free in the memory budget of {machine.BudgetBytes >> 20} MiB.");
        Needed = needed.Token;
    }

    /// <summary>Waits while the replica reads its header or loads.</summary>
    private async Task<ExpertStatus> SettleAsync(ReplicaId id, ExpertStatus status, CancellationToken cancellationToken)
    {
        for (var since = time.GetTimestamp(); status.State == ExpertState.Loading && time.GetElapsedTime(since) < Patience;)
        {
            if (Needed.IsCancellationRequested)
                throw GivenUp();
            await Task.Delay(Pause, time, cancellationToken);
            status = await actors.DescribeAsync(id, cancellationToken);
        }
        return status;
    }

    private static ReplicaId NameOf(ExpertId audited, int number)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{number}.{audited}");
        return new(ExpertId.Parse(name.Length <= 64 ? name : name[..64].TrimEnd('.', '_', '-')));
    }
}
