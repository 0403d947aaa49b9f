using System.Buffers;
using System.Text;
using System.Text.Json;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;
using Mesh.Serving.Requests;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Chat;

/// <summary>OpenAI's <c>chat.completion</c> and <c>chat.completion.chunk</c>.</summary>
internal sealed class ChatFormat : ChunkFormat
{
    private static readonly JsonEncodedText Whole = JsonEncodedText.Encode("chat.completion"), Chunk = JsonEncodedText.Encode("chat.completion.chunk");

    /// <summary>Of all rounds, for its citations. A stream without a search keeps none.</summary>
    private ArrayBufferWriter<byte>? _text;

    public static ChatFormat For(AnswerRequest request)
    {
        var format = new ChatFormat();
        if (request.Hosted is { Unknown.Count: > 0 } hosted)
            format.OnNote(AnswerEvent.Noted.ToolWarnings, JsonSerializer.SerializeToUtf8Bytes(hosted.Warnings));
        return format;
    }

    public override void Open(EventStream events, Completion completion, CompletionChoice choice)
    {
        var json = events.Begin();
        WriteChunkHead(json, completion, choice);
        json.WriteString(Names.Role, Names.Assistant);
        if (completion.Settings.Form.Tools?.IsForced == true)
            json.WriteNull(Names.Content);   // no text will come
        else
            json.WriteString(Names.Content, ""u8);
        json.WriteNull(Names.Refusal);
        json.WriteEndObject();
        json.WriteNull(Names.LogProbs);
        WriteChunkTail(json, completion, FinishReason.None);
        events.End();
    }

    public override void Progress(EventStream events, Completion completion, CompletionChoice choice, PromptProgress progress)
    {
        var json = events.Begin();
        WriteChunkHead(json, completion, choice);
        json.WriteString(Names.Role, Names.Assistant);
        json.WriteNull(Names.Content);
        json.WriteEndObject();
        json.WriteNull(Names.LogProbs);
        json.WriteNull(Names.FinishReason);
        json.WriteEndObject();
        json.WriteEndArray();
        WriteProgress(json, progress);
        CompletionJson.WriteChunkTail(json, completion);
        events.End();
    }

    public override void Step(EventStream events, Completion completion, AnswerEvent.ToolStep step)
    {
        if (step is not AnswerEvent.Called(var call))
            return;
        var json = events.Begin();
        WriteChunkHead(json, completion, completion.Choices[0]);
        json.WriteEndObject();
        json.WriteNull(Names.LogProbs);
        json.WriteNull(Names.FinishReason);
        json.WriteEndObject();
        json.WriteEndArray();
        json.WritePropertyName(Names.Mesh);
        JsonSerializer.Serialize(json, new { call = HostedCallJson.Of(call) });
        CompletionJson.WriteChunkTail(json, completion);
        events.End();
    }

    protected override void WriteChunk(Utf8JsonWriter json, Completion completion, CompletionChoice choice)
    {
        if (completion.Request.Hosted is { Searches: true } || Tools.Sources.Count > 0)
            (_text ??= new()).Write(choice.Text);
        WriteChunkHead(json, completion, choice);
        WriteThought(json, choice);
        if (choice.Text.Length > 0 || (choice.Calls.Count == 0 && choice.Thought.IsEmpty))
            json.WriteString(Names.Content, choice.Text);
        ToolCallJson.WriteDelta(json, choice);
        json.WriteEndObject();
        LogProbabilityJson.WriteChat(json, completion, choice);
        json.WriteNull(Names.FinishReason);
        json.WriteEndObject();
        json.WriteEndArray();
        TraceJson.Write(json, completion, choice);
        CompletionJson.WriteChunkTail(json, completion);
    }

    protected override void WriteClosing(Utf8JsonWriter json, Completion completion, CompletionChoice choice)
    {
        WriteChunkHead(json, completion, choice);
        WriteAnnotations(json, _text is null ? [] : _text.WrittenSpan);
        json.WriteEndObject();
        json.WriteNull(Names.LogProbs);
        WriteChunkTail(json, completion, choice.Finish, EndsInCalls(choice));
    }

