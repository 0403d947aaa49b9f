using System.Buffers;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Workers;

/// <summary>
/// Steps that wait for an answer, one for each session. Whoever takes a step out of this table (the answer, the caller who gave up, the end of the
/// connection) is the only one to complete it, so nobody touches a reply that has gone back to its owner.
/// </summary>
public sealed class PendingReplies(ExpertId expert, ExpertMetrics metrics)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<SessionId, PendingReply> _waiting = [];
    private readonly Stack<PendingReply> _free = [];
    private TaskCompletionSource? _next;
    private string? _closed;

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _waiting.Count == 0;
        }
    }

    /// <summary>Steps wait, and each has outlasted several actor calls.</summary>
    public bool HasOnlyLongSteps
    {
        get
        {
            lock (_gate)
                return _waiting.Count > 0 && _waiting.Values.All(static step => step.Asked > 1);
        }
    }

    /// <inheritdoc cref="IExpertConnection.Used"/>
    public Task Used
    {
        get
        {
            lock (_gate)
                return _waiting.Count > 0 ? Task.CompletedTask : (_next ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    public string? Closed => Volatile.Read(ref _closed);

    /// <exception cref="ExpertUnreachableException">The connection has closed.</exception>
    /// <exception cref="InvalidOperationException">The session has a step in flight.</exception>
    /// <param name="encode">Keep the encoded request with the step, for <see cref="Collect"/>.</param>
    public PendingReply Add(StepRequest request, StepReply reply, bool encode = false)
    {
        lock (_gate)
        {
            if (_closed is not null)
                throw new ExpertUnreachableException(expert, _closed);
            if (_waiting.ContainsKey(request.Session))
                throw new InvalidOperationException($"Session {request.Session} has a step in flight at expert '{expert}'.");
            var step = _free.TryPop(out var free) ? free : new PendingReply(this);
            step.Begin(request, reply);
            step.OnProgress = request.OnProgress;
            if (encode && request.OnProgress is not null)
                (step.Encoded ??= new(256)).Write(ProgressReport.Marker);
            if (encode)
                StepCodec.Write(request, step.Encoded ??= new(256));
            _waiting.Add(request.Session, step);
            _next?.SetResult();
            _next = null;
            return step;
        }
    }

    /// <summary>Completes the step that <paramref name="encoded"/> answers and moves behind it. An answer nobody waits for is read past.</summary>
    /// <returns><c>false</c>: it cannot be read, so its end is unknown. The step it seems to answer has got <see cref="StepStatus.Failed"/>.</returns>
    /// <param name="ahead">Sees the reply first.</param>
    public bool Answer(ref ReadOnlySpan<byte> encoded, StepReply scratch, out string? error, Action<StepReply>? ahead = null)
    {
        var step = StepCodec.TryPeekReply(encoded, out var session, out var turn) ? Take(session, turn) : null;
        var read = Read(ref encoded, step?.Reply ?? scratch, out error);
        if (step is not null)
            ahead?.Invoke(step.Reply!);
        step?.Complete();
        return read;
    }

    /// <summary>Fills a reply, counts it, and moves behind it.</summary>
    /// <returns><c>false</c>: it cannot be read, and has got <see cref="StepStatus.Failed"/>.</returns>
    public bool Read(ref ReadOnlySpan<byte> encoded, StepReply reply, out string? error)
    {
        var length = encoded.Length;
        var read = StepCodec.TryRead(ref encoded, reply, out error);
        if (!read)
        {
            metrics.OnInvalid(expert);
            reply.Reset(reply.Session, reply.Turn, StepStatus.Failed);
        }
        metrics.OnAnswered(expert, length - encoded.Length);
        return read;
    }

    /// <summary>As <see cref="Answer"/>, for a <see cref="ProgressReport"/>. The step goes on waiting.</summary>
    public bool Report(ref ReadOnlySpan<byte> encoded, out string? error)
    {
        if (!ProgressReport.TryRead(ref encoded, out var report, out error))
            return false;
        // Under the lock, so that the step cannot end meanwhile.
        lock (_gate)
            if (_waiting.TryGetValue(report.Session, out var step) && step.Turn == report.Turn)
                step.OnProgress?.Invoke(report);
        return true;
    }

    /// <summary>The caller gave up.</summary>
    public void Cancel(PendingReply step, SessionId session, CancellationToken token)
    {
        lock (_gate)
            if (!_waiting.TryGetValue(session, out var waiting) || waiting != step || !_waiting.Remove(session))
                return;
        step.Fail(new OperationCanceledException(token));
    }

    /// <summary>Fails every step, now and from now on. True the first time.</summary>
    public bool Close(string reason)
    {
        PendingReply[] lost;
        lock (_gate)
        {
            if (_closed is not null)
                return false;
            Volatile.Write(ref _closed, reason);
            lost = [.. _waiting.Values];
            _waiting.Clear();
        }
        foreach (var step in lost)
        {
            metrics.OnFailed(expert);
            step.Fail(new ExpertUnreachableException(expert, reason));
        }
        return true;
    }

    /// <summary>
    /// Appends the encoded requests of steps that wait, those asked least often first, as many as the bounds allow and one at least if any waits.
    /// </summary>
    /// <returns>How many.</returns>
    public int Collect(ArrayBufferWriter<byte> into, int mostSteps, int mostBytes)
    {
        lock (_gate)
        {
            var count = 0;
            foreach (var step in _waiting.Count <= mostSteps ? _waiting.Values : _waiting.Values.OrderBy(s => s.Asked).Take(mostSteps))
            {
                if (count > 0 && into.WrittenCount + step.Encoded!.WrittenCount > mostBytes)
                    continue;
                into.Write(step.Encoded!.WrittenSpan);
                step.Asked++;
                count++;
            }
            return count;
        }
    }

    public void Return(PendingReply step)
    {
        lock (_gate)
            _free.Push(step);
    }

    /// <summary>The caller must complete it. Null: no such step waits.</summary>
    public PendingReply? Take(SessionId session, uint turn)
    {
        lock (_gate)
            return _waiting.TryGetValue(session, out var step) && step.Turn == turn && _waiting.Remove(session) ? step : null;
    }
}
