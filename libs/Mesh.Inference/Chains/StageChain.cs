using System.Runtime.CompilerServices;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Inference.Decoding;

namespace Mesh.Inference.Chains;

/// <param name="Stage">Whose link it was, from 0.</param>
/// <param name="Reason">A sentence.</param>
public sealed record ChainBreak(int Stage, string Reason);

/// <summary>
/// Performs steps on the stages of a split model. Each stage batches and caches by itself, so sessions and the chunks of a prompt are in different stages at once.
/// The first link that fails breaks the chain for good. Safe for concurrent use.
/// </summary>
public sealed class StageChain : IAsyncDisposable
{
    /// <summary>No stage may have larger batches.</summary>
    public const int MaxBatchTokens = 512;

    internal const int MaxSteps = 1024;

    /// <summary>Prompts whose rows may be on their way at once. A fast stage would otherwise fill the memory of a slow one.</summary>
    private const int MaxPrompts = 4;

    /// <summary>A prompt of so few rows does not count, and so never waits for long ones.</summary>
    private const int ShortPrompt = 2 * PromptChunk.Tile;

    private readonly Lock _gate = new();
    private readonly ChainLink[] _links;
    private readonly RowFormat _format;
    private readonly int _vocabulary;
    private readonly TimeProvider _time;
    private readonly Dictionary<uint, ChainStep> _running = [];
    private readonly Stack<ChainStep> _free = [];

    /// <summary>Oldest first. The first stage has got only the first <see cref="MaxPrompts"/>.</summary>
    private readonly List<ChainStep> _prompts = [];

    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<ChainBreak> _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _end = new();
    private readonly HeartbeatTimer _heart;
    private readonly Action<object?> _cancel;
    private readonly Task _serving;
    private uint _lastId;

    /// <param name="links">In the order of their layers.</param>
    public StageChain(IEnumerable<ChainLink> links, RowFormat format, int vocabulary, TimeProvider time)
    {
        (_links, _format, _vocabulary, _time) = ([.. links], format, vocabulary, time);
        _cancel = step =>
        {
            lock (_gate)
                End((ChainStep)step!, isAnswered: false);
        };
        _heart = new(time, StreamContract.MaxIdleBeats, IsBusy, _ => Beat());
        _links[^1].Link.Send(new(LinkKind.Hello), new LinkHello(LinkHello.Current, _links.Length, _links[^1].Layers, format, [], false).ToBytes());
        _serving = Task.WhenAll(_links.Select((_, stage) => Task.Run(() => ServeAsync(stage))));
    }

    public IReadOnlyList<ChainLink> Links => _links;

    /// <summary>Completes when all stages have answered, or the chain has broken. Steps must wait for it.</summary>
    public Task Opened => _opened.Task;

    public Task<ChainBreak> Broken => _broken.Task;

