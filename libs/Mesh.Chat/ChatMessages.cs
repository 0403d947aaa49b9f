using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Chat;

/// <summary>Reads the conversation of a chat request.</summary>
public static class ChatMessages
{
    private const int MaxMessages = 2048, MaxCalls = 128;

    public static IReadOnlyList<ChatTurn> Read(in JsonFields body)
    {
        var messages = body.Array("messages", MaxMessages, minimum: 1) ?? throw ApiErrors.Missing("messages");
        var question = Attachments.QuestionIn(body, messages);
        var turns = messages.EnumerateArray().Select((message, i) => ReadTurn(message, $"messages[{i}]", i == question));
        // Ollama's, Anthropic's and llama-server's older name for a first system message.
        var system = body.HasSome("system") ? "system" : "system_prompt";
        return [.. body.HasSome(system) ? turns.Prepend(new("system", TextParts.Read(body, system, required: true, TextPlace.System, "text"))) : turns];
    }

    /// <summary><c>add_generation_prompt</c> and <c>continue_final_message</c>, as vLLM has them: an answer of its own, or more of an assistant's last message.</summary>
    public static ChatEnd ReadEnd(in JsonFields body, IReadOnlyList<ChatTurn> turns)
    {
        bool? starts = body.Has("add_generation_prompt") ? body.Flag("add_generation_prompt") : null;
        bool? goesOn = body.Has("continue_final_message") ? body.Flag("continue_final_message") : null;
        var canGoOn = turns[^1].Role == "assistant";
        if (goesOn == true && starts == true)
            throw ApiErrors.Invalid("continue_final_message", "Invalid 'continue_final_message': it cannot be true together with 'add_generation_prompt'.");
        if (goesOn == true && !canGoOn)
            throw ApiErrors.Invalid("continue_final_message", "Invalid 'continue_final_message': the last message is not the assistant's.");
        if (goesOn == true || (starts == false && goesOn is null && canGoOn))
            return ChatEnd.Open;
        return starts == false ? ChatEnd.Closed : ChatEnd.NewAnswer;
    }

    private static ChatTurn ReadTurn(JsonElement element, string path, bool isQuestion)
    {
        var message = JsonFields.Of(element, path);
        var role = message.RequiredText("role");
        switch (role)
        {
            case "system" or "developer":
                return new("system", ReadContent(message, required: true, TextPlace.System));
            case "user":
                return new("user", ReadContent(message, required: true, isQuestion ? TextPlace.Question : TextPlace.History));
            case "assistant":
                var content = ReadContent(message, required: !message.Has("tool_calls") && !message.Has("refusal"));
                return new("assistant", content, message.Text("reasoning_content")) { Calls = ReadCalls(message) };
            case "tool":
                var id = message.RequiredText("tool_call_id", 256);
                return new("tool", ReadContent(message, required: !message.Has("content"))) { CallId = id };
            default:
                throw ApiErrors.Invalid($"{path}.role",
                    $"Invalid value: '{(role.Length <= 64 ? role : role[..64])}'. Supported values are: 'system', 'developer', 'user', 'assistant', and 'tool'.");
        }
    }

    private static IReadOnlyList<ChatCall> ReadCalls(in JsonFields message)
    {
        var path = message.Path("tool_calls");
        var calls = message.Array("tool_calls", MaxCalls)?.EnumerateArray() ?? default;
        return [.. calls.Select((call, i) => ReadCall(JsonFields.Of(call, $"{path}[{i}]")))];
    }

    private static ChatCall ReadCall(in JsonFields call)
    {
        var id = call.RequiredText("id", 256);
        if (call.Object("custom") is { } custom)
            return CustomTool.Call(id, custom.RequiredText("name", Tool.MaxName), custom.RequiredText("input"));
        var function = call.Object("function") ?? throw ApiErrors.Missing(call.Path("function"));
        return new(id, function.RequiredText("name", Tool.MaxName), function.RequiredText("arguments"));
    }

    private static string ReadContent(in JsonFields message, bool required, TextPlace place = TextPlace.History) =>
        TextParts.Read(message, "content", required, place, "text", "refusal");
}
