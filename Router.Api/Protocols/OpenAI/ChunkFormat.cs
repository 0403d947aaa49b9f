using System.Text.Json;
using Mesh.Serving.Answers;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI;

/// <summary>What OpenAI's chat and text completions have in common as streams: chunks without a name, usage last where it is asked for, and <c>[DONE]</c>.</summary>
internal abstract class ChunkFormat : AnswerFormat
{
    private static readonly JsonEncodedText Receipt = JsonEncodedText.Encode("mesh.receipt");

    public override void Add(EventStream events, Completion completion, CompletionChoice choice)
    {
        WriteChunk(events.Begin(), completion, choice);
        events.End();
    }

    public override void TakeBack(EventStream events, Completion completion, CompletionChoice choice, Withdrawal withdrawal)
    {
        WithdrawalJson.Write(events.Begin(), completion, choice, withdrawal);
        events.End();
    }

    public override void Close(EventStream events, Completion completion, CompletionChoice choice)
    {
        WriteClosing(events.Begin(), completion, choice);
        events.End();
    }

    public override void End(EventStream events, Completion completion)
    {
        if (HasReceipt)
        {
            WriteReceipt(events.Begin(), completion);
            events.End();
        }
        if (completion.Settings.IncludeUsage)
        {
            WriteUsage(events.Begin(), completion);
            events.End();
        }
        events.Mark("[DONE]"u8);
    }

    /// <summary>A chunk with the text that is ready.</summary>
    protected abstract void WriteChunk(Utf8JsonWriter json, Completion completion, CompletionChoice choice);

    /// <summary>The chunk that says why an answer ended.</summary>
    protected abstract void WriteClosing(Utf8JsonWriter json, Completion completion, CompletionChoice choice);

    /// <summary>The last chunk: what was used.</summary>
    protected abstract void WriteUsage(Utf8JsonWriter json, Completion completion);

    /// <summary>The event of a stream with the receipt. It has no choices, so that a client that looks only at those reads past it.</summary>
    private void WriteReceipt(Utf8JsonWriter json, Completion completion)
    {
        CompletionJson.WriteHead(json, completion, Receipt);
        json.WriteStartArray(Names.Choices);
        json.WriteEndArray();
        WriteMesh(json, completion);
        CompletionJson.WriteChunkTail(json, completion);
    }
}
