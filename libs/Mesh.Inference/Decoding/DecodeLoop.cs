using System.Collections.Concurrent;
using Mesh.Contracts.Steps;
using Mesh.Inference.Images;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Decoding;

/// <summary>
/// The one thread that uses a context. <see cref="BatchPlan"/> chooses what goes into the next llama_decode; an answer
/// leaves as soon as its last row is there. Continuous batching as in Orca (Yu et al., OSDI 2022).
/// </summary>
internal sealed partial class DecodeLoop : IDisposable
{
    private readonly DecodeContext _context;
    private readonly ILogger _logger;
    private readonly SequenceTable _sequences;
    private readonly BatchBuffer _batch;
    private readonly BatchPlan _plan;
    private readonly StepAnswer _answer;
    private readonly StepAdmission _admission;
    private readonly StepInbox _inbox = new();
    private readonly ConcurrentQueue<StepWork> _pool = new();
    private readonly List<StepWork> _waiting = [];
    private readonly List<StepWork> _running = [];
    private readonly AbortFlag _abort;
    private readonly BatchPolicy? _policy;
    private readonly DecodeMetrics _metrics;
    private readonly Thread _thread;
    private readonly Stall _stall = new(TimeProvider.System);
    private volatile bool _stopping;
    private volatile bool _draining;
    private int _liveInBatch;
    private int _pending;
    private long _decodedTokens, _allocatedBytes;

    public DecodeLoop(
        DecodeContext context, AbortFlag abort, SequenceTable sequences, BatchPlan plan, StepAnswer answer, int contextLength,
        BatchPolicy? policy, string name, ILogger logger)
    {
        (_context, _abort, _sequences, _plan, _answer, _logger) = (context, abort, sequences, plan, answer, logger);
        (_batch, _policy) = (plan.Batch, policy);
        _admission = new(_sequences, contextLength);
        sequences.Loader?.Wake = Wake;
        sequences.Saving?.Wake = Wake;
        _sequences.Ended = OnLeft;
        _metrics = new(name);
        _thread = new(Run) { IsBackground = true, Name = $"decode {name}" };
    }

    public required DecodeFaults Faults { get; init; }

    /// <summary>Null where the expert has no projector.</summary>
    public ImageCache? Images { get; init; }

    /// <summary>Null where the expert is a whole model.</summary>
    public StageBatches? Stage { get; init; }

    public int ActiveSessions => _sequences.Active;

    public long DecodedTokens => Volatile.Read(ref _decodedTokens) + _context.RereadTokens;

    public long AllocatedBytes => Volatile.Read(ref _allocatedBytes);

    /// <inheritdoc cref="AbortFlag.Pulse"/>
    public long Pulse => _abort.Pulse;

    /// <summary>True while no step is under way.</summary>
    public bool IsIdle => Volatile.Read(ref _pending) == 0;

    /// <summary>How long the steps under way have not moved, as seen by those who asked before.</summary>
    public TimeSpan Stalled => _stall.Of((_abort.Pulse + _sequences.Pulse, DecodedTokens),
        IsIdle || (_linesRest && _others.Count == 0) || Stage is { IsStarved: true });

    public void Start() => _thread.Start();

    /// <summary>After the <see cref="IStageStep.Limit"/> of a step has risen.</summary>
    public void Wake() => _inbox.Signal.Set();

    public ValueTask StepAsync(StepRequest request, StepReply reply, IStageStep? stage, CancellationToken cancellationToken)
    {
        if (!_pool.TryDequeue(out var work))
            work = new();
        work.Stage = stage;
        AbortReadingAhead(request);
        Interlocked.Increment(ref _pending);
        if (IsPersons(request.Scope))
            Options.Precedence.OnBegun();
        return work.Begin(this, request, reply, cancellationToken);
    }

    public void Release(SessionId session, int length) => Enqueue(new StepWork { Released = (session, length) });

