using Mesh.Chat.Tools;
using Mesh.Chat.Turns;
using Mesh.Templates;

namespace Mesh.Chat;

/// <summary>The forms in which a conversation is offered to a chat template, the mesh's or another server's, until it takes one.</summary>
public static class Arrangements
{
    private const string System = Roles.System, User = Roles.User, Tool = Roles.Tool;

    /// <summary>From the least change to the greatest.</summary>
    public static IReadOnlyList<Func<IReadOnlyList<ChatTurn>, IReadOnlyList<ChatTurn>>> All { get; } =
    [
        turns => turns,
        WithOneSystem,
        turns => WithoutSystem(WithOneSystem(turns)),
        // Some templates take one call in a turn, or want an answer between a result and the user's next words. Told as text, all are turns like any other.
        turns => Told(WithOneSystem(turns)),
        // Some want the user to speak first.
        turns => Told(WithoutSystem([new(User, ""), .. WithOneSystem(turns)])),
    ];

    /// <summary>Calls and results become text where the template knows none, or would have to end inside a call.</summary>
    public static IReadOnlyList<ChatTurn> WithReadableCalls(IReadOnlyList<ChatTurn> turns, bool knowsCalls, ChatEnd end)
    {
        turns = PassagePrompt.Arrange(turns, knowsCalls);
        return !knowsCalls || (end == ChatEnd.Open && turns[^1].Calls.Count > 0) ? ToolPrompt.Tell(turns) : turns;
    }

    /// <summary>The indexes of the turns that some templates leave out silently.</summary>
    /// <remarks>Gemma 4 shows a system message between a call and its result, and then leaves out the result.</remarks>
    public static HashSet<int> AtRisk(IReadOnlyList<ChatTurn> turns) => [.. Enumerable.Range(0, turns.Count).Where(i =>
        turns[i].Content.Length > 0 && (turns[i].Role == System || (turns[i].Role == Tool && i > 0 && turns[i - 1].Role == System)))];

    /// <summary>The same turns with next to no text, to try a template at little cost.</summary>
    /// <param name="textOf">Gives a turn's text by its index.</param>
    public static ChatTurn[] Outline(IReadOnlyList<ChatTurn> turns, Func<int, string> textOf) => [.. turns.Select((turn, i) => turn with
    {
        Content = turn.Content.Length == 0 ? "" : textOf(i),
        Thoughts = turn.Thoughts is null ? null : "x",
        Calls = [.. turn.Calls.Select(call => new ChatCall(call.Id.Replace(TemplateFit.Mark, 'x'), "x", "{}"))],
        CallId = turn.CallId?.Replace(TemplateFit.Mark, 'x'),
    })];

    /// <summary>
    /// The system messages at the start become one. Later ones become words of the user where they stand, so that the prompt still begins as the one before
    /// did, and the prompt cache has it. Behind a tool's result they join that result, because templates drop all reasoning before the
    /// user's last words. Turns of one speaker in a row become one.
    /// </summary>
    private static IReadOnlyList<ChatTurn> WithOneSystem(IReadOnlyList<ChatTurn> turns)
    {
        var placed = turns.TakeWhile(t => t.Role == System).ToList();
        var waiting = new List<ChatTurn>();   // nothing may stand between calls and their results
        foreach (var turn in turns.Skip(placed.Count))
        {
            if (turn.Role is not (System or Tool))
                PlaceWaiting();
            if (turn.Role != System)
                placed.Add(turn);
            else if (turn.Content.Length > 0)
                waiting.Add(turn with { Role = User });
        }
        PlaceWaiting();
        return Joined(placed);

        void PlaceWaiting()
        {
            if (waiting.Count > 0 && placed[^1].Role == Tool)
            {
                var result = new GrowingTurn(placed[^1]);
                waiting.ForEach(note => result.Add(note, "\n\n"));
                placed[^1] = result.Turn;
            }
            else
                placed.AddRange(waiting);
            waiting.Clear();
        }
    }

    private static IReadOnlyList<ChatTurn> WithoutSystem(IReadOnlyList<ChatTurn> turns) => Joined(turns.Select(t => t.Role == System ? t with { Role = User } : t));

    private static IReadOnlyList<ChatTurn> Told(IReadOnlyList<ChatTurn> turns) => ToolPrompt.Tell([.. turns.Select(t => t with { IsMore = true })]);

    private static IReadOnlyList<ChatTurn> Joined(IEnumerable<ChatTurn> turns)
    {
        var joined = new List<GrowingTurn>();
        foreach (var turn in turns)
            if (turn.Role != Tool && joined.LastOrDefault() is { } before && before.Role == turn.Role)
                before.Add(turn, "\n\n");
            else
                joined.Add(new(turn));
        return [.. joined.Select(t => t.Turn)];
    }
}
