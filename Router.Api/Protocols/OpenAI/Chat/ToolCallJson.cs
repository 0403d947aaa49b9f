using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Serving.Answers;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.OpenAI.Chat;

/// <summary><c>tool_calls</c> of an answer, whole and in pieces.</summary>
internal static class ToolCallJson
{
    private static readonly JsonEncodedText Custom = JsonEncodedText.Encode("custom"), Input = JsonEncodedText.Encode("input");

    /// <summary>Whether it has a call for the client to run.</summary>
    public static bool AreThere(CompletionChoice choice) => choice.Calls.Count > 0 && choice.Calls.Any(call => !call.IsHosted);

    public static void WriteWhole(Utf8JsonWriter json, CompletionChoice choice)
    {
        if (!AreThere(choice))
            return;
        json.WriteStartArray(Names.ToolCalls);
        foreach (var call in choice.Calls.Where(call => !call.IsHosted))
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
        if (!choice.Calls.Any(c => c.HasNews && !c.IsHosted))
            return;
        json.WriteStartArray(Names.ToolCalls);
        var hosted = 0;
        foreach (var call in choice.Calls)
        {
            hosted += call.IsHosted ? 1 : 0;
            if (!call.HasNews || call.IsHosted)
                continue;
            json.WriteStartObject();
            json.WriteNumber(Names.Index, call.Index - hosted);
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
