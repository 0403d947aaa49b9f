using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Retries;
using Router.Api.Settings;

namespace Router.Api.Workers;

/// <summary>
/// Keeps one replica of an expert: configures its actor, waits until it is ready, opens a connection, watches it, and starts over when it is lost, wherever the
/// actor comes up next. When the actor moves while its old stream works, that one is used until the new place is ready.
/// </summary>
internal sealed partial class ExpertSupervisor(
    ExpertSpec spec, ReplicaId replica, bool isOwn, IExpertActors actors, IExpertTransport transport,
    Func<ExpertId, ModelCard, CancellationToken, Task<string?>> rejects, Func<ModelCard, string> tokenizerOf,
    RegistryOptions options, IdlePace pace, TimeProvider time, ILogger<ExpertSupervisor> logger, Action changed)
{
    /// <summary>A connection that lasted this long was a sound one: its loss is followed up at once.</summary>
    private static readonly TimeSpan Sound = TimeSpan.FromMilliseconds(250);

    /// <summary>Between questions to an expert that loads; each is answered when it is loaded, or after a quarter of a second.</summary>
    private static readonly TimeSpan LoadingPause = TimeSpan.FromMilliseconds(20);

    /// <summary>Workers and sidecars start beside the router: for so long an expert that nobody hosts yet counts as loading.</summary>
    private static readonly TimeSpan StartGrace = TimeSpan.FromSeconds(20);

    private readonly long _made = time.GetTimestamp();
    private int _failures;
    private readonly CancellationTokenSource _stop = new();
    private readonly ExpertStanding _standing = new() { IsOwn = isOwn };
    private bool _wasReady, _started;
    private volatile ExpertStatus _status = new() { Id = spec.Id, State = ExpertState.Loading };
    private volatile ExpertPeer? _peer;
    private Task _running = Task.CompletedTask;

    public ExpertSpec Spec => spec;
    public ReplicaId Replica => replica;

    public ExpertStatus Status => _status;

    /// <inheritdoc cref="ExpertStatus.LoadingPath"/>
    public string? LoadingPath { get; private set; }

    public bool WasReady => Volatile.Read(ref _wasReady);

    /// <summary>It will soon be ready. A download, or a machine that is away, may take any time and does not count.</summary>
    public bool IsLoading => MachineModel.MachineOf(spec.ModelPath) is null && _status switch
    {
        { State: ExpertState.Loading, Reason: null } => true,
        { State: ExpertState.Unreachable or ExpertState.Unknown } => !WasReady && time.GetElapsedTime(_made) < StartGrace,
        _ => false,
    };

    /// <summary>Set while it is ready and connected.</summary>
    public ExpertPeer? Peer
    {
        get => _peer;
        private set => _peer = value;
    }

    /// <summary>Begins, once.</summary>
    public void Start()
    {
        if (Interlocked.Exchange(ref _started, true))
            return;
        _running = Task.Run(() => RunAsync(_stop.Token));
    }

    /// <returns>Whether it had begun.</returns>
    public async Task<bool> StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
        return _started;
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        var configured = false;
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                var status = configured ? await actors.DescribeAsync(replica, cancellationToken) : await actors.ConfigureAsync(replica, spec, cancellationToken);
                // An actor that knows nothing has lost its state: it is told again.
                configured = status.State != ExpertState.Unknown;
                Publish(status.State == ExpertState.Ready ? status with { State = ExpertState.Loading, Progress = 1 } : status);
                await AdvanceAsync(status, cancellationToken);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (ExpertUnreachableException unreachable)
            {
                Lost(unreachable.Reason);
                await PauseAsync(cancellationToken);
            }
            catch (Exception fault)
            {
                LogFailed(spec.Id, fault);
                Lost(fault.Message);
                await PauseAsync(cancellationToken);
            }
        }
    }

    private async Task AdvanceAsync(ExpertStatus status, CancellationToken cancellationToken)
    {
        switch (status.State)
        {
            case ExpertState.Ready:
                await ServeAsync(status, cancellationToken);
                break;
            case ExpertState.Refused:
                LogRefused(spec.Id, status.Reason);
                // Another worker may take it one day; nothing is gained by asking often.
                await Task.Delay(options.MaxRetryDelay * 5, time, cancellationToken);
                break;
            case ExpertState.Loading:
                await Task.Delay(LoadingPause, time, cancellationToken);
                break;
            default:
                await BackOffAsync(cancellationToken);
                break;
        }
    }

    private async Task ServeAsync(ExpertStatus status, CancellationToken cancellationToken)
    {
        var card = status.Model ?? throw new ExpertUnreachableException(spec.Id, "It reported ready without a model.");
        if (await rejects(spec.Id, card, cancellationToken) is { } reason)
        {
            if (_status.Reason != reason)
                LogRefused(spec.Id, reason);
            Publish(status with { State = ExpertState.Refused, Reason = reason, StreamUrl = null });
            await RejectQuietlyAsync(reason, cancellationToken);
            // A file stays what it is; a machine may come back with another one.
            await Task.Delay(MachineModel.MachineOf(spec.ModelPath) is null ? Timeout.InfiniteTimeSpan : options.MaxRetryDelay * 5, time, cancellationToken);
            return;
        }
        IExpertConnection? old = null;
        var finishing = Task.CompletedTask;
        var connection = await transport.ConnectAsync(status, cancellationToken);
        var connected = time.GetTimestamp();
        try
        {
            while (true)
            {
                Peer = new ExpertPeer(CardOf(status), connection) { Id = spec.Id, Tokenizer = tokenizerOf(status.Model!), Standing = _standing };
                Publish(status);
                if (old is not null)
                    finishing = Task.WhenAll(finishing, FinishAsync(old));
                _wasReady = true;
                LogReady(spec.Id, status.Worker);
                var (next, lost) = await WatchAsync(connection, status, cancellationToken);
                if (next is null)
                {
                    Lost(lost);
                    break;
                }
                LogMoved(spec.Id, status.Worker, next.Value.Status.Worker);
                old = connection;
                (status, connection) = next.Value;
            }
        }
        finally
        {
            Peer = null;
            changed();
            await connection.DisposeAsync();
            await finishing;
        }
        if (time.GetElapsedTime(connected) > Sound)
            _failures = 0;
        await PauseAsync(cancellationToken);
    }

    /// <summary>With the speed of now: what it was at load says little of how long to wait.</summary>
    private static ModelCard CardOf(ExpertStatus status) => status.Speed is { } speed
        ? status.Model! with { TokensPerSecond = speed.TokensPerSecond, PromptTokensPerSecond = speed.PromptTokensPerSecond }
        : status.Model!;

    private async Task FinishAsync(IExpertConnection connection)
    {
        using var deadline = new CancellationTokenSource(options.CallTimeout, time);
        await connection.FinishAsync(deadline.Token);
    }

    /// <summary>Returns the connection to the actor's new place, or why this one is given up.</summary>
    private async Task<((ExpertStatus Status, IExpertConnection Connection)? Next, string Reason)> WatchAsync(
        IExpertConnection connection, ExpertStatus connected, CancellationToken cancellationToken)
    {
        var pause = options.WatchInterval;
        long? movingSince = null;
        while (true)
        {
            using (var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken))
            {
                if (movingSince is null && _status.ActiveSessions == 0 && pace.Rest(options.WatchInterval, connection.OutlivesSidecar) is { Ticks: > 0 } rest)
                    await Task.WhenAny(connection.Closed, connection.Used, Task.Delay(rest, time, wait.Token));
                await Task.WhenAny(connection.Closed, Task.Delay(pause, time, wait.Token));
                await wait.CancelAsync();
            }
            cancellationToken.ThrowIfCancellationRequested();
            if (connection.Closed.IsCompletedSuccessfully)
                return (null, await connection.Closed);
            pause = options.WatchInterval;
            try
            {
                var now = await actors.DescribeAsync(replica, cancellationToken);
                if (now.State == ExpertState.Unknown)
                    now = await actors.ConfigureAsync(replica, spec, cancellationToken);
                var isHere = now.StreamUrl == connected.StreamUrl;
                movingSince = isHere ? null : movingSince ?? time.GetTimestamp();
                if (isHere && now.State == ExpertState.Ready && now.Model == connected.Model)
                    _status = now with { Id = spec.Id };
                else if (isHere || !IsKeptDuringMove(connection, now.State, movingSince!.Value)
                    || now.Model is { } card && card.TokenizerFingerprint != connected.Model!.TokenizerFingerprint)
                    return (null, isHere ? now.Reason ?? $"Its actor reports the state {now.State}." : $"It is on {now.Worker} now.");
                else if (now.State == ExpertState.Ready)
                    return ((now, await transport.ConnectAsync(now, cancellationToken)), "");
                else if (now.State == ExpertState.Loading)
                    pause = LoadingPause;
            }
            catch (ExpertUnreachableException unreachable)
            {
                // A stream that works is better evidence than a sidecar that does not.
                if (!connection.OutlivesSidecar)
                    return (null, unreachable.Reason);
                LogUnwatched(spec.Id, unreachable.Reason);
            }
        }
    }

    /// <summary>
    /// A stream goes on at the old worker. Actor calls go to the new worker at once, and it answers no step while it loads.
    /// A download can take long, so that wait has a limit.
    /// </summary>
    private bool IsKeptDuringMove(IExpertConnection connection, ExpertState there, long movingSince) =>
        connection.OutlivesSidecar || there == ExpertState.Ready || (there == ExpertState.Loading && time.GetElapsedTime(movingSince) < options.MoveGrace);

    private async Task RejectQuietlyAsync(string reason, CancellationToken cancellationToken)
    {
        try
        {
            await actors.RejectAsync(replica, reason, cancellationToken);
        }
        catch (ExpertUnreachableException)
        {
            // It keeps its memory until its worker ends; it is not asked anything.
        }
    }

    private Task BackOffAsync(CancellationToken cancellationToken) => Task.Delay(Backoff.Pause(_failures++, options.MaxRetryDelay), time, cancellationToken);

    private async Task PauseAsync(CancellationToken cancellationToken) =>
        await BackOffAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private void Lost(string reason)
    {
        Peer = null;
        // While everything is still coming up, or the mesh is halted, nothing is lost; /mesh/experts has the reason.
        if (!_wasReady || transport.IsSuspended)
            LogWaiting(spec.Id, reason);
        else if (_status.State != ExpertState.Unreachable)
            LogLost(spec.Id, reason);
        Publish(_status with { State = ExpertState.Unreachable, Reason = reason, StreamUrl = null });
    }

    private void Publish(ExpertStatus status)
    {
        LoadingPath = MachineModel.MachineOf(spec.ModelPath) is null ? status.LoadingPath : null;
        // Those who ask for the experts are told no folder of this machine.
        _status = status with { Id = spec.Id, LoadingPath = null };
        changed();
    }

    [LoggerMessage(LogLevel.Information, "Expert {Expert} is ready on {Worker}")]
    private partial void LogReady(ExpertId expert, string? worker);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} moves from {From} to {To}")]
    private partial void LogMoved(ExpertId expert, string? from, string? to);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} was refused: {Reason}")]
    private partial void LogRefused(ExpertId expert, string? reason);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} is unreachable: {Reason}")]
    private partial void LogLost(ExpertId expert, string reason);

    [LoggerMessage(LogLevel.Debug, "Expert {Expert} is not up yet: {Reason}")]
    private partial void LogWaiting(ExpertId expert, string reason);

    [LoggerMessage(LogLevel.Debug, "The actor of {Expert} is not responding, but its stream is: {Reason}")]
    private partial void LogUnwatched(ExpertId expert, string reason);

    [LoggerMessage(LogLevel.Error, "Failed to supervise {Expert}, will retry")]
    private partial void LogFailed(ExpertId expert, Exception fault);
}
