using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Inference.Decoding;
using Mesh.Inference.Experts;

namespace Mesh.Inference.Chains;

/// <summary>A stage's end of one link. The other end is a <see cref="StageChain"/>.</summary>
/// <param name="stage">Loaded from a stage's file.</param>
public sealed class StageServer(LlamaExpert stage, TimeProvider time)
{
    private const int MaxSteps = 4 * StageChain.MaxSteps, MaxSessions = 1 << 16;

    /// <summary>A stage that has computed nothing for so long falls silent, so that its chain gives it up.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(10);

    private readonly StageRole _role = stage.Stage ?? throw new ArgumentException("The expert is a whole model, not a stage.", nameof(stage));
    private readonly Lock _gate = new();
    private readonly Link _link = new();
    private readonly Dictionary<uint, Slot> _running = [];
    private readonly Stack<Slot> _free = [];
    private readonly HashSet<SessionId> _sessions = [];
    private readonly Signal _ended = new();
    private RowFormat? _format;

    /// <summary>Whether a step is under way.</summary>
    public bool IsBusy
    {
        get
        {
            lock (_gate)
                return _running.Count > 0;
        }
    }

    /// <summary>Until the input ends or it is cancelled. Its steps and sessions have ended then.</summary>
    /// <exception cref="IOException">The link broke, or the other end broke its rules.</exception>
    public async Task RunAsync(Stream input, Stream output, CancellationToken cancellationToken)
    {
        using var heart = new HeartbeatTimer(time, StreamContract.MaxIdleBeats, () => IsBusy, Beat);
        try
        {
            await _link.RunAsync(input, output, Receive, cancellationToken);
        }
        finally
        {
            lock (_gate)
                foreach (var slot in _running.Values)
                    slot.Step.Cancellation.Cancel();
            while (IsBusy)
                await _ended.WaitAsync();
            foreach (var session in _sessions)
                stage.Release(session);
        }

        void Receive(LinkMessage message, ReadOnlySpan<byte> body)
        {
            heart.OnStep();
            lock (_gate)
                Take(message, body);
        }
    }

    private void Beat(int beats)
    {
        if (beats == 1 && stage.Stalled < MaxStall)
            _link.Send(new(LinkKind.Heartbeat));
    }

    private void Take(LinkMessage message, ReadOnlySpan<byte> body)
    {
        var step = _running.GetValueOrDefault(message.Step)?.Step;
        switch (message.Kind)
        {
            case LinkKind.Hello when _format is null:
                Greet(LinkHello.Read(body, _role.Facts.Layers, _role.Width));
                break;
            case LinkKind.Step when _format is { } format && step is null && _running.Count < MaxSteps && _sessions.Count < MaxSessions:
                Start(_free.TryPop(out var slot) ? slot : new(this, new(_link, format, _role.Facts, time)), message, body);
                break;
            case LinkKind.Rows when step is not null:
                step.OnRows(message.Position, body);
                stage.Wake(step.Request.Session);
                break;
            case LinkKind.Needs when step is not null:
                step.OnTaken(message.Position);
                stage.Wake(step.Request.Session);
                break;
            case LinkKind.Cancel:
                step?.Cancellation.Cancel();
                break;
            case LinkKind.Release when body.Length == sizeof(ulong):
                if (new SessionId(BinaryPrimitives.ReadUInt64LittleEndian(body)) is var session && _sessions.Remove(session))
                    stage.Release(session);
                break;
            case LinkKind.Rows or LinkKind.Needs or LinkKind.Heartbeat:
                break;
            default:
                throw new IOException($"A message of the kind {message.Kind} is not allowed now.");
        }
    }

    private void Greet(LinkHello hello)
    {
        var places = _role.Places;
        (_format, _role.Stages) = (hello.Rows, hello.Stages);
        if (_role.Facts.IsLast)
            hello = hello with
            {
                MessageEnds = [.. Enumerable.Range(0, _role.Facts.Vocabulary).Where(places.EndsMessage).Take(LinkHello.MaxMessageEnds)],
                HasPreamble = places.HasPreamble,
            };
        else
            (places.EndsMessage, places.HasPreamble) = (hello.MessageEnds.ToHashSet().Contains, hello.HasPreamble);
        _link.Send(new(LinkKind.Hello), hello.ToBytes());
    }

    private void Start(Slot slot, LinkMessage message, ReadOnlySpan<byte> body)
    {
        var step = slot.Step;
        step.Begin(message, body);
        // Only the last stage has scores. Another would take their lack for a reason to read a cached prompt again.
        if (!_role.Facts.IsLast && step.Request.Position == 0)
            step.Request.Scores = 0;
        _running.Add(step.Id, slot);
        _sessions.Add(step.Request.Session);
        slot.Await(stage.StepAsync(step.Request, step.Reply, step, step.Cancellation.Token));
    }

    private void Finish(Slot slot)
    {
        lock (_gate)
        {
            _running.Remove(slot.Step.Id);
            slot.Step.End();
            _free.Push(slot);
        }
        _ended.Set();
    }

    /// <summary>Awaits a step without a task of its own.</summary>
    private sealed class Slot(StageServer server, StageStep step)
    {
        private ConfiguredValueTaskAwaitable.ConfiguredValueTaskAwaiter _awaiter;
        private Action? _onEnded;

        public StageStep Step => step;

        public void Await(ValueTask running)
        {
            _awaiter = running.ConfigureAwait(false).GetAwaiter();
            _awaiter.UnsafeOnCompleted(_onEnded ??= OnEnded);
        }

        private void OnEnded()
        {
            try
            {
                _awaiter.GetResult();
            }
            catch (OperationCanceledException)
            {
                // Nobody waits for its reply.
            }
            server.Finish(this);
        }
    }
}
