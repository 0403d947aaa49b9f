using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Retries;
using Router.Api.Workers.Placement;

namespace Router.Api.Workers;

/// <summary>
/// Keeps one replica of an expert: has its header read, loads and unloads it as <see cref="Residency"/> says, and keeps a connection while it is ready. It starts over when the
/// connection is lost, wherever the actor comes up next.
/// </summary>
/// <param name="isCold">See <see cref="IExpertDirectory.IsCold"/>.</param>
internal sealed partial class ExpertSupervisor(ExpertSpec spec, ReplicaId replica, bool isOwn, bool isCold, Supervision with)
{
    /// <summary>A connection that lasted this long was a sound one: its loss is followed up at once.</summary>
    private static readonly TimeSpan Sound = TimeSpan.FromMilliseconds(250);

    /// <summary>Workers and sidecars start beside the router, and a load can outlast a call. For so long an expert that is awaited counts as loading without an answer.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);

    private readonly ILogger _logger = with.Logger;
    private readonly Resident _resident = with.Residency.Add(spec.Id, spec.KeepAlive, spec.ReplicaOf);
    private long _heard = with.Time.GetTimestamp();
    private readonly CancellationTokenSource _stop = new();
    private readonly ExpertStanding _standing = with.Standings?.StandingOf(replica, isOwn) ?? new() { IsOwn = isOwn };
    private int _failures;
    private bool _started;
    private volatile bool _wasReady, _isCold = isCold;
    private volatile ExpertStatus _status = new() { Id = spec.Id, State = ExpertState.Loading };
    private volatile ExpertPeer? _peer;
    private Task _running = Task.CompletedTask;
    private ExpertPlace? _place;

    public ExpertSpec Spec => spec;

    public ReplicaId Replica => replica;

    public bool IsJoined { get; } = MachineModel.MachineOf(spec.ModelPath) is not null;

    /// <summary>With the state that it is on its way to: clients need not know whether the worker has been told yet.</summary>
    public ExpertStatus Status => _status switch
    {
        { State: ExpertState.Ready or ExpertState.Loading or ExpertState.Draining } leaving when _resident.IsLeaving =>
            leaving with { State = ExpertState.Unloaded, Reason = null, Progress = 0, UsedBytes = 0, Speed = null },
        { State: ExpertState.Unloaded } coming when _resident.IsIn => coming with { State = ExpertState.Loading, Progress = 0 },
        { State: ExpertState.Unloaded } waiting when _resident.Obstacle is { } reason =>
            _resident.IsSurplus ? waiting with { Reason = reason, Worker = null, Memory = null } : waiting with { Reason = reason },
        var status => status,
    };

    /// <summary>The last one that it had, also while its machine is away.</summary>
    public ModelCard? Card { get; private set; }

    /// <summary>Those of its card; the same object until they change.</summary>
    public ExampleQuestions? Examples { get; private set; }

    /// <summary>False for a machine of an earlier release, which sends none.</summary>
    public bool HasTokenizer => Card is not null && (!IsJoined || Card.TokenizerFile is not null);

    /// <summary>It will soon be ready. A download, or a machine that is away, may take any time and does not count.</summary>
    public bool IsLoading => !_resident.IsLeaving && _status switch
    {
        { State: ExpertState.Unloaded } => _resident.IsIn,
        { State: ExpertState.Loading, Reason: null } status => !IsJoined || status.Model is not null,
        { State: ExpertState.Unreachable or ExpertState.Unknown } => !IsJoined && (!_wasReady || (_isCold && _resident.IsIn)) && with.Time.GetElapsedTime(_heard) < Grace,
        _ => false,
    };

    /// <inheritdoc cref="IExpertDirectory.IsCold"/>
    public bool IsCold => _isCold && !IsJoined;

    /// <summary>Set while it is ready and connected.</summary>
    public ExpertPeer? Peer => _peer;

    /// <summary>Begins, once.</summary>
    public void Start()
    {
        if (!Interlocked.Exchange(ref _started, true))
            _running = Task.Run(() => RunAsync(_stop.Token));
    }

