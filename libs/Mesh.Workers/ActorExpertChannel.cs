using System.Buffers;
using System.Buffers.Binary;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Pools.Replicas;

namespace Mesh.Workers;

/// <summary>
/// Steps as calls of the expert's actor. One call is in flight; whatever is pending of all sessions when it returns goes into the next one. A step
/// that the actor did not finish within its turn is asked for again, and the caller notices nothing but the time.
/// </summary>
public sealed partial class ActorExpertChannel : IExpertConnection
{
    /// <summary>Encoded steps in one call; base64 and the sidecar's body limit of 4 MiB leave room for this much.</summary>
    private const int MaxBatchBytes = 1 << 20;

    /// <summary>Steps in one call, so that their answers stay well under the body limit too.</summary>
    private const int MaxBatchSteps = 64;

    private static readonly TimeSpan NextStepTimeout = TimeSpan.FromMilliseconds(10);

    private readonly TimeProvider _time;
    private readonly ReplicaId _replica;
    private readonly ActorRunner _actor;
    private readonly ExpertMetrics _metrics;
    private readonly ILogger _logger;
    private readonly PendingReplies _pending;
    private readonly Signal _signal = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<string> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private readonly StepReply _scratch = new();
    private readonly Task _pumping;
    private List<SessionId> _released = [];
    private volatile bool _isFinishing;

    public ActorExpertChannel(ReplicaId replica, ActorWorkers actors, ExpertMetrics metrics, TimeProvider time, ILogger logger)
    {
        (_replica, _actor, _metrics, _time, _logger) = (replica, actors.ActorOf(replica), metrics, time, logger);
        _pending = new PendingReplies(Expert, metrics);
        _pumping = Task.Run(PumpAsync);
        metrics.OnConnected(Expert);
    }

    public ExpertId Expert => _replica.Name;

    public Task<string> Closed => _closed.Task;

    public Task Used => _pending.Used;

    public bool OutlivesSidecar => false;

    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellationToken);
        PendingReply step;
        try
        {
            step = _pending.Add(request, reply, encode: true);
        }
        catch (ExpertUnreachableException unreachable)
        {
            return ValueTask.FromException(unreachable);
        }
        var answered = step.WaitAsync(cancellationToken);
        _signal.Set();
        return answered;
    }

    public void Release(SessionId session)
    {
        lock (_gate)
            _released.Add(session);
        _signal.Set();
    }

    /// <summary>The worker must hear of the sessions that have ended, or it would not unload the expert.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        _isFinishing = true;
        _signal.Set();
        await _pumping.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Close("The router has closed the channel.");
        await _pumping;
        _stop.Dispose();
    }

    private async Task PumpAsync()
    {
        var batch = new ArrayBufferWriter<byte>(4096);
        try
        {
            while (_pending.Closed is null)
            {
                var isLast = _isFinishing;
                await ReleaseAsync();
                batch.ResetWrittenCount();
                if (_pending.Collect(batch, MaxBatchSteps, MaxBatchBytes) == 0)
                {
                    if (isLast)
                        return;
                    await _signal.WaitAsync();
                    continue;
                }
                _metrics.OnSent(Expert, batch.WrittenCount);
                var answers = await _actor.AskAsync<byte[]>(ExpertActorContract.Step, batch.WrittenSpan.ToArray(), _stop.Token);
                if (Take(answers) && _pending.HasOnlyLongSteps)
                    await WaitForNextStepAsync();
            }
        }
        catch (ExpertUnreachableException unreachable)
        {
            Close(unreachable.Reason);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Closed meanwhile.
        }
        catch (Exception fault)
        {
            Close($"The channel failed: {fault.Message}");
        }
    }

    /// <summary>A call with only long prompts lasts a whole turn, and the next step of an answer would just miss it.</summary>
    private async Task WaitForNextStepAsync()
    {
        using var timeout = new CancellationTokenSource(NextStepTimeout, _time);
        await using var waking = timeout.Token.Register(_signal.Set);
        while (_pending.HasOnlyLongSteps && !timeout.IsCancellationRequested)
            await _signal.WaitAsync();
    }

    /// <returns>Whether a step was answered.</returns>
    private bool Take(byte[] answers)
    {
        var hasAnswer = false;
        for (ReadOnlySpan<byte> rest = answers; rest.Length > 0;)
        {
            var isReport = ProgressReport.SkipMarker(ref rest);
            hasAnswer |= !isReport;
            if (isReport ? _pending.Report(ref rest, out var error) : _pending.Answer(ref rest, _scratch, out error))
                continue;
            // Where the next answer starts is unknown now: the steps it was for stay pending and are asked again.
            LogInvalid(_logger, Expert, error);
            break;
        }
        return hasAnswer;
    }

    private async Task ReleaseAsync()
    {
        List<SessionId> released;
        lock (_gate)
        {
            if (_released.Count == 0)
                return;
            (released, _released) = (_released, []);
        }
        var bytes = new byte[8 * released.Count];
        for (var i = 0; i < released.Count; i++)
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8 * i), released[i].Value);
        await _actor.TellAsync(ExpertActorContract.Release, bytes, _stop.Token);
    }

    private void Close(string reason)
    {
        if (!_pending.Close(reason))
            return;
        _stop.Cancel();
        _signal.Set();
        _closed.TrySetResult(reason);
    }

    [LoggerMessage(LogLevel.Warning, "Dropped an invalid answer from {Expert}: {Error}")]
    private static partial void LogInvalid(ILogger logger, ExpertId expert, string? error);
}
