using System.Text.Json;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.OpenAI;

/// <summary>The parts of the JSON that both kinds of completion share.</summary>
internal static class CompletionJson
{
    private static readonly JsonEncodedText Stop = JsonEncodedText.Encode("stop"), Length = JsonEncodedText.Encode("length");

    public static void WriteHead(Utf8JsonWriter json, Completion completion, JsonEncodedText kind)
    {
        json.WriteStartObject();
        json.WriteString(Names.Id, completion.Id);
        json.WriteString(Names.Object, kind);
        json.WriteNumber(Names.Created, completion.Created);
        json.WriteString(Names.Model, completion.Settings.Model);
        json.WriteString(Names.SystemFingerprint, completion.SystemFingerprint);
        if (completion.Settings.Tier != ServiceTier.None)
            WriteTier(json, completion.Settings.Tier);
    }

    public static void WriteTier(Utf8JsonWriter json, ServiceTier tier) =>
        json.WriteString("service_tier"u8, tier is ServiceTier.Flex or ServiceTier.Batch ? "flex"u8 : "default"u8);

    /// <summary>Ends what <see cref="WriteHead"/> began, for a chunk: its usage is null where it is asked for at the end.</summary>
    public static void WriteChunkTail(Utf8JsonWriter json, Completion completion)
    {
        if (completion.Settings.IncludeUsage)
            json.WriteNull(Names.Usage);
        json.WriteEndObject();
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
        var usage = completion.Usage;
        var (prompt, cached, answer, thought) = usage;
        json.WriteStartObject(Names.Usage);
        json.WriteNumber(Names.PromptTokens, prompt);
        json.WriteNumber(Names.CompletionTokens, answer);
        json.WriteNumber(Names.TotalTokens, prompt + answer);
        json.WriteStartObject("prompt_tokens_details"u8);
        json.WriteNumber("cached_tokens"u8, cached);
        json.WriteEndObject();
        if (completion.MayThink || completion.Settings.Prediction is not null)
        {
            json.WriteStartObject("completion_tokens_details"u8);
            json.WriteNumber(Names.ReasoningTokens, thought);
            if (completion.Settings.Prediction is not null)
            {
                json.WriteNumber("accepted_prediction_tokens"u8, usage.Predicted.Accepted);
                json.WriteNumber("rejected_prediction_tokens"u8, usage.Predicted.Rejected);
            }
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }
}