    /// <summary>As <see cref="Contracts.Experts.IExpertChannel.StepAsync"/>, for a step with tokens.</summary>
    /// <returns>False: the chain has broken, and the reply says nothing.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken) =>
        // A stage whose decode has failed has a new context by now, and needs its input again.
        await TryStepAsync(request, reply, cancellationToken)
        && (reply.Status != StepStatus.Failed || await TryStepAsync(request, reply, cancellationToken));

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> TryStepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        ChainStep? step;
        ValueTask<bool> answer;
        lock (_gate)
        {
            reply.Reset(request.Session, request.Turn, StepStatus.Busy);
            if (Broken.IsCompleted || _running.Count == MaxSteps)
                return !Broken.IsCompleted;
            if (!_free.TryPop(out step))
                step = new(_links, _format, _vocabulary, _time);
            answer = step.Begin(++_lastId, request, reply);
            _running.Add(step.Id, step);
        }
        _heart.OnStep();
        bool isAnswered;
        using (cancellationToken.UnsafeRegister(_cancel, step))
            isAnswered = await answer;
        lock (_gate)
            _free.Push(step);
        if (!isAnswered)
            cancellationToken.ThrowIfCancellationRequested();
        return isAnswered;
    }

    public void Release(SessionId session)
    {
        Span<byte> body = stackalloc byte[sizeof(ulong)];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64LittleEndian(body, session.Value);
        foreach (var link in _links)
            link.Link.Send(new(LinkKind.Release), body);
    }

    /// <summary>Gives up all steps, unless it has broken before.</summary>
    public void Break(int stage, string reason)
    {
        lock (_gate)
        {
            if (!_broken.TrySetResult(new(stage, reason)))
                return;
            _opened.TrySetResult();
            _prompts.Clear();
            foreach (var step in _running.Values.ToArray())
                End(step, isAnswered: false);
        }
    }

    /// <summary>Ends the links. The stages stay loaded.</summary>
    public async ValueTask DisposeAsync()
    {
        Break(0, "The chain was closed.");
        _heart.Dispose();
        await _end.CancelAsync();
        await _serving;
    }

    private async Task ServeAsync(int stage)
    {
        try
        {
            await using var stream = _links[stage].Stream;
            await _links[stage].Link.RunAsync(stream, stream, Receive, _end.Token);
            Break(stage, "It closed its link.");
        }
        catch (Exception fault)
        {
            Break(stage, fault.Message);
        }

        void Receive(LinkMessage message, ReadOnlySpan<byte> body)
        {
            lock (_gate)
                Take(stage, message, body);
        }
    }

    private void Take(int stage, LinkMessage message, ReadOnlySpan<byte> body)
    {
        _links[stage].Silence = 0;
        var step = _running.GetValueOrDefault(message.Step);
        switch (message.Kind)
        {
            case LinkKind.Hello when !_links[stage].IsGreeted:
                OnHello(stage, LinkHello.Read(body, _links[stage].Layers, _format.Width));
                break;
            case LinkKind.Needs when body.IsEmpty:
                var rows = step?.OnNeeds(stage, message.Position) ?? 0;
                if (rows > ShortPrompt)
                    _prompts.Add(step!);
                if (rows > 0 && (rows <= ShortPrompt || _prompts.Count <= MaxPrompts))
                    step!.Open(0);
                break;
            case LinkKind.Rows:
                step?.OnRows(stage, message, body);
                break;
            case LinkKind.Reply when step is not null:
                step.OnReply(stage, message, body);
                End(step, isAnswered: true);
                break;
            case LinkKind.Reply:
            case LinkKind.Heartbeat when body.IsEmpty:
                break;
            default:
                throw new IOException($"It sent a message of the kind {message.Kind} with {body.Length} bytes, which is not allowed.");
        }
    }

    private void OnHello(int stage, LinkHello hello)
    {
        _links[stage].IsGreeted = true;
        if (stage == _links.Length - 1)
            foreach (var link in _links[..^1])
                link.Link.Send(new(LinkKind.Hello), (hello with { Stages = _links.Length, Layers = link.Layers, Rows = _format }).ToBytes());
        if (Array.TrueForAll(_links, link => link.IsGreeted))
            _opened.TrySetResult();
    }

    private void End(ChainStep step, bool isAnswered)
    {
        if (!_running.Remove(step.Id))
            return;
        step.End(isAnswered);
        if (_prompts.IndexOf(step) is not (>= 0 and var place))
            return;
        _prompts.RemoveAt(place);
        if (place < MaxPrompts && _prompts.Count >= MaxPrompts)
            _prompts[MaxPrompts - 1].Open(0);
    }

    private bool IsBusy()
    {
        lock (_gate)
            return _running.Count > 0 || !Opened.IsCompleted;
    }

    /// <summary>A heartbeat also keeps the lease of a machine that has nothing else to read.</summary>
    private void Beat()
    {
        lock (_gate)
            for (var stage = 0; stage < _links.Length && IsBusy(); stage++)
            {
                _links[stage].Link.Send(new(LinkKind.Heartbeat));
                if (++_links[stage].Silence > StreamContract.MostSilent)
                    Break(stage, $"It has been silent for {StreamContract.MostSilent} seconds.");
            }
    }
}
