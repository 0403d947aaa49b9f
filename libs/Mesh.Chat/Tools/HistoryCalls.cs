using System.Text.Encodings.Web;
using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>Reads the calls of one conversation, and finds the call that each result answers. Many clients send no ids.</summary>
internal sealed class HistoryCalls
{
    private const int MaxCalls = 512, MaxId = 4096;
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private List<(ChatCall Call, bool HasOwnId)> _unanswered = [];

    /// <param name="index">Of the assistant's message.</param>
    public IReadOnlyList<ChatCall> Read(JsonFields message, int index)
    {
        List<(ChatCall Call, bool HasOwnId)> calls = message.Array("tool_calls", MaxCalls) is { } listed
            ? [.. listed.EnumerateArray().Select((call, i) => ReadCall(message.Within(call, message.Path($"tool_calls[{i}]")), $"call_{index}_{i}"))]
            : message.Object("function_call") is { } old ? [(ReadFunction(old, $"call_{index}_0"), false)] : [];
        if (calls.Count > 0)
            _unanswered = calls;
        return [.. calls.Select(one => one.Call)];
    }

    /// <summary>The id of the call that a result belongs to: by its id, else by its tool's name, else the oldest.</summary>
    public string Answered(in JsonFields result)
    {
        var id = result.HasSome("tool_call_id") ? result.Text("tool_call_id", MaxId) : null;
        var name = result.Text(result.HasSome("tool_name") ? "tool_name" : "name");
        var at = _unanswered.FindIndex(one => one.Call.Id == id);
        if (at < 0)
            at = _unanswered.FindIndex(one => one.Call.Name == name);
        if (at < 0)
            at = _unanswered.FindIndex(one => id is null || !one.HasOwnId);
        if (at < 0)
            return id ?? "call";
        id = _unanswered[at].Call.Id;
        _unanswered.RemoveAt(at);
        return id;
    }

    private static (ChatCall, bool) ReadCall(in JsonFields call, string spareId)
    {
        var id = call.HasSome("id") ? call.RequiredText("id", MaxId) : spareId;
        return (call.Object("custom") is { } custom
            ? CustomTool.Call(id, custom.RequiredText("name", Tool.MaxName), custom.RequiredText("input"))
            : ReadFunction(call.Object("function") ?? throw ApiErrors.Missing(call.Path("function")), id), call.HasSome("id"));
    }

    /// <summary>The arguments are JSON text, as OpenAI has them, or an object, as Ollama has them.</summary>
    private static ChatCall ReadFunction(in JsonFields function, string id) => new(id, function.RequiredText("name", Tool.MaxName),
        !function.TryGet("arguments", out var arguments) ? "{}"
        : arguments.ValueKind == JsonValueKind.Object ? JsonSerializer.Serialize(JsonCopy.Of(arguments, function.Path("arguments")), Readable)
        : function.RequiredText("arguments"));
}
