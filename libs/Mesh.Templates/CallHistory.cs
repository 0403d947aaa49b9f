using System.Text.Json;
using System.Text.Json.Nodes;

namespace Mesh.Templates;

/// <summary>Earlier calls and their results, for templates that cannot read them in OpenAI's form.</summary>
internal static class CallHistory
{
    public const string Results = "tool_responses";

    private static readonly JinjaTemplate PythonCalls = JinjaTemplate.Parse(
        "{% for call in calls %}{{ call.function.name }}({% for key, value in (call.function.arguments.items() if call.function.arguments is mapping else []) %}"
        + "{{ key }}={{ value | tojson if value is string or value is mapping else value }}{{ '' if loop.last else ', ' }}{% endfor %})"
        + "{{ '' if loop.last else ', ' }}{% endfor %}");

    /// <summary>For a template that leaves calls out: they follow the message's text in <see cref="ToolCallForm.Python"/>.</summary>
    public static void WriteCallsInContent(JsonObject message)
    {
        if (message["tool_calls"] is not JsonArray { Count: > 0 } calls)
            return;
        var written = PythonCalls.Render(JsonSerializer.SerializeToElement(new { calls }), default);
        message["content"] = (string?)message["content"] + ToolCallForm.Python.Before + written + ToolCallForm.Python.After;
    }

    /// <summary>For the first templates of Gemma 4: results, and the answer that follows them, are parts of the message with the calls.</summary>
    public static List<JsonObject> WithResultsInCalls(List<JsonObject> messages)
    {
        var joined = new List<JsonObject>();
        JsonObject? calling = null;
        foreach (var message in messages)
        {
            var (role, hasCalls) = ((string?)message["role"], message["tool_calls"] is JsonArray { Count: > 0 });
            if (calling is not null && role == "tool")
            {
                // A result stays a text: escapes in its JSON could hide markup.
                var result = new JsonObject { ["name"] = (string?)message["name"] ?? "unknown", ["response"] = message["content"]?.DeepClone() };
                (calling[Results] ??= new JsonArray()).AsArray().Add(result);
                calling["content"] = "";   // the template would write it behind the results, as the answer
            }
            else if (calling?[Results] is not null && role == "assistant" && !hasCalls)
                (calling["content"], calling) = (message["content"]?.DeepClone(), null);
            else
            {
                joined.Add(message);
                calling = hasCalls ? message : null;
            }
        }
        return joined;
    }
}