    protected override void WriteUsage(Utf8JsonWriter json, Completion completion)
    {
        CompletionJson.WriteHead(json, completion, Chunk);
        json.WriteStartArray(Names.Choices);
        json.WriteEndArray();
        CompletionJson.WriteUsage(json, completion);
        json.WriteEndObject();
    }

    public override void WriteWhole(Utf8JsonWriter json, Completion completion)
    {
        CompletionJson.WriteHead(json, completion, Whole);
        json.WriteStartArray(Names.Choices);
        foreach (var choice in completion.Choices)
        {
            json.WriteStartObject();
            json.WriteNumber(Names.Index, choice.Index);
            json.WriteStartObject(Names.Message);
            json.WriteString(Names.Role, Names.Assistant);
            var rounds = Tools.With(choice).OfType<AnswerEvent.RoundEnded>().Select(round => round.Choice).ToList();
            byte[] text = [.. rounds.SelectMany(round => round.Text.ToArray())], thought = [.. rounds.SelectMany(round => round.Thought.ToArray())];
            if (thought.Length > 0)
                json.WriteString(Names.ReasoningContent, thought);
            if (text.Length > 0 || !ToolCallJson.AreThere(choice))
                json.WriteString(Names.Content, text);
            else
                json.WriteNull(Names.Content);
            WriteAnnotations(json, text);
            json.WriteNull(Names.Refusal);
            ToolCallJson.WriteWhole(json, choice);
            json.WriteEndObject();
            LogProbabilityJson.WriteChat(json, completion, choice);
            WriteFinish(json, choice.Finish, EndsInCalls(choice));
            TraceJson.Write(json, completion, choice);
            json.WriteEndObject();
        }
        json.WriteEndArray();
        CompletionJson.WriteUsage(json, completion);
        if (Tools.Calls.Any())
            OnNote("calls", JsonSerializer.SerializeToUtf8Bytes(Tools.Calls.Select(HostedCallJson.Of)));
        WriteMesh(json, completion);
        json.WriteEndObject();
    }

    private bool EndsInCalls(CompletionChoice choice) =>
        (choice.EndedInCalls && ToolCallJson.AreThere(choice)) || Tools.Calls.Any(call => call.Status == CallStatus.Waiting);

    private void WriteAnnotations(Utf8JsonWriter json, ReadOnlySpan<byte> text)
    {
        if (Tools.Sources.Count > 0)
            HostedCallJson.WriteAnnotations(json, Citations.In(Encoding.UTF8.GetString(text), Tools.Sources));
    }

    private static void WriteThought(Utf8JsonWriter json, CompletionChoice choice)
    {
        if (!choice.Thought.IsEmpty)
            json.WriteString(Names.ReasoningContent, choice.Thought);
    }

    private static void WriteFinish(Utf8JsonWriter json, FinishReason reason, bool inCalls)
    {
        if (inCalls)
            json.WriteString(Names.FinishReason, Names.ToolCalls);
        else
            CompletionJson.WriteFinish(json, reason);
    }

    /// <summary>Up to and into <c>delta</c>.</summary>
    private static void WriteChunkHead(Utf8JsonWriter json, Completion completion, CompletionChoice choice)
    {
        CompletionJson.WriteHead(json, completion, Chunk);
        json.WriteStartArray(Names.Choices);
        json.WriteStartObject();
        json.WriteNumber(Names.Index, choice.Index);
        json.WriteStartObject(Names.Delta);
    }

    private void WriteChunkTail(Utf8JsonWriter json, Completion completion, FinishReason reason, bool inCalls = false)
    {
        WriteFinish(json, reason, inCalls);
        json.WriteEndObject();
        json.WriteEndArray();
        if (reason != FinishReason.None)
            WriteMesh(json, completion);
        else if (completion.Loss != default)
        {
            // In the first chunk too, since an answer that is stopped has no last one.
            json.WriteStartObject(Names.Mesh);
            WriteLoss(json, completion.Loss);
            json.WriteEndObject();
        }
        CompletionJson.WriteChunkTail(json, completion);
    }
}
