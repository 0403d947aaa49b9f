using System.Buffers;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Runner.Experts;

namespace Mesh.Runner.Steps;

/// <summary>
/// One direct stream: steps of many sessions in, replies out in whatever order they are done. A session has one step running; a further request waits
/// for it (its tokens are usually a prefix) and makes its answer moot. A step that the expert guessed is cancelled then.
/// When the stream ends, however it ends, its sessions are released.
/// </summary>
public sealed partial class StepStream
{
    private const int MostRunning = 1024;
    private const int MostSessions = 1 << 16;
    private readonly Lock _gate = new();
    private readonly Dictionary<SessionId, StepSlot> _running = [];
    private readonly Dictionary<SessionId, int> _sessions = [];   // with the length of the text that the router has accepted
    private readonly Stack<StepSlot> _free = [];
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FrameSender _sender = new();
    private readonly HostedExpert _expert;
    private readonly TimeProvider _time;
    private readonly Action<StepSlot> _completed;
    private readonly ISessionSigner? _heads;
    private readonly int _idleBeats;
    private readonly RouterStreams.Member _member;
    private int _finishing;   // steps that run no more, and that the stream still waits for
    private bool _ending, _nextWantsProgress;

    /// <param name="signer">Signs what is answered, where the router wants that.</param>
    /// <param name="idleBeats">See <see cref="StreamContract.IdleBeatsHeader"/>.</param>
    public StepStream(HostedExpert expert, TimeProvider time, Func<FrameSender, ISessionSigner>? signer = null, int idleBeats = 1)
    {
        (_expert, _time, _completed, _idleBeats) = (expert, time, Finish, idleBeats);
        _heads = signer?.Invoke(_sender);
        _member = expert.Routers.Open(_sender);
    }

    /// <summary>To be set before it runs.</summary>
    public StepTally? Tally { get; set; }

    internal HostedExpert Expert => _expert;

    /// <inheritdoc cref="RouterStreams.Member.Leave"/>
    public void Leave(string reason) => _member.Leave(reason);

    /// <summary>Serves until the router closes its side, breaks a rule (which it is told) or <paramref name="cancellationToken"/> fires.</summary>
    /// <returns>Which rule was broken, or null.</returns>
    internal async Task<string?> RunAsync(Stream input, Stream output, CancellationToken cancellationToken)
    {
        using var member = _member;
        string? fault = null;
        var sending = _sender.RunAsync(output, cancellationToken);
        using var heart = new HeartbeatTimer(_time, _idleBeats, IsBusy, _ => Beat());
        try
        {
            var reader = new FrameReader(input);
            while (await reader.ReadAsync(cancellationToken))
            {
                heart.OnStep();
                Take(reader);
            }
        }
        catch (StreamProtocolException broken)
        {
            fault = broken.Message;
        }
        finally
        {
            await EndAsync(cancel: fault is not null, cancellationToken);
            _sender.Complete(fault);
            await sending;
        }
        return fault;
    }

    public bool IsBusy()
    {
        lock (_gate)
            return _running.Count > 0;
    }

    private void Beat()
    {
        if (_expert.IsAlive)
            _sender.Beat();
    }

