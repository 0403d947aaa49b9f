using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Contracts.Timing;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Workers;

/// <summary>One duplex stream to the worker that hosts the expert: steps of all sessions out, answers in, in any order.</summary>
public sealed partial class DirectExpertChannel : IExpertConnection
{
    /// <summary>What one missed sign of life of an idle stream counts at most, so that the third ends it.</summary>
    private const int MaxMissed = StreamContract.MostSilent / 3 + 1;

    /// <summary>Heartbeats without a frame, with a step under way, that make it <see cref="ExpertLoad.IsSilent"/>. The first may come at once, so they are 2 to 3 s.</summary>
    private const int SilentBeats = 3;

    private readonly PendingReplies _pending;
    private readonly AheadReplies _ahead;
    private readonly Action<StepReply> _onAnswered;
    private readonly FrameSender _sender = new();
    private readonly StepReply _scratch = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<string> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ExpertMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ISessionRecords? _records;
    private Task _receiving = Task.CompletedTask;
    private HeartbeatTimer? _heartbeats;
    private int _silent, _waited;

    private DirectExpertChannel(ExpertId expert, ExpertMetrics metrics, TimeProvider time, ILogger logger, ISessionRecords? records)
    {
        (Expert, _metrics, _time, _logger, _records) = (expert, metrics, time, logger, records);
        _pending = new PendingReplies(expert, metrics);
        _ahead = new(_pending, _sender, records);
        _onAnswered = _ahead.OnAnswered;
    }

    public ExpertId Expert { get; }

    public Task<string> Closed => _closed.Task;

    public Task Used => _pending.Used;

    public bool OutlivesSidecar => true;

    public bool Streams => true;

    public ExpertLoad Load { get; } = new();

    /// <summary>Heartbeats since its worker's last frame.</summary>
    internal int Silent => Volatile.Read(ref _silent);

