using Mesh.Contracts.Labels;
using Mesh.Features;
using Mesh.Serving.Answers;
using Router.Api.Http;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Writing;

/// <summary>The events of one request as one JSON document, sent when all is there.</summary>
internal class Reply(IReplyChannel channel, AnswerFormat format, AnswerBuffers buffers) : IAnswerSink
{
    private const string LabelHeader = "x-mesh-label", OverrideHeader = "x-mesh-override", FallbackHeader = "x-mesh-fallback";

    protected IReplyChannel Channel => channel;
    protected AnswerFormat Format => format;
    protected AnswerBuffers Buffers => buffers;

    /// <summary>Set by <see cref="AnswerEvent.Started"/>.</summary>
    public Completion Completion { get; private set; } = null!;

    /// <summary>The header cannot name a better label than this. A stream sends it before any tool has run.</summary>
    public Label LeastLabel { get; init; }

    /// <summary>Whether it is too late for headers.</summary>
    protected virtual bool HasSent => false;

    /// <param name="answer">Writes the request's events to this reply.</param>
    public virtual async Task SendAsync(Func<Task> answer)
    {
        await answer();
        await buffers.SendWholeAsync(channel, json => format.WriteWhole(json, Completion), Completion.Halted);
    }

    public virtual ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
    {
        switch (next)
        {
            case AnswerEvent.Labelled(var label):
                format.OnLabel(label);
                if (HasSent)
                    break;
                channel.Headers[LabelHeader] = label.Label.Join(LeastLabel).Name();
                if (label.Override is { } used)
                    channel.Headers[OverrideHeader] = used.Id;
                break;
            case AnswerEvent.Noted(var name, var note):
                format.OnNote(name, note);
                if (name == MemoryNotes.Used && !HasSent)
                    MemoryHeaders.NameUsed(channel.Headers, note);
                if (name == MemoryNotes.LeftOut && !HasSent)
                    WarningHeader.Add(channel.Headers, [MemoryNotes.Used]);
                if (name is FileNotes.Searched or FileNotes.Warnings && !HasSent)
                    WarningHeader.Add(channel.Headers, ["files"]);
                break;
            case AnswerEvent.Shortened(var loss):
                NameLoss(loss);
                break;
            case AnswerEvent.Started(var completion):
                Completion = completion;
                if (!HasSent)
                    WarningHeader.Add(channel.Headers, completion.Ignored);
                NameFallback(completion);
                NameLoss(completion.Loss);
                break;
            case AnswerEvent.ToolStep step:
                format.Tools.Add(step);
                break;
            case AnswerEvent.Finished(var completion):
                NameFallback(completion);
                NameLoss(completion.Loss);
                return format.CompleteAsync(completion, cancellationToken);
            case AnswerEvent.Receipt(var json):
                format.OnReceipt(json);
                break;
        }
        return ValueTask.CompletedTask;
    }

    protected void NameLoss(PromptLoss loss)
    {
        if (HasSent)
            return;
        LossHeaders.Set(channel.Headers, LossHeaders.DroppedMessages, loss.DroppedMessages);
        LossHeaders.Set(channel.Headers, LossHeaders.TruncatedInputs, loss.TruncatedInputs);
    }

    private void NameFallback(Completion completion)
    {
        if (completion.Fallback is { } fallback && !HasSent)
            channel.Headers[FallbackHeader] = fallback.Model;
    }
}
