using System.Buffers;
using System.Threading.Tasks.Sources;
using Mesh.Contracts.Steps;

namespace Mesh.Inference.Chains;

/// <summary>One step on its way through a chain. It checks what each stage sends, and passes it on. It is reused, and used under the chain's lock.</summary>
internal sealed class ChainStep(ChainLink[] links, RowFormat format, int vocabulary, TimeProvider time) : IValueTaskSource<bool>, IThreadPoolWorkItem
{
    private readonly ArrayBufferWriter<byte> _encoded = new();
    private readonly Place[] _places = new Place[links.Length];
    private ManualResetValueTaskSourceCore<bool> _source;
    private StepRequest _request = null!;
    private StepReply _reply = null!;
    private int _end;
    private long _begun;
    private bool _isPrompt, _isAnswered;

    public uint Id { get; private set; }

    /// <returns>True when it has its reply; false when it was given up.</returns>
    public ValueTask<bool> Begin(uint id, StepRequest request, StepReply reply)
    {
        (Id, _request, _reply, _end, _begun) = (id, request, reply, request.Position + request.TokenCount, time.GetTimestamp());
        _isPrompt = LinkMessage.IsPrompt(request);
        _source.Reset();
        _encoded.ResetWrittenCount();
        StepCodec.Write(request, _encoded);
        Array.Fill(_places, new() { NextRow = request.Position, Needed = _isPrompt ? -1 : request.Position });
        Open(_isPrompt ? links.Length - 1 : 0);
        return new(this, _source.Version);
    }

    /// <summary>Gives the step to a stage.</summary>
    public void Open(int stage, bool flushes = true)
    {
        (_places[stage].IsOpen, _places[stage].SentAt) = (true, time.GetTimestamp());
        links[stage].Link.Send(new(LinkKind.Step, Id, _places[stage].NextRow), _encoded.WrittenSpan, flushes);
    }

    /// <returns>The rows that the first stage has to compute, if only that one is still to be opened; else 0.</returns>
    /// <exception cref="IOException">The stage broke a rule, here and below.</exception>
    public int OnNeeds(int stage, int position)
    {
        ref var place = ref _places[stage];
        var isNew = place.Needed < 0;
        var most = !isNew ? stage > 0 ? _places[stage - 1].NextRow : -1 : stage == links.Length - 1 ? _end - 1 : place.NextRow;
        if (!_isPrompt || !place.IsOpen || position < Math.Max(_request.Position, place.Needed) || position > most)
            throw new IOException($"It asked for hidden states from position {position}, which does not fit its step.");
        place.Needed = position;
        if (stage == 0 || (stage == links.Length - 1 && !isNew))
            _request.OnProgress?.Invoke(new(_request.Session, _request.Turn, Math.Max(0, _places[0].Needed), position));
        if (stage == 0)
            return 0;
        if (!isNew)
        {
            links[stage - 1].Link.Send(new(LinkKind.Needs, Id, position));
            return 0;
        }
        _places[stage - 1].NextRow = position;
        if (stage > 1)
            Open(stage - 1);
        return stage == 1 ? _end - position : 0;
    }

    public void OnRows(int stage, LinkMessage message, ReadOnlySpan<byte> rows)
    {
        ref var place = ref _places[stage];
        var (count, input) = (format.Count(rows), stage == 0 ? _end : _places[stage - 1].NextRow);
        if (count == 0 || stage == links.Length - 1 || !place.IsOpen || place.Needed < 0 || message.Position != place.NextRow
            || place.NextRow + count > Math.Min(input, _places[stage + 1].Needed + LinkMessage.Window))
            throw new IOException($"It sent {rows.Length} bytes at position {message.Position}, which are not the hidden states of its step.");
        place.NextRow += count;
        if (!_places[stage + 1].IsOpen)
            Open(stage + 1, flushes: false);
        _places[stage + 1].SentAt = time.GetTimestamp();
        links[stage + 1].Link.Send(message with { Microseconds = 0 }, rows);
        if (place.NextRow == _end)
            Measure(stage, message);
    }

    public void OnReply(int stage, LinkMessage message, ReadOnlySpan<byte> body)
    {
        if (!StepCodec.TryRead(ref body, _reply, out var error))
            throw new IOException(error);
        if (!body.IsEmpty || !_places[stage].IsOpen || (_reply.Session, _reply.Turn) != (_request.Session, _request.Turn) || !IsSound(stage))
            throw new IOException("Its reply does not fit its step.");
        _reply.ComputeMicroseconds = (uint)Math.Min(uint.MaxValue, time.GetElapsedTime(_begun).TotalMicroseconds);
        // With the whole text, every stage can go on from what it has. So the router is asked only once.
        _reply.NeedFrom = 0;
        if (_reply.Status != StepStatus.Ok)
            return;
        _reply.Cached = Math.Clamp(_places[0].Needed, 0, _reply.Cached);
        Measure(stage, message);
    }

    /// <summary>The caller goes on in the thread pool, outside the chain's lock.</summary>
    public void End(bool isAnswered)
    {
        if (!isAnswered || _reply.Status != StepStatus.Ok)
            for (var stage = 0; stage < links.Length; stage++)
                if (_places[stage].IsOpen)
                    links[stage].Link.Send(new(LinkKind.Cancel, Id));
        (_isAnswered, _request, _reply) = (isAnswered, null!, null!);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
    }

    void IThreadPoolWorkItem.Execute() => _source.SetResult(_isAnswered);

    bool IValueTaskSource<bool>.GetResult(short token) => _source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    private bool IsSound(int stage)
    {
        if (_reply.Status != StepStatus.Ok)
            return _reply.Status <= StepStatus.Failed && (_reply.Status != StepStatus.NeedFrom || _request.Position > 0);
        foreach (var distribution in _reply.Distributions)
            if (!AreTokens(distribution.Ids) || !AreTokens(distribution.Extra.Ids))
                return false;
        return stage == links.Length - 1 && (stage == 0 || _places[stage - 1].NextRow == _end) && _reply.DistributionCount == _request.Drafts + 1
            && _reply.ScoreCount <= _request.Scores && _reply.ContinuationCount <= _request.Continuation && AreTokens(_reply.Continuation);
    }

    private bool AreTokens(ReadOnlySpan<int> ids) => !ids.ContainsAnyExceptInRange(0, vocabulary - 1);

    private void Measure(int stage, LinkMessage message)
    {
        if (!_isPrompt)
            links[stage].Learn(time.GetElapsedTime(_places[stage].SentAt), TimeSpan.FromMicroseconds(message.Microseconds));
    }

    /// <summary>How far the step is at one stage.</summary>
    private struct Place
    {
        public bool IsOpen;

        /// <summary>Positions: of the next row that it must send, and of the first that it still needs (-1 until it has said so).</summary>
        public int NextRow, Needed;

        /// <summary>When its last input left, as a timestamp.</summary>
        public long SentAt;
    }
}
