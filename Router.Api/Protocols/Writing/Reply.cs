using Mesh.Contracts.Labels;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Http;
using Router.Api.Http.Live;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Writing;

/// <summary>The events of one request as one JSON document, sent when all is there.</summary>
internal class Reply(HttpContext context, AnswerFormat format, AnswerBuffers buffers) : IAnswerSink
{
    private const string LabelHeader = "x-mesh-label", OverrideHeader = "x-mesh-override", FallbackHeader = "x-mesh-fallback";

    protected HttpContext Context => context;
    protected AnswerFormat Format => format;
    protected AnswerBuffers Buffers => buffers;

    /// <summary>Set by <see cref="AnswerEvent.Started"/>.</summary>
    protected Completion Completion { get; private set; } = null!;

    /// <summary>The header cannot name a better label than this. A stream sends it before any tool has run.</summary>
    public Label LeastLabel { get; init; }

    /// <summary>Whether it is too late for headers.</summary>
    protected virtual bool HasSent => false;

    public virtual async Task SendAsync(IAnswerServer server, AnswerRequest request)
    {
        await server.AnswerAsync(request, this, RequestCancellation.TokenOf(context));
        await buffers.SendWholeAsync(context, json => format.WriteWhole(json, Completion), Completion.Halted);
    }

    /// <summary>Counts the answer for the machine whose door asked, also if it did not come to its end.</summary>
    public void CountUsage()
    {
        if (Completion is not null)
            DoorUsage.Count(context, Completion.Usage.Prompt + Completion.Discarded.PromptTokens,
                Completion.Usage.Completion + Completion.Discarded.CompletionTokens);
    }

    public virtual ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
    {
        switch (next)
        {
            case AnswerEvent.Labelled(var label):
                format.OnLabel(label);
                if (HasSent)
                    break;
                context.Response.Headers[LabelHeader] = label.Label.Join(LeastLabel).Name();
                if (label.Override is { } used)
                    context.Response.Headers[OverrideHeader] = used.Id;
                break;
            case AnswerEvent.Noted(var name, var note):
                format.OnNote(name, note);
                if (name == MemoryHeaders.Note && !HasSent)
                    MemoryHeaders.NameUsed(context.Response, note);
                if (name == MemoryHeaders.LeftOutNote && !HasSent)
                    WarningHeader.Add(context.Response, [MemoryHeaders.Note]);
                break;
            case AnswerEvent.Shortened(var loss):
                NameLoss(loss);
                break;
            case AnswerEvent.Started(var completion):
                Completion = completion;
                if (!HasSent)
                    WarningHeader.Add(context.Response, completion.Ignored);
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
        LossHeaders.Set(context.Response, LossHeaders.DroppedMessages, loss.DroppedMessages);
        LossHeaders.Set(context.Response, LossHeaders.TruncatedInputs, loss.TruncatedInputs);
    }

    private void NameFallback(Completion completion)
    {
        if (completion.Fallback is { } fallback && !HasSent)
            context.Response.Headers[FallbackHeader] = fallback.Model;
    }
}