    public Task<SequenceState?> ReadStateAsync(SessionId session)
    {
        var reading = new StateReading(session);
        Enqueue(new StepWork { Reading = reading });
        return reading.Done;
    }

    /// <inheritdoc cref="SequenceTable.Forget(ulong)"/>
    public Task ForgetAsync(ulong owner)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Enqueue(new StepWork { Deletion = (owner, done) });
        return done.Task;
    }

    /// <summary>From now on no new session is begun; those under way go on.</summary>
    public void BeginDrain()
    {
        _draining = true;
        _inbox.Signal.Set();
    }

    internal void Enqueue(StepWork work) => _inbox.Enqueue(work);

    internal void OnEnded(StepRequest step)
    {
        if (IsPersons(step.Scope))
            Options.Precedence.OnEnded(Options.Time);
        Interlocked.Decrement(ref _pending);
    }

    internal void Return(StepWork work) => _pool.Enqueue(work);

    /// <summary>
    /// When nobody waits for anything in the batch under way any more, it is aborted within one micro-batch. Not so with recurrent layers: a batch moves the states of
    /// other sequences too, and half a batch would leave them wrong.
    /// </summary>
    internal void OnCancelled(StepWork work)
    {
        if (work.InBatch && Interlocked.Decrement(ref _liveInBatch) == 0 && !_context.Memory.IsRecurrent)
            _abort.Raise();
        _inbox.Signal.Set();
    }

    /// <summary>Stops the thread, aborting what it computes; what is pending is refused.</summary>
    public void Dispose()
    {
        _stopping = true;
        _abort.Raise();
        _inbox.Signal.Set();
        if (_thread.IsAlive)
            _thread.Join();
        _inbox.Close();
        _sequences.Dispose();
        Stage?.Dispose();
        _batch.Dispose();
    }

    private void Run()
    {
        while (!_stopping)
        {
            try
            {
                if (!_context.HasFailed)
                    Admit();
                if (_context.HasFailed)
                    Recover();
                else if (_linesRest && _others.Count == 0)
                    _inbox.Signal.WaitOne(Precedence.Grace / 3);
                else if (_running.Count == 0)
                    _inbox.Signal.WaitOne();
                else if (!Waits() && !WaitsForAnswer())
                    Decode();
            }
            catch (Exception fault)
            {
                LogFault(_logger, fault);
                if (!_context.HasFailed)
                    FinishAll(StepStatus.Failed);
            }
        }
        if (!_context.HasFailed)
            Admit();
        _sequences.SaveAll();
        FinishAll(StepStatus.Refused);
        foreach (var work in _waiting)
            work.Complete(StepStatus.Refused);
        _inbox.Close();
    }

    private bool Waits() =>
        Stage?.Waits(_running, _sequences.Active, _inbox.Signal) ?? (!_draining && _policy?.Waits(Ready, _inbox.Signal) is true);

    private bool WaitsForAnswer()
    {
        _plan.Share.Stages = Stage?.Stages ?? 1;
        if (_plan.TimeToWait(Ready) is not { Ticks: > 0 } wait)
            return false;
        BatchPolicy.Pause(_inbox.Signal, wait);
        return true;
    }

    /// <summary>The running steps are admitted again. A prompt is then read anew, and a later step asks its router for the text.</summary>
    private void Recover()
    {
        _sequences.Forget();
        if (!Faults.TryRenew(this, _context.Renew))
            _stopping = true;
        foreach (var work in Enumerable.Reverse(_running))
        {
            work.Sequence!.IsBusy = false;
            OnLeft(work.Sequence);
            var hasEnded = work.Sequence.Session != work.Request.Session;
            work.Reset();
            // A stage has used up its input, so its chain must send the prompt again. A released session must not begin again.
            if (hasEnded || work is { Stage: not null, Request.Position: 0 })
                work.Complete(StepStatus.Failed);
            else
                _waiting.Insert(0, work);
        }
        _running.Clear();
    }
}
