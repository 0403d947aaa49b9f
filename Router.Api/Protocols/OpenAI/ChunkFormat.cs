using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;
using Router.Api.Http.Errors;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI;

/// <summary>What OpenAI's chat and text completions have in common as streams: chunks without a name, usage last where it is asked for, and <c>[DONE]</c>.</summary>
internal abstract class ChunkFormat : ICompletionFormat
{
    public void Begin(EventStream events, Completion completion)
    {
    }

    public abstract void Open(EventStream events, Completion completion, CompletionChoice choice);

    public void Add(EventStream events, Completion completion, CompletionChoice choice)
    {
        WriteChunk(events.Begin(), completion, choice);
        events.End();
    }

    public void TakeBack(EventStream events, Completion completion, CompletionChoice choice, Withdrawal withdrawal)
    {
        WithdrawalJson.Write(events.Begin(), completion, choice, withdrawal);
        events.End();
    }

    public void Close(EventStream events, Completion completion, CompletionChoice choice)
    {
        WriteClosing(events.Begin(), completion, choice);
        events.End();
    }

    public void End(EventStream events, Completion completion)
    {
        if (completion.Receipt is not null)
        {
            CompletionJson.WriteReceipt(events.Begin(), completion);
            events.End();
        }
        if (completion.Settings.IncludeUsage)
        {
            WriteUsage(events.Begin(), completion);
            events.End();
        }
        events.Mark("[DONE]"u8);
    }

    public void Fail(EventStream events, Completion completion, ApiException error)
    {
        ErrorBody.Write(events.Begin(), error);
        events.End();
    }

    public abstract void WriteWhole(Utf8JsonWriter json, Completion completion);

    /// <summary>A chunk with the text that is ready.</summary>
    protected abstract void WriteChunk(Utf8JsonWriter json, Completion completion, CompletionChoice choice);

    /// <summary>The chunk that says why an answer ended.</summary>
    protected abstract void WriteClosing(Utf8JsonWriter json, Completion completion, CompletionChoice choice);

    /// <summary>The last chunk: what was used.</summary>
    protected abstract void WriteUsage(Utf8JsonWriter json, Completion completion);
}
