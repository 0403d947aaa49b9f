using System.Text;
using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>Tools in a conversation's text, for models whose template does not tell of them: in the form that most open models were trained on.</summary>
internal static class ToolPrompt
{
    /// <summary>The conversation with the tools told in its system message.</summary>
    public static IReadOnlyList<ChatTurn> Add(IReadOnlyList<ChatTurn> turns, ToolSet tools)
    {
        var text = new StringBuilder();
        var system = turns[0].Role == "system" ? turns[0].Content : null;
        if (system is { Length: > 0 })
            text.Append(system).Append("\n\n");
        text.Append("You may call functions. Their signatures are between <tools> and </tools>:\n<tools>\n");
        foreach (var tool in tools.Tools)
            text.Append(tool.Definition).Append('\n');
        text.Append("</tools>\nFor each call, write a JSON object with its name and arguments:\n")
            .Append("<tool_call>\n{\"name\": <function-name>, \"arguments\": <args-json-object>}\n</tool_call>");
        return [new("system", text.ToString()), .. system is null ? turns : turns.Skip(1)];
    }

    /// <summary>The conversation with earlier calls and their results as text, for templates that know neither.</summary>
    public static IReadOnlyList<ChatTurn> Tell(IReadOnlyList<ChatTurn> turns)
    {
        var told = new List<GrowingTurn>(turns.Count);
        foreach (var turn in turns)
        {
            var next = turn.Role == "tool" ? new("user", $"<tool_response>\n{turn.Content}\n</tool_response>")
                : turn.Calls.Count == 0 ? turn
                : new(turn.Role, string.Join('\n', turn.Calls.Select(Call).Prepend(turn.Content).Where(text => text.Length > 0)), turn.Thoughts);
            if (turn.IsMore && told.LastOrDefault() is { } before && before.Role == next.Role)
                before.Add(next, "\n");
            else
                told.Add(new(next));
        }
        return [.. told.Select(t => t.Turn)];
    }

    /// <summary>One call as the model writes it. Clients keep the arguments of a function that has none as an empty text.</summary>
    private static string Call(ChatCall call)
    {
        var arguments = string.IsNullOrWhiteSpace(call.Arguments) ? "{}" : call.Arguments;
        return $"<tool_call>\n{{\"name\": {JsonSerializer.Serialize(call.Name)}, \"arguments\": {arguments}}}\n</tool_call>";
    }
}
