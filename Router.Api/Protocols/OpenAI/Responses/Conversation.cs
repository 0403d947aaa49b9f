using Mesh.Chat.Tools;
using Mesh.Chat.Turns;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>Items as the turns that models know.</summary>
internal static class Conversation
{
    private const string System = "system", User = "user", Assistant = "assistant", Tool = "tool";

    public static IReadOnlyList<ChatTurn> Turns(string? instructions, IEnumerable<ConversationItem> items)
    {
        var turns = new List<GrowingTurn>();
        if (instructions is not null)
            turns.Add(new(new(System, instructions)));
        string? thoughts = null;   // of the assistant's item that comes next
        foreach (var item in items.Where(item => item.Kind != ItemKind.Hosted))
        {
            if (item.Kind == ItemKind.Reasoning)
            {
                thoughts = TextParts.Joined(thoughts, item.Text.Length > 0 ? item.Text : null);
                continue;
            }
            switch (item.Kind)
            {
                case ItemKind.Message:
                    Add(new(item.Role!, item.Text) { Images = item.Images });
                    break;
                case ItemKind.FunctionCall:
                    Add(new(Assistant, "") { Calls = [item.IsCustom ? CustomTool.Call(item.CallId!, item.Name!, item.Text) : new(item.CallId!, item.Name!, item.Text)] });
                    break;
                case ItemKind.FunctionCallOutput:
                    turns.Add(new(new(Tool, item.Text) { CallId = item.CallId, Images = item.Images }));
                    break;
            }
            thoughts = null;
        }
        return [.. turns.Select(t => t.Turn)];

        // What one answer made in several items is one turn; so are instructions and the system messages after them, of which templates know one.
        void Add(ChatTurn turn)
        {
            if (turn.Role == Assistant)
                turn = turn with { Thoughts = thoughts };
            if (turns.LastOrDefault() is { } before && before.Role == turn.Role && turn.Role is System or Assistant)
                before.Add(turn, turn.Role == System ? "\n\n" : "\n");
            else
                turns.Add(new(turn with { IsMore = turn.Role == User && turns.LastOrDefault()?.Role == User }));
        }
    }

    /// <summary>The values of a request, for their labels.</summary>
    public static IReadOnlyList<RequestPart> Parts(string? instructions, IEnumerable<ConversationItem> items) =>
    [
        .. instructions is { Length: > 0 } ? [RequestPart.Of(PartSource.People, instructions)] : Array.Empty<RequestPart>(),
        .. items.Where(item => item.Text.Length > 0 && item.Kind is not (ItemKind.Reasoning or ItemKind.Reference))
            .Select(item => RequestPart.Of(SourceOf(item), item.Text, item.Named)),
    ];

    private static PartSource SourceOf(ConversationItem item) =>
        item.Kind == ItemKind.FunctionCallOutput ? PartSource.Outside : item.Kind == ItemKind.FunctionCall || item.Role == "assistant" ? PartSource.Answer : PartSource.People;
}
