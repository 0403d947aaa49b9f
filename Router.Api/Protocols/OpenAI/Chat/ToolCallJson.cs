using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Serving.Answers;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.OpenAI.Chat;

/// <summary><c>tool_calls</c> of an answer, whole and in pieces.</summary>
internal static class ToolCallJson
{
    private static readonly JsonEncodedText Custom = JsonEncodedText.Encode("custom"), Input = JsonEncodedText.Encode("input");

    public static void WriteWhole(Utf8JsonWriter json, CompletionChoice choice)
    {
        if (choice.Calls.Count == 0)
            return;
        json.WriteStartArray(Names.ToolCalls);
        foreach (var call in choice.Calls)
        {
            json.WriteStartObject();
            WriteHead(json, call);
            json.WriteStartObject(TypeOf(call));
            json.WriteString(Names.FunctionName, call.Name);
            json.WriteString(call.IsCustom ? Input : Names.Arguments, call.Arguments);
            json.WriteEndObject();
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    /// <summary>What is new: the name with the first piece, then arguments alone.</summary>
    public static void WriteDelta(Utf8JsonWriter json, CompletionChoice choice)
    {
        if (!choice.Calls.Any(c => c.HasNews))
            return;
        json.WriteStartArray(Names.ToolCalls);
        foreach (var call in choice.Calls)
        {
            if (!call.HasNews)
                continue;
            json.WriteStartObject();
            json.WriteNumber(Names.Index, call.Index);
            if (call.IsNew)
                WriteHead(json, call);
            json.WriteStartObject(TypeOf(call));
            if (call.IsNew)
                json.WriteString(Names.FunctionName, call.Name);
            json.WriteString(call.IsCustom ? Input : Names.Arguments, call.Arguments);
            json.WriteEndObject();
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void WriteHead(Utf8JsonWriter json, ToolCall call)
    {
        json.WriteString(Names.Id, call.Id);
        json.WriteString(Names.Type, TypeOf(call));
    }

    private static JsonEncodedText TypeOf(ToolCall call) => call.IsCustom ? Custom : Names.Function;
}
