using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Router.Api.Workers.Gateways;
using Router.Api.Workers.Placement;

namespace Router.Api.Workers;

/// <summary>What ended the watch of a connection. With neither, the expert is to be unloaded.</summary>
/// <param name="Moved">The actor's new place, which is ready.</param>
/// <param name="Lost">Why the connection is given up.</param>
internal readonly record struct WatchEnd(ExpertStatus? Moved = null, string? Lost = null);

/// <summary>Watches one connection to a ready expert. When the actor moves while the connection works, that is used until the new place is ready.</summary>
/// <param name="connected">What the expert said when the connection was opened.</param>
/// <param name="onStatus">Gets what it says while it stays where it is.</param>
internal sealed partial class ConnectionWatch(
    ExpertSpec spec, ReplicaId replica, Resident resident, ExpertPlace? place, MachineRoute? route, IExpertConnection connection, ExpertStatus connected,
    Action<ExpertStatus> onStatus, Supervision with) : IDisposable
{
    private long? _movingSince;
    private IDisposable? _secondCopy;
    private int _sessions = connected.ActiveSessions;

    public async Task<WatchEnd> RunAsync(CancellationToken cancellationToken)
    {
        for (var pause = with.Options.WatchInterval; ;)
        {
            await WaitAsync(pause, cancellationToken);
            if (resident.IsLeaving)
                return default;
            if (connection.Closed.IsCompletedSuccessfully)
                return new(Lost: await connection.Closed);
            if (route?.Check(connection is { OutlivesSidecar: true, Load: { Sessions: > 0 } or { Outstanding: > 0 } }) is { } gone)
                return new(Lost: gone);
            pause = with.Options.WatchInterval;
            try
            {
                var now = await AskAsync(cancellationToken);
                if (Judge(now) is { } end)
                    return end;
                if (now.State == ExpertState.Loading || place is { IsLoadingElsewhere: true })
                    pause = Supervision.LoadingPause;
            }
            catch (ExpertUnreachableException unreachable)
            {
                // A stream that works is better evidence than a sidecar that does not.
                if (!connection.OutlivesSidecar)
                    return new(Lost: unreachable.Reason);
                LogUnwatched(with.Logger, spec.Id, unreachable.Reason);
            }
        }
    }

    public void Dispose() => ReleaseSecondCopy();

    private void ReleaseSecondCopy() => Interlocked.Exchange(ref _secondCopy, null)?.Dispose();

    private async Task WaitAsync(TimeSpan pause, CancellationToken cancellationToken)
    {
        var changed = resident.Changed;
        if (resident.IsLeaving)
            return;
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var workers = place?.NextChange() ?? route?.Changed ?? changed;
        var isIdle = _movingSince is null && place is not { IsMoving: true } && _sessions == 0;
        if (isIdle && with.Pace.Rest(with.Options.WatchInterval, connection.OutlivesSidecar) is { Ticks: > 0 } rest)
            await Task.WhenAny(connection.Closed, changed, workers, connection.Used, Task.Delay(rest, with.Time, wait.Token));
        await Task.WhenAny(connection.Closed, changed, workers, Task.Delay(pause, with.Time, wait.Token));
        await wait.CancelAsync();
        cancellationToken.ThrowIfCancellationRequested();
    }

    private async Task<ExpertStatus> AskAsync(CancellationToken cancellationToken)
    {
        var now = await with.Actors.DescribeAsync(replica, cancellationToken);
        if (now.State == ExpertState.Unknown)
            now = await with.Actors.InspectAsync(replica, spec, cancellationToken);
        if (place is not null && now.State == ExpertState.Ready && now.StreamUrl == connected.StreamUrl && !with.Transport.IsSuspended)
            return await place.ImproveAsync(now, cancellationToken);
        if (now is not { State: ExpertState.Unloaded, Model: { } card, Memory: { } memory } || now.StreamUrl == connected.StreamUrl)
            return now;
        // For a moment the model is in memory twice. Without a stream the old worker has dropped it already.
        return !connection.OutlivesSidecar || (_secondCopy ??= with.Residency.TryReserve(memory, card.MemoryBytes, gpuBytes: card.GpuBytes, replaced: resident)) is not null
            ? await with.Actors.ConfigureAsync(replica, spec, cancellationToken)
            : now;
    }

    /// <returns>Null: the connection is kept.</returns>
    private WatchEnd? Judge(ExpertStatus now)
    {
        var isHere = now.StreamUrl == connected.StreamUrl;
        _movingSince = isHere ? null : _movingSince ?? with.Time.GetTimestamp();
        if (isHere || now.State == ExpertState.Refused)
            ReleaseSecondCopy();
        if (isHere && now.State == ExpertState.Ready && now.Model == connected.Model)
        {
            _sessions = now.ActiveSessions;
            onStatus(now);
            return null;
        }
        // A worker that stops answers the sessions that it has, and then closes the stream itself.
        if (isHere && now.State == ExpertState.Draining && connection.OutlivesSidecar)
        {
            onStatus(now);
            return null;
        }
        if (isHere)
            return new(Lost: now.Reason ?? $"Its actor reports the state {now.State}.");
        if (!IsKeptDuringMove(now.State) || now.Model is { } card && card.TokenizerFingerprint != connected.Model!.TokenizerFingerprint)
            return new(Lost: $"It is on {now.Worker} now.");
        return now.State == ExpertState.Ready ? new(now) : null;
    }

    /// <summary>
    /// A stream goes on at the old worker; without memory for two copies, only until its answers have ended. Actor calls go to the new worker at once, and it answers no step
    /// while it loads. A download can take long, so that wait has a limit.
    /// </summary>
    private bool IsKeptDuringMove(ExpertState there) => connection.OutlivesSidecar
        ? there != ExpertState.Unloaded || resident.IsHeld
        : there == ExpertState.Ready || (there is ExpertState.Loading or ExpertState.Unloaded && with.Time.GetElapsedTime(_movingSince!.Value) < with.Options.MoveGrace);

    [LoggerMessage(LogLevel.Debug, "The actor of {Expert} is not responding, but its stream is: {Reason}")]
    private static partial void LogUnwatched(ILogger logger, ExpertId expert, string reason);
}
