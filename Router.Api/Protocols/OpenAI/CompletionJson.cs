using System.Text.Json;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Router.Api.Http.Json;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI;

/// <summary>The parts of the JSON that both kinds of completion share.</summary>
internal static class CompletionJson
{
    private static readonly JsonEncodedText Stop = JsonEncodedText.Encode("stop"), Length = JsonEncodedText.Encode("length"), Receipt = JsonEncodedText.Encode("mesh.receipt");

    public static void WriteHead(Utf8JsonWriter json, Completion completion, JsonEncodedText kind)
    {
        json.WriteStartObject();
        json.WriteString(Names.Id, completion.Id);
        json.WriteString(Names.Object, kind);
        json.WriteNumber(Names.Created, completion.Created);
        json.WriteString(Names.Model, completion.Settings.Model);
        json.WriteString(Names.SystemFingerprint, completion.SystemFingerprint);
    }

    /// <summary>Ends what <see cref="WriteHead"/> began, for a chunk: its usage is null where it is asked for at the end.</summary>
    /// <param name="isLast">Of an answer: it says the label, if that was asked for.</param>
    public static void WriteChunkTail(Utf8JsonWriter json, Completion completion, bool isLast = false)
    {
        if (isLast)
            AnswerLabelJson.Write(json, completion);
        if (completion.Settings.IncludeUsage)
            json.WriteNull(Names.Usage);
        json.WriteEndObject();
    }

    /// <summary>The event of a stream with the receipt. It has no choices, so that a client that looks only at those reads past it.</summary>
    public static void WriteReceipt(Utf8JsonWriter json, Completion completion)
    {
        WriteHead(json, completion, Receipt);
        json.WriteStartArray(Names.Choices);
        json.WriteEndArray();
        WriteChunkTail(json, completion, isLast: true);
    }

    public static void WriteFinish(Utf8JsonWriter json, FinishReason reason)
    {
        if (reason == FinishReason.None)
            json.WriteNull(Names.FinishReason);
        else
            json.WriteString(Names.FinishReason, reason == FinishReason.Stop ? Stop : Length);
    }

    public static void WriteUsage(Utf8JsonWriter json, Completion completion)
    {
        var (prompt, answer) = (completion.PromptTokens, completion.CompletionTokens);
        json.WriteStartObject(Names.Usage);
        json.WriteNumber(Names.PromptTokens, prompt);
        json.WriteNumber(Names.CompletionTokens, answer);
        json.WriteNumber(Names.TotalTokens, prompt + answer);
        json.WriteStartObject("prompt_tokens_details"u8);
        json.WriteNumber("cached_tokens"u8, completion.CachedTokens);
        json.WriteEndObject();
        if (completion.Settings.Thoughts is not null)
        {
            json.WriteStartObject("completion_tokens_details"u8);
            json.WriteNumber(Names.ReasoningTokens, completion.ThoughtTokens);
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }
}
