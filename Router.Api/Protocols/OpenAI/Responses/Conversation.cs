using Mesh.Chat;
using Mesh.Chat.Tools;
using Mesh.Chat.Turns;
using Mesh.Inference.Tokenizer;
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
                    Add(new(item.Role!, item.Text));
                    break;
                case ItemKind.FunctionCall:
                    Add(new(Assistant, "") { Calls = [item.IsCustom ? CustomTool.Call(item.CallId!, item.Name!, item.Text) : new(item.CallId!, item.Name!, item.Text)] });
                    break;
                case ItemKind.FunctionCallOutput:
                    turns.Add(new(new(Tool, item.Text) { CallId = item.CallId }));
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

    /// <summary>The prompt, without the oldest turns where it would not fit: system turns at the start and the last turn stay.</summary>
    /// <param name="room">Most tokens.</param>
    public static int[] EncodeWithin(int room, ModelTokenizer tokenizer, IReadOnlyList<ChatTurn> turns, CompletionSettings settings)
    {
        var prompt = ChatPrompt.Encode(tokenizer, turns, settings);
        if (prompt.Length <= room)
            return prompt;
        var head = turns.TakeWhile(t => t.Role == System).Count();
        // The fewest to leave out, by halving: what is left grows shorter with each.
        var (least, most) = (1, turns.Count - head - 1);
        while (least <= most)
        {
            var middle = (least + most) / 2;
            var left = turns.Skip(head + middle);
            // Templates refuse results whose calls are gone.
            if (turns[^1].Role != Tool)
                left = left.SkipWhile(t => t.Role == Tool);
            var shorter = ChatPrompt.Encode(tokenizer, [.. turns.Take(head), .. left], settings);
            if (shorter.Length > room)
            {
                least = middle + 1;
                continue;
            }
            (prompt, most) = (shorter, middle - 1);
        }
        return prompt;   // if even the last turn alone does not fit, the refusal names the whole
    }
}
