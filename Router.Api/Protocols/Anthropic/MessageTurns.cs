using System.Text.Json;
using Mesh.Chat;
using Mesh.Chat.Tools;
using Mesh.Chat.Turns;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Router.Api.Protocols.Anthropic;

/// <summary>Reads the conversation of a request: <c>system</c> and <c>messages</c>, as the turns that models know.</summary>
internal static class MessageTurns
{
    private const int MaxBlocks = 1024;
    private const string User = "user", Assistant = "assistant", System = "system", Tool = "tool";
    public static (IReadOnlyList<ChatTurn> Turns, IReadOnlyList<RequestPart> Parts, ChatEnd End) Read(in JsonFields body)
    {
        var turns = new List<GrowingTurn>();
        var parts = new List<RequestPart>();
        if (body.HasSome(System))
            Take([TextParts.Read(body, System, required: true, TextPlace.System, "text").ToTurn(System)], Label.Trusted);
        var messages = body.Array("messages", ChatMessages.MaxMessages, minimum: 1) ?? throw ApiErrors.Missing("messages");
        var (endsInCall, question) = (false, Attachments.QuestionIn(body, messages));
        foreach (var (index, element) in messages.EnumerateArray().Index())
        {
            var message = JsonFields.Of(element, $"messages[{index}]");
            var role = Roles.OfSpeaker(message);
            (var said, endsInCall) = ReadContent(message, role ?? User, index == question);
            if (role is null)
                said = [.. said.Select(turn => turn.Role == User ? Roles.Introduced(message, new(turn.Content, turn.Images)).ToTurn(User) : turn)];
            Take(said, LabelFields.ReadOf(message));
        }
        if (endsInCall)
            throw ApiErrors.Invalid("messages", "Invalid 'messages': the last one ends in a 'tool_use' block. Send its 'tool_result' after it.");
        return ([.. turns.Select(t => t.Turn)], parts, turns[^1].Role == Assistant ? ChatEnd.Open : ChatEnd.NewAnswer);

        void Take(IReadOnlyList<ChatTurn> said, Label named)
        {
            foreach (var turn in said)
            {
                Add(turns, turn);
                parts.AddRange(RequestPart.Of(turn, named));
            }
        }
    }

    /// <summary>One speaker's messages in a row are one turn; results of tools are the user's, but turns of their own.</summary>
    private static void Add(List<GrowingTurn> turns, ChatTurn turn)
    {
        var before = turns.LastOrDefault();
        if (before?.Role == turn.Role && turn.Role != Tool)
            before.Add(turn, "\n");
        else
            turns.Add(new(turn with { IsMore = before?.Role is User or Tool && turn.Role is User or Tool }));
    }

    /// <summary>The turns of one message: one, and one more for each result of a tool.</summary>
    private static (IReadOnlyList<ChatTurn> Turns, bool EndsInCall) ReadContent(in JsonFields message, string role, bool isQuestion)
    {
        var path = message.Path("content");
        if (!message.TryGet("content", out var content))
            return role == Assistant ? ([new(role, "")], false) : throw ApiErrors.Missing(path);
        if (content.ValueKind == JsonValueKind.String)
            return ([new(role, JsonFields.TextOf(content, path))], false);
        if (content.ValueKind != JsonValueKind.Array)
            throw ApiErrors.WrongType(path, "a string or an array of content blocks", JsonFields.Kind(content));
        var turns = new List<GrowingTurn>();
        var (last, use) = ("", default(JsonFields?));
        foreach (var (index, element) in message.Array("content", MaxBlocks)!.Value.EnumerateArray().Index())
        {
            var block = JsonFields.Of(element, $"{path}[{index}]");
            var type = block.RequiredText("type", 64);
            use = type == "server_tool_use" ? block : use;
            var found = (type, role) == ("web_search_tool_result", Assistant) ? SearchBlocks.Read(use, block) : null;
            if ((found ?? (ReadBlock(block, type, role, isQuestion && role == User) is { } one ? [one] : null)) is not { } all)
                continue;
            foreach (var read in all)
                if (turns.LastOrDefault() is { } before && before.Role == read.Role && read.Role != Tool)
                    before.Add(read, (type, last) == ("text", "text") ? "" : "\n");
                else
                    turns.Add(new(read));
            if (type != "thinking")
                last = type;
        }
        return (turns.Count > 0 ? [.. turns.Select(t => t.Turn)] : [new(role, "")], last == "tool_use");
    }

    private static bool HasFailed(in JsonFields result) =>
        result.TryGet("content", out var content) && content.ValueKind == JsonValueKind.Object && new JsonFields(content).Has("error_code");

    /// <summary>Null for what is no part of the conversation.</summary>
    private static ChatTurn? ReadBlock(in JsonFields block, string type, string role, bool isQuestion)
    {
        switch (type, role)
        {
            case ("text", _):
                return new(role, role == Assistant ? EarlierCall.Text(block, "text") ?? "" : block.RequiredText("text"));
            case ("thinking", Assistant):
                return block.Text("thinking") is { Length: > 0 } thought ? new(role, "", thought) : null;
            // Otherwise the model would take its silence for an answer, or the search for done.
            case ("web_search_tool_result" or "web_fetch_tool_result" or "code_execution_tool_result", Assistant) when HasFailed(block):
                return new(role, $"[The tool {type[..^"_tool_result".Length]} failed, and gave no results.]");
            case ("redacted_thinking" or "server_tool_use" or "mcp_tool_use", Assistant):
            case (_, Assistant) when type.EndsWith("_tool_result", StringComparison.Ordinal):   // of a hosted tool, in an answer of another server
                return null;
            case ("tool_use", Assistant):
                var arguments = EarlierCall.Text(block, "input") ?? "{}";
                return new(role, "") { Calls = [new(EarlierCall.Id(block, "id") ?? "call", EarlierCall.Name(block), arguments)] };
            case (_, Assistant):
                return Attachments.Read(block, type, isQuestion)?.ToTurn(role) ?? new(role, AgentParts.Note);
            case ("tool_result", User):
                var answered = EarlierCall.Id(block, "tool_use_id") ?? "call";
                var result = TextParts.Read(block, "content", required: false, TextPlace.Agent);
                return (block.Flag("is_error") ? result.Behind("Error: ") : result).ToTurn(Tool) with { CallId = answered };
            default:
                return Attachments.Read(block, type, isQuestion)?.ToTurn(role) ?? throw ApiErrors.Unsupported(block.Path("type"),
                    $"Unsupported value for '{block.Path("type")}' in a message of the role {role}: '{type}'. " +
                    "Supported values are: 'text', 'image', the assistant's 'tool_use' and 'thinking', and the user's 'tool_result'.");
        }
    }
}