    /// <param name="retires">The worker forgets the expert too. Its memory counts until then.</param>
    public async Task StopAsync(bool retires = false, CancellationToken cancellationToken = default)
    {
        using var resident = _resident;
        await _stop.CancelAsync();
        await _running;
        if (retires && _started)
            await with.Actors.RetireAsync(replica, cancellationToken);
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        using var place = _place = IsJoined ? null : with.Placer?.Add(spec, replica, _resident);
        using var route = _route = MachineModel.MachineOf(spec.ModelPath) is { } machine ? with.Gateways?.Add(machine, replica) : null;
        // An actor that knows nothing has lost its state: it is told again.
        for (var last = ExpertState.Unknown; !cancellationToken.IsCancellationRequested;)
            try
            {
                if (place is not null && !with.Transport.IsSuspended && await place.ChooseAsync(cancellationToken))
                    last = ExpertState.Unknown;
                if (route is not null && await ReachAsync(route, cancellationToken))
                    last = ExpertState.Unknown;
                var status = await AskAsync(last, cancellationToken) with { Id = spec.Id };
                var isElsewhere = place is not null && await place.TryElsewhereAsync(status, cancellationToken);
                (var before, last, _heard) = (last, isElsewhere ? ExpertState.Unknown : status.State, with.Time.GetTimestamp());
                if (isElsewhere)
                    continue;
                Publish(status, status.State == ExpertState.Ready ? status with { State = ExpertState.Loading, Progress = 1 } : status);
                await AdvanceAsync(status, before, cancellationToken);
            }
            catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
            {
                if (fault is not ExpertUnreachableException)
                    LogFailed(spec.Id, fault);
                Lost((fault as ExpertUnreachableException)?.Reason ?? fault.Message);
                await BackOffAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception)
            {
                return;
            }
    }

    private Task<ExpertStatus> AskAsync(ExpertState last, CancellationToken cancellationToken)
    {
        _isCold |= _resident.IsLeaving;
        // It may have rested for long, and its worker may be gone.
        if (_status.State == ExpertState.Unloaded)
            _heard = with.Time.GetTimestamp();
        // A model that has run before may have been refused for a passing reason, such as a disk that was away.
        return last == ExpertState.Unknown || (last == ExpertState.Refused && _wasReady) ? with.Actors.InspectAsync(replica, spec, cancellationToken)
            : _resident.IsLeaving ? with.Actors.UnloadAsync(replica, cancellationToken)
            : last == ExpertState.Unloaded && !with.Transport.IsSuspended && _resident.TryBeginLoad() ? with.Actors.ConfigureAsync(replica, spec, cancellationToken)
            : with.Actors.DescribeAsync(replica, cancellationToken);
    }

    private Task AdvanceAsync(ExpertStatus status, ExpertState before, CancellationToken cancellationToken)
    {
        var changed = _resident.Changed;
        switch (status.State)
        {
            case ExpertState.Ready or ExpertState.Draining when _resident.IsLeaving:
            case ExpertState.Loading:
                return _route is null ? Task.Delay(Supervision.LoadingPause, with.Time, cancellationToken) : WaitForMachineAsync(changed, cancellationToken);
            case ExpertState.Ready:
                return ServeAsync(status, cancellationToken);
            case ExpertState.Unloaded when !_resident.IsIn:
                (_isCold, _failures) = (true, 0);
                return RestAsync(changed, cancellationToken);
            // No model is loaded while the mesh is halted.
            case ExpertState.Unloaded when with.Transport.IsSuspended:
                return BackOffAsync(cancellationToken);
            case ExpertState.Unloaded when before != ExpertState.Unloaded:
                return Task.CompletedTask;
            case ExpertState.Refused:
                if (before != ExpertState.Refused)
                    LogRefused(spec.Id, status.Reason);
                // Another worker may take it one day; nothing is gained by asking often.
                return WaitAsync(with.Options.MaxRetryDelay * 5, _resident.Changed, cancellationToken);
            default:
                return BackOffAsync(cancellationToken);
        }
    }

    /// <summary>Until it is wanted. Now and then it is asked all the same, because its worker or its machine may be gone.</summary>
    private Task RestAsync(Task changed, CancellationToken cancellationToken) =>
        WaitAsync(with.Options.WatchInterval + with.Pace.Rest(with.Options.WatchInterval, hasStream: true), changed, cancellationToken);

    /// <summary>Ends early when the workers change, or its machine does.</summary>
    private async Task WaitAsync(TimeSpan most, Task changed, CancellationToken cancellationToken)
    {
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await Task.WhenAny(changed, _place?.NextChange() ?? _route?.Changed ?? changed, Task.Delay(most, with.Time, wait.Token));
        await wait.CancelAsync();
    }

