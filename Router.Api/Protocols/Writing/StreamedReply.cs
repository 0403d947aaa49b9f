using System.Runtime.ExceptionServices;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Governance.Http.Doors;
using Mesh.Serving.Answers;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Writing;

/// <summary>The events of one request as a stream. The response begins with its first event or keep-alive, so a failure before that still has its own status.</summary>
internal sealed partial class StreamedReply(
    IReplyChannel channel, AnswerFormat format, AnswerBuffers buffers, ILogger log, IStreamJournal? journal = null) : Reply(channel, format, buffers)
{
    private Wire? _wire;   // null until the request waits for its model or has its places in the queue
    private KeepAlive? _keepAlive;
    private bool[]? _isOpen;   // for each choice, whether its stream has begun; null until there is a completion
    private bool _hasBegun;

    /// <summary>A door gets the code of an error before its event.</summary>
    public bool TellsErrorCode { get; init; }

    protected override bool HasSent => _wire?.Events.IsEmpty == false;

    public override async Task SendAsync(Func<Task> answer)
    {
        Exception? fault = null;
        try
        {
            await answer();
        }
        catch (Exception e) when (_wire is not null)
        {
            fault = e;
        }
        using var wire = _wire!;
        try
        {
            await StopKeepAliveAsync();
            if (fault is null)
                Format.End(wire.Events, Completion);
            else if (!wire.Answer.ReaderGone.IsCancellationRequested)   // else nobody is there to tell
                Fail(wire, fault);
        }
        finally
        {
            await wire.Answer.Writer.CompleteAsync();
            await wire.Sending;
        }
        if (wire.Answer.IsCut && (fault is not null || wire.Answer.HasDropped) && !wire.Answer.ReaderGone.IsCancellationRequested)
            await EndHaltedAsync(wire);
    }

    public override async ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
    {
        if (next is AnswerEvent.Grown or AnswerEvent.Closed or AnswerEvent.Progressed or AnswerEvent.ToolStep)
        {
            await _wire!.Events.EnterAsync(cancellationToken);
            try
            {
                if (Write(_wire, next) && (await _wire.Events.FlushAsync(cancellationToken)).IsCompleted)
                    throw new OperationCanceledException("The client disconnected.");
            }
            finally
            {
                _wire.Events.Leave();
            }
            return;
        }
        if (next is AnswerEvent.Finished)
            await StopKeepAliveAsync();
        if (next is AnswerEvent.Loading or AnswerEvent.Started && _wire is null)
        {
            _wire = new(Buffers.Bounded(Channel, Format.StreamType, CancellationToken.None), Format.StreamType);
            Format.Prepare(_wire.Events);
            _keepAlive = new(_wire.Events, Ping, Format.FirstKeepAlive, Buffers.Time, Channel.Aborted);
        }
        await (_wire is null ? base.WriteAsync(next, cancellationToken) : TakeAsync(_wire, next, cancellationToken));
    }

    /// <summary>In turn with the keep-alive, which may send the headers or begin the stream at any moment.</summary>
    private async ValueTask TakeAsync(Wire wire, AnswerEvent next, CancellationToken cancellationToken)
    {
        await wire.Events.EnterAsync(Channel.Aborted);
        try
        {
            await base.WriteAsync(next, cancellationToken);
            if (next is not AnswerEvent.Started)
                return;
            wire.Answer.CutAt(Completion.Halted);
            _isOpen ??= new bool[Completion.Choices.Count];
        }
        finally
        {
            wire.Events.Leave();
        }
    }

    /// <returns>False where <see cref="AnswerEvent.Closed"/> follows at once: both go out together.</returns>
    private bool Write(Wire wire, AnswerEvent next)
    {
        if (next is AnswerEvent.Progressed(var reading, var progress))
        {
            Begin();
            Format.Progress(wire.Events, Completion, reading, progress);
            // To a door it is a keep-alive: an event that may have a number, and has no token.
            journal?.OnPinged(wire.Events);
            return true;
        }
        if (next is AnswerEvent.ToolStep step)
        {
            Begin();
            Open(wire, Completion.Choices[0]);
            Format.Tools.Add(step);
            Format.Step(wire.Events, Completion, step);
            return true;
        }
        if (next is not AnswerEvent.Grown(var choice, var withdrawal))
        {
            Format.Close(wire.Events, Completion, ((AnswerEvent.Closed)next).Choice);
            journal?.OnStepped(wire.Events);
            return true;
        }
        Begin();
        journal?.OnStep(wire.Events, choice);
        Open(wire, choice);
        if (withdrawal is not null)
            Format.TakeBack(wire.Events, Completion, choice, withdrawal);
        if (choice.HasNews)
            Format.Add(wire.Events, Completion, choice);
        if (choice.Finish != FinishReason.None)
            return false;
        journal?.OnStepped(wire.Events);
        return true;
    }

    private void Open(Wire wire, CompletionChoice choice)
    {
        if (!_isOpen![choice.Index])
            Format.Open(wire.Events, Completion, choice);
        _isOpen[choice.Index] = true;
    }

    private void Ping()
    {
        // A ping may have a number, which is right only after the replay.
        if (journal is not JournalReplay)
            Begin();
        _wire!.Events.KeepAlive();
        journal?.OnPinged(_wire.Events);
    }

    private void Begin()
    {
        if (!HasSent && _isOpen is not null)
            NameLoss(Completion.Loss);
        if (_wire!.Events.IsEmpty)
            Format.Accept(_wire.Events);
        if (_hasBegun || _isOpen is null)
            return;
        journal?.OnBeginning(_wire.Events, Completion, Format);
        Format.Begin(_wire.Events, Completion);
        journal?.OnBegun(_wire.Events);
        _hasBegun = true;
    }

    private void Fail(Wire wire, Exception fault)
    {
        var error = fault as ApiException;
        wire.Events.Mute(false);
        if (HasSent || (error?.Overflow is not null && Format.StreamsOverflow))
            Begin();
        if (wire.Events.IsEmpty)
            ExceptionDispatchInfo.Throw(fault);
        if (error is null)
            LogDefect(fault, _isOpen is null ? Channel.Id : Completion.Id);
        if (!wire.Answer.IsCut)
            WriteError(wire.Events, error ?? ApiErrors.Internal());
    }

    private void WriteError(EventStream events, ApiException error)
    {
        if (TellsErrorCode)
        {
            events.BeginAside(DoorErrors.CodePrefix).WriteStringValue(error.Code ?? error.Type);
            events.End();
        }
        Format.Fail(events, error);
    }

    /// <summary>What the reader had not taken yet is gone: the next thing it reads is that the mesh was halted.</summary>
    private async Task EndHaltedAsync(Wire wire)
    {
        if (!Channel.HasStarted)
            throw ApiErrors.Halted();
        wire.Events.GoOn(wire.Answer.LastWord);
        WriteError(wire.Events, ApiErrors.Halted());
        await wire.Answer.EndAsync();
    }

    private ValueTask StopKeepAliveAsync() => Interlocked.Exchange(ref _keepAlive, null)?.DisposeAsync() ?? default;

    [LoggerMessage(LogLevel.Error, "Completion {Id} failed in mid-stream")]
    private partial void LogDefect(Exception e, string id);

    /// <summary>The way to the reader.</summary>
    private sealed class Wire(AnswerBuffer answer, string contentType) : IDisposable
    {
        public AnswerBuffer Answer { get; } = answer;
        public EventStream Events { get; } = new(answer.Writer, contentType);
        public Task Sending { get; } = answer.SendAsync();

        public void Dispose()
        {
            Events.Dispose();
            Answer.Dispose();
        }
    }
}