    /// <param name="records">For an expert whose answers are checked.</param>
    /// <param name="idleBeats">See <see cref="StreamContract.IdleBeatsHeader"/>.</param>
    /// <exception cref="ExpertUnreachableException">The worker cannot be reached or does not admit this router.</exception>
    public static async Task<DirectExpertChannel> OpenAsync(
        ExpertId expert, Func<StreamRequest, CancellationToken, Task<OpenedStream>> open, TimeSpan timeout, ExpertMetrics metrics,
        TimeProvider time, ILogger logger, CancellationToken cancellationToken, ISessionRecords? records = null, int idleBeats = 1)
    {
        var channel = new DirectExpertChannel(expert, metrics, time, logger, records);
        try
        {
            using var deadline = new Deadline(timeout, time, cancellationToken);
            var request = new StreamRequest(new(expert), idleBeats, Signs: records is not null, channel._sender, channel._stop.Token);
            channel.Begin(await open(request, deadline.Token), idleBeats);
            metrics.OnConnected(expert);
            return channel;
        }
        catch (Exception fault)
        {
            await channel.DisposeAsync();
            if (fault is ExpertUnreachableException || cancellationToken.IsCancellationRequested)
                throw;
            throw new ExpertUnreachableException(expert, $"Failed to open its stream: {fault.Message}", fault);
        }
    }

    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellationToken);
        PendingReply step;
        try
        {
            if (_ahead.TryFollow(request, reply, out var waiting))
            {
                _heartbeats?.OnStep();
                return waiting?.WaitAsync(cancellationToken) ?? default;
            }
            step = _pending.Add(request, reply);
        }
        catch (ExpertUnreachableException unreachable)
        {
            return ValueTask.FromException(unreachable);
        }
        _heartbeats?.OnStep();
        var answered = step.WaitAsync(cancellationToken);
        var bytes = _records?.Ask(_sender, request) ?? _sender.Send(request);
        if (bytes == 0)
            Close("Its worker no longer accepts steps.");
        _metrics.OnSent(Expert, bytes);
        return answered;
    }

    public int Peek(SessionId session, Span<int> tokens) => _ahead.Peek(session, tokens);

    public void Revoke(SessionId session) => _ahead.Revoke(session);

    public void Release(SessionId session)
    {
        _ahead.Revoke(session);
        _records?.Release(session);
        _sender.Release(session);
    }

    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        // The worker answers what it has begun and closes its side when it sees ours closed.
        _sender.Complete();
        await ((Task)_closed.Task).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Close("The router has closed the stream.");
        await _receiving;
        _heartbeats?.Dispose();
        _stop.Dispose();
    }

    private void Begin(OpenedStream stream, int idleBeats)
    {
        _records?.AreSigned = stream.IsSigned;
        _receiving = ReceiveAsync(stream);
        _heartbeats = new(_time, idleBeats, () => !_pending.IsEmpty, CountSilence);
    }

    private async Task ReceiveAsync(OpenedStream stream)
    {
        var reason = "Its worker has closed the stream.";
        try
        {
            using var connection = stream.Connection;
            await using var replies = stream.Replies;
            var frames = new FrameReader(replies);
            while (await frames.ReadAsync(_stop.Token))
                if (!Take(frames, ref reason))
                    break;
        }
        catch (Exception fault)
        {
            reason = $"Its stream broke: {fault.Message}";
        }
        Close(reason);
    }

    /// <summary>
    /// Notices a worker that stands still without closing its connection. Beats are counted, not time: where this process stood still itself, the timer
    /// fires once and the frames that came meanwhile are read.
    /// </summary>
    private void CountSilence(int beats)
    {
        if (!_pending.IsEmpty && Interlocked.Increment(ref _waited) is >= SilentBeats and var missed)
        {
            var now = _time.GetTimestamp();
            Load.LastSilence = new(now - (long)(missed * StreamContract.Heartbeat.TotalSeconds * _time.TimestampFrequency), now);
            Load.IsSilent = true;
            // A frame may have come in between.
            if (Interlocked.CompareExchange(ref _waited, 0, 0) < SilentBeats)
                Load.IsSilent = false;
        }
        if (Interlocked.Add(ref _silent, Math.Min(beats, MaxMissed)) > StreamContract.MostSilent)
            Close($"Its worker missed {StreamContract.MostSilent} heartbeats.");
    }

    private bool Take(FrameReader frame, ref string reason)
    {
        Volatile.Write(ref _silent, 0);
        if (Interlocked.Exchange(ref _waited, 0) >= SilentBeats)
            Load.IsSilent = false;
        if (frame.Kind == FrameKind.Ahead)
            _ahead.OnAhead(frame.Payload);
        else if (frame.Kind >= FrameKind.Leaving)
            Note(frame);
        if (frame.Kind == FrameKind.Error)
            reason = $"Its worker has closed the stream: {frame.ReadError()}";
        if (frame.Kind == FrameKind.Head && frame.ReadHead() is var (session, note))
            _records?.Sign(session, note);
        if (frame.Kind != FrameKind.Step)
            return frame.Kind != FrameKind.Error;
        var payload = frame.Payload;
        _records?.Answer(payload);
        if (!_pending.Answer(ref payload, _scratch, out var error, _onAnswered))
            LogInvalid(_logger, Expert, error);
        return true;
    }

    private void Note(FrameReader notice)
    {
        if (notice.Kind == FrameKind.Leaving)
            Load.IsLeaving = true;
        else if (notice.Kind == FrameKind.OtherSessions)
            (Load.OthersAt, Load.OtherSessions) = (_time.GetTimestamp(), notice.ReadOtherSessions());
        else if (notice.Kind == FrameKind.Progress)
            Report(notice.Payload);
        else if (notice.Kind == FrameKind.Prompt)
            Load.Prompts.Add(notice.ReadMarks(stackalloc ulong[PromptMarks.Max]));
    }

    private void Report(ReadOnlySpan<byte> payload)
    {
        if (!_pending.Report(ref payload, out var error))
            LogInvalid(_logger, Expert, error);
    }

    private void Close(string reason)
    {
        // First, so that whoever sees a step fail also sees why.
        _closed.TrySetResult(reason);
        if (!_pending.Close(reason))
            return;
        _records?.Close();
        _sender.Complete();
        _stop.Cancel();
    }

    [LoggerMessage(LogLevel.Warning, "Dropped an invalid answer from {Expert}: {Error}")]
    private static partial void LogInvalid(ILogger logger, ExpertId expert, string? error);
}