    private void Take(FrameReader frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Step:
                var slot = Rent();
                var payload = frame.Payload;
                if (!StepCodec.TryRead(ref payload, slot.Request, out var error))
                    throw new StreamProtocolException(error!);
                if (payload.Length > 0)
                    throw new StreamProtocolException($"{payload.Length} bytes follow the step.");
                if (_heads is not null && slot.Request.State is null)
                    slot.Asked.Write(StepSampling.Skip(frame.Payload));
                if (_nextWantsProgress)
                    slot.Request.OnProgress = _sender.Progress;
                _nextWantsProgress = false;
                Accept(slot);
                break;
            case FrameKind.Progress:
                _nextWantsProgress = true;
                break;
            case FrameKind.Credit:
                Extend(StepCredit.TryRead(frame.Payload, out var credit, out var fault) ? credit : throw new StreamProtocolException(fault!));
                break;
            case FrameKind.Release:
                Release(frame.ReadSession());
                break;
            default:
                throw new StreamProtocolException($"A router must not send {frame.Kind} frames.");
        }
    }

    private void Accept(StepSlot slot)
    {
        var session = slot.Request.Session;
        var end = slot.Request.Position + slot.Request.TokenCount;
        slot.Limit = end + slot.Request.Credit;
        var accepted = slot.Request.Credit > 0 ? slot.Request.FirstUnverified : int.MaxValue;
        CancellationTokenSource? wrongGuess = null;
        bool isNew = false, starts = false, waits;
        Tally?.OnStep(this, slot.Request);
        lock (_gate)
        {
            DropParked(session);
            if (_sessions.ContainsKey(session))
                _sessions[session] = accepted;
            if (waits = _running.TryGetValue(session, out var current))
            {
                if (current!.Next is { } replaced)
                    Return(replaced);
                (current.Next, slot.WaitsSince) = (slot, _time.GetTimestamp());
                wrongGuess = current.Request.IsAhead ? current.TakeCancellation() : null;
            }
            else
            {
                // A copy of saved states is no load to other routers, and a worker that stops does not wait for it.
                if ((isNew = slot.Request.State is null && _sessions.TryAdd(session, accepted)) && _sessions.Count > MostSessions)
                    throw new StreamProtocolException($"More than {MostSessions} sessions on one stream that were not released.");
                starts = _running.Count + _parked.Count < MostRunning && _running.TryAdd(session, slot);
            }
        }
        wrongGuess?.Cancel();
        if (waits)
            return;
        if (isNew)
            _member.OnBegun(slot.Request);
        if (starts)
        {
            Start(slot);
            return;
        }
        slot.Reply.Reset(session, slot.Request.Turn, StepStatus.Busy);
        Answer(slot);
        lock (_gate)
            Return(slot);
    }

    private void Start(StepSlot slot)
    {
        try
        {
            slot.Awaiter = _expert.StepAsync(slot.Request, slot.Reply, slot.Cancelled).GetAwaiter();
        }
        catch (Exception)
        {
            slot.Awaiter = ValueTask.FromException(new InvalidOperationException("The step did not start.")).GetAwaiter();
        }
        if (slot.Awaiter.IsCompleted)
            Finish(slot);
        else
            slot.Awaiter.UnsafeOnCompleted(slot.Continue);
    }

    /// <summary>Runs on whatever thread completed the step and must not throw.</summary>
    private void Finish(StepSlot slot)
    {
        var (session, turn) = (slot.Request.Session, slot.Request.Turn);
        try
        {
            slot.Awaiter.GetResult();
        }
        catch (Exception)
        {
            // Faults are logged where they arise; the router only needs to know that the cache is gone.
            slot.Reply.Reset(session, turn, _expert.Stopping.IsCancellationRequested ? StepStatus.Refused : StepStatus.Failed);
        }
        // Else the router would take the wait for distance.
        if (slot.WaitsSince is { } since)
            slot.Reply.ComputeMicroseconds = (uint)Math.Min(uint.MaxValue, _time.GetElapsedTime(since).TotalMicroseconds);
        slot.WaitsSince = null;
        StepSlot? next;
        bool released, goesAhead = false;
        lock (_gate)
        {
            (next, released) = (slot.Next, slot.Released);
            // Under the lock, so that no answer follows the session's head.
            if (next is null && !released)
            {
                slot.Unsent = MayWait(slot) ? slot.Unsent + 1 : 0;
                Answer(slot);
                goesAhead = TryGoAhead(slot);
            }
            if (goesAhead && slot.HasCredit)
                next = slot;
            else if (goesAhead)
                _parked[session] = slot;
            if (next is null)
                _running.Remove(session);
            else
                _running[session] = next;
            _finishing++;
        }
        if (released)
            _expert.Release(session, slot.Accepted);
        if (next is not null)
            Start(next);
        lock (_gate)
        {
            if (!goesAhead)
                Return(slot);
            _finishing--;
            TellIdle();
        }
    }

    private void Answer(StepSlot slot)
    {
        if (_heads is null || slot.Request.State is not null)
            _sender.Send(slot.Reply, copy: null, slot.Request.IsAhead, mayWait: slot.Unsent > 0);
        else
            _heads.Answer(slot);
    }

    private StepSlot Rent()
    {
        lock (_gate)
            return _free.TryPop(out var slot) ? slot : new StepSlot(_completed);
    }

    private void Return(StepSlot slot)
    {
        slot.Reset();
        _free.Push(slot);
    }
}
