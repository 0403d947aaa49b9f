using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;
using Router.Api.Http.Json;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>The <c>response</c> object.</summary>
internal static class ResponseJson
{
    /// <param name="isOver">False while it is being made: then it has neither output nor usage.</param>
    /// <param name="completion">Null where no model answers, or none yet.</param>
    public static void Write(
        Utf8JsonWriter json, (string Id, long Created) head, Completion? completion, AnswerFormat format, ResponseRequest request,
        ResponseOutput output, bool isOver, bool isStored, long? endedAt, ApiException? error)
    {
        var settings = completion?.Settings ?? request.Settings;
        var isIncomplete = isOver && error is null && output.IsIncomplete;
        json.WriteStartObject();
        json.WriteString(Names.Id, head.Id);
        json.WriteString(Names.Object, ResponseNames.Response);
        json.WriteNumber("created_at"u8, head.Created);
        var running = request.IsDetached && completion is null ? "queued" : "in_progress";
        json.WriteString(ResponseNames.Status, error is not null ? "failed" : !isOver ? running : isIncomplete ? "incomplete" : "completed");
        json.WriteBoolean("background"u8, request.IsDetached);
        WriteNumber(json, "completed_at", isIncomplete || error is not null ? null : endedAt);
        WriteError(json, error);
        WriteIncompleteDetails(json, isIncomplete);
        json.WriteString("instructions"u8, request.Instructions);
        WriteNumber(json, "max_output_tokens", request.Settings.MaxTokens);
        WriteNumber(json, "max_tool_calls", request.Hosted.MaxCalls is < int.MaxValue and var most ? most : null);
        json.WriteString(Names.Model, settings.Model);
        json.WriteStartArray("output"u8);
        if (isOver)
            foreach (var item in output.Items)
                item.Write(json, completion);
        json.WriteEndArray();
        json.WriteBoolean("parallel_tool_calls"u8, request.Parallel);
        json.WriteString("previous_response_id"u8, request.PreviousId);
        json.WriteStartObject("reasoning"u8);
        json.WriteString("effort"u8, request.Effort);
        json.WriteNull("summary"u8);
        json.WriteEndObject();
        CompletionJson.WriteTier(json, settings.Tier);
        json.WriteBoolean("store"u8, isStored);
        json.WriteNumber("temperature"u8, settings.Sampling.Temperature);
        json.WriteStartObject(Names.Text);
        Write(json, "format", request.Format, """{"type":"text"}"""u8);
        json.WriteString("verbosity"u8, "medium"u8);
        json.WriteEndObject();
        Write(json, "tool_choice", request.ToolChoice, "\"auto\""u8);
        Write(json, "tools", request.Tools, "[]"u8);
        json.WriteNumber(Names.TopLogProbs, request.TopLogProbabilities);
        json.WriteNumber("top_p"u8, settings.Sampling.TopP);
        json.WriteString("truncation"u8, request.Truncate ? "auto"u8 : "disabled"u8);
        WriteUsage(json, completion, isOver);
        json.WriteString("user"u8, request.User);
        Write(json, "metadata", request.Metadata, "{}"u8);
        if (completion is not null)
            format.WriteMesh(json, completion);
        json.WriteEndObject();
    }

    private static void WriteError(Utf8JsonWriter json, ApiException? error)
    {
        if (error is null)
        {
            json.WriteNull(Names.Error);
            return;
        }
        json.WriteStartObject(Names.Error);
        json.WriteString(Names.Code, error.Code ?? error.Type);
        json.WriteString(Names.Message, error.Message);
        json.WriteEndObject();
    }

    private static void WriteIncompleteDetails(Utf8JsonWriter json, bool isIncomplete)
    {
        if (isIncomplete)
            WriteRaw(json, "incomplete_details", """{"reason":"max_output_tokens"}"""u8);
        else
            json.WriteNull("incomplete_details"u8);
    }

    private static void WriteUsage(Utf8JsonWriter json, Completion? completion, bool isOver)
    {
        if (!isOver)
        {
            json.WriteNull(Names.Usage);
            return;
        }
        var (prompt, cached, written, thought) = completion?.Usage ?? default;
        json.WriteStartObject(Names.Usage);
        json.WriteNumber("input_tokens"u8, prompt);
        json.WriteStartObject("input_tokens_details"u8);
        json.WriteNumber("cached_tokens"u8, cached);
        json.WriteEndObject();
        json.WriteNumber("output_tokens"u8, written);
        json.WriteStartObject("output_tokens_details"u8);
        json.WriteNumber(Names.ReasoningTokens, thought);
        json.WriteEndObject();
        json.WriteNumber(Names.TotalTokens, prompt + written);
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, string name, JsonElement? given, ReadOnlySpan<byte> otherwise)
    {
        json.WritePropertyName(name);
        if (given is { } element)
            element.WriteTo(json);
        else
            json.WriteRawValue(otherwise, skipInputValidation: true);
    }

    private static void WriteRaw(Utf8JsonWriter json, string name, ReadOnlySpan<byte> value) => Write(json, name, null, value);

    private static void WriteNumber(Utf8JsonWriter json, string name, long? value)
    {
        if (value is { } number)
            json.WriteNumber(name, number);
        else
            json.WriteNull(name);
    }
}