    private async Task ServeAsync(ExpertStatus status, CancellationToken cancellationToken)
    {
        if (status.Model is null)
            throw new ExpertUnreachableException(spec.Id, "It reported ready without a model.");
        if (await with.RejectsAsync(status, cancellationToken) is { } reason)
        {
            await RejectAsync(status with { State = ExpertState.Refused, Reason = reason, StreamUrl = null }, cancellationToken);
            return;
        }
        var connection = await with.Transport.ConnectAsync(status with { Id = replica.Name }, cancellationToken);
        var (connected, finishing, end) = (with.Time.GetTimestamp(), Task.CompletedTask, default(WatchEnd));
        try
        {
            while ((end = await WatchAsync(connection, status, cancellationToken)).Moved is { } next)
            {
                LogMoved(spec.Id, status.Worker, next.Worker);
                (var old, connection, status) = (connection, await with.Transport.ConnectAsync(next, cancellationToken), next with { Id = spec.Id });
                await OfferAsync(connection, status, cancellationToken);
                finishing = Task.WhenAll(finishing, FinishAsync(old));
            }
            if (end.Lost is { } lost)
                Lost(lost);
        }
        finally
        {
            _peer = null;
            with.Changed();
            // The worker signs what it answered before the stream ends.
            await (_resident.IsLeaving ? FinishAsync(connection) : Task.CompletedTask);
            await connection.DisposeAsync();
            await finishing;
        }
        if (with.Time.GetElapsedTime(connected) > Sound)
            _failures = 0;
        if (end.Lost is not null)
            await BackOffAsync(cancellationToken);
    }

    private async Task<WatchEnd> WatchAsync(IExpertConnection connection, ExpertStatus status, CancellationToken cancellationToken)
    {
        if (_peer?.Channel != connection)
            await OfferAsync(connection, status, cancellationToken);
        using var watch = new ConnectionWatch(spec, replica, _resident, _place, _route, connection, status, now => _resident.Report(_status = now with { Id = spec.Id }), with);
        return await watch.RunAsync(cancellationToken);
    }

    private async Task OfferAsync(IExpertConnection connection, ExpertStatus status, CancellationToken cancellationToken)
    {
        // With the speed of now: what it was at load says little of how long to wait.
        var card = status.Speed is { } speed ? status.Model! with { TokensPerSecond = speed.TokensPerSecond, PromptTokensPerSecond = speed.PromptTokensPerSecond } : status.Model!;
        if (IsJoined)
            with.Standings?.OnDeclared(replica, card.Digest);
        _peer = new(card, connection) { Id = spec.Id, Standing = _standing, Load = connection.Load ?? new(), Host = MachineModel.MachineOf(spec.ModelPath) ?? status.Worker };
        // A request that sees it ready must find it in its pool.
        await with.ChangedAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Publish(status, status);
        (_wasReady, _isCold) = (true, false);
        _place?.Connected();
        LogReady(spec.Id, status.Worker);
    }

    private async Task FinishAsync(IExpertConnection connection)
    {
        using var deadline = new CancellationTokenSource(with.Options.CallTimeout, with.Time);
        await connection.FinishAsync(deadline.Token);
    }

    private async Task RejectAsync(ExpertStatus refused, CancellationToken cancellationToken)
    {
        LogRefused(spec.Id, refused.Reason);
        Publish(refused, refused);
        try
        {
            await with.Actors.RejectAsync(replica, refused.Reason!, cancellationToken);
        }
        catch (ExpertUnreachableException)
        {
            // It keeps its memory until its worker ends; it is not asked anything.
        }
        // A file stays what it is; a machine may come back with another one.
        await PauseAsync(IsJoined ? with.Options.MaxRetryDelay * 5 : Timeout.InfiniteTimeSpan, cancellationToken);
    }

    private Task BackOffAsync(CancellationToken cancellationToken) => PauseAsync(Backoff.Pause(_failures++, with.Options.MaxRetryDelay), cancellationToken);

    private void Lost(string reason)
    {
        _peer = null;
        _place?.Doubt();
        _route?.Doubt();
        // While everything is still coming up, or the mesh is halted, nothing is lost; /mesh/experts has the reason. Machines come and go as they like.
        if (!_wasReady || IsJoined || with.Transport.IsSuspended)
            LogWaiting(spec.Id, reason);
        else if (_status.State != ExpertState.Unreachable)
            LogLost(spec.Id, reason);
        var lost = _status with { State = ExpertState.Unreachable, Reason = reason, StreamUrl = null };
        Publish(lost, lost);
    }

    /// <param name="told">What the worker says.</param>
    /// <param name="shown">What the router makes of it.</param>
    private void Publish(ExpertStatus told, ExpertStatus shown)
    {
        // A machine that is away still has its hardware.
        if (shown.Computer is null && IsJoined && _status.Computer is { } computer)
            shown = shown with { Computer = computer };
        // No request may find it out of the accounts and still ready, or with a first card and in no account.
        if (shown.State != ExpertState.Ready && _status.Model is not null)
            _status = shown;
        _resident.Report(told);
        Card = told.Model ?? Card;
        Examples = Equals(Examples, Card?.Examples) ? Examples : Card?.Examples;
        with.Changed();
        _status = shown;
        with.Changed();
    }
}
