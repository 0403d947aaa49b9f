using Mesh.Templates;

namespace Mesh.Chat;

/// <summary>
/// Shortens a conversation that does not fit. The oldest turns go, but system messages stay, and so does the task that a loop of calls works on.
/// Turns go in large steps, at places that depend only on what came before. So the next requests begin with the same tokens, and find them in the cache.
/// </summary>
public static class Truncation
{
    /// <summary>A step is this share of the room that system messages and tools leave.</summary>
    private const int StepsPerRoom = 4;

    /// <summary>Mistral's templates take only ids of nine characters.</summary>
    private const string SampleId = "call00001";

    /// <summary>The longest prompt of at most <paramref name="room"/> tokens. If there is none, the whole one, so that a refusal names its length.</summary>
    /// <param name="limit">A whole conversation of so many tokens stays, even if they are more than <paramref name="room"/>.</param>
    /// <returns>With the number of turns that it leaves out.</returns>
    public static (int[] Tokens, int Dropped) Encode(
        int limit, int room, ITokenizer tokenizer, IReadOnlyList<ChatTurn> turns, AnswerForm form, ChatEnd end = ChatEnd.NewAnswer)
    {
        var (prompt, dropped) = (ChatPrompt.Encode(tokenizer, turns, form, end), 0);
        if (prompt.Length <= limit)
            return (prompt, 0);
        // What the template adds can be more than a short turn's own text.
        var turnMarkup = MarkupOf(tokenizer, new("assistant", "x"), new("user", "x")) / 2;
        var callMarkup = !turns.Any(turn => turn.Calls.Count > 0) ? 0
            : MarkupOf(tokenizer, new("assistant", "") { Calls = [new(SampleId, "x", "{}")] }, new("tool", "x") { CallId = SampleId }) - 2 * turnMarkup;
        int[] sizes = [.. turns.Select(turn => turnMarkup + Count(turn.Content) + turn.Images.Sum(image => image.Tokens?.Count ?? 0)
            + turn.Calls.Sum(call => Math.Max(0, callMarkup) + Count(call.Arguments)))];
        var cuts = Steps(room - (form.Tools?.Tools.Sum(tool => Count(tool.Definition)) ?? 0), turns, sizes);
        // A later cut leaves a shorter prompt, so halving finds the first one that fits.
        for (var (low, high) = (0, cuts.Count - 1); low <= high;)
        {
            var middle = (low + high) / 2;
            var kept = cuts[middle]();
            var shorter = ChatPrompt.Encode(tokenizer, kept, form, end);
            if (shorter.Length > room)
                low = middle + 1;
            else
                (prompt, dropped, high) = (shorter, turns.Count - kept.Count, middle - 1);
        }
        return (prompt, dropped);

        int Count(string text) => tokenizer.Encode(text).Length;
    }

    /// <summary>The most tokens of a conversation that fits. Most answers end long before their limit, so it need only leave a sixteenth of the window.</summary>
    public static int LimitIn(int window, int? maxTokens) => window - Math.Min(maxTokens ?? window, window / 16);

    /// <summary>The tokens for a prompt that must be shortened. The answer gets the room that was asked for, up to half the window, or an eighth of it.</summary>
    public static int RoomIn(int window, int? maxTokens) => window - Math.Min(maxTokens ?? window / 8, window / 2);

    /// <summary>The shorter forms of a conversation, the longest first. Each is made when it is called.</summary>
    /// <param name="room">The tokens that the tools leave for the turns.</param>
    /// <param name="sizes">The tokens of each turn. An estimate will do.</param>
    public static List<Func<IReadOnlyList<ChatTurn>>> Steps(int room, IReadOnlyList<ChatTurn> turns, int[] sizes)
    {
        var free = room - sizes.TakeWhile((_, i) => turns[i].Role == "system").Sum();
        return Cuts(turns, sizes, StepOf(free)).ConvertAll<Func<IReadOnlyList<ChatTurn>>>(cut => () => From(cut, turns, sizes, free));
    }

    /// <summary>The end of a text that has no turns, at most <paramref name="room"/> tokens of it.</summary>
    public static int[] Newest(int room, int[] tokens)
    {
        if (tokens.Length <= room)
            return tokens;
        var step = StepOf(room);
        return room <= 0 ? [] : tokens[((tokens.Length - room + step - 1) / step * step)..];
    }

    /// <summary>The tokens that two turns with almost no text add to a conversation.</summary>
    private static int MarkupOf(ITokenizer tokenizer, ChatTurn answer, ChatTurn next)
    {
        return Math.Max(2, LengthOf([new("user", "x"), answer, next]) - LengthOf([new("user", "x")]));

        int LengthOf(ChatTurn[] turns) => ChatPrompt.Render(tokenizer, turns, ChatEnd.NewAnswer, null).Length;
    }

    private static int StepOf(int room) => Math.Max(1, room / StepsPerRoom);

    /// <summary>The first turn after each step with which a conversation can begin. Behind the last step every such turn counts, for a long end.</summary>
    private static List<int> Cuts(IReadOnlyList<ChatTurn> turns, int[] sizes, int step)
    {
        var (cuts, finer, dropped, next) = (new List<int>(), new List<int>(), 0L, (long)step);
        var (before, hasUser) = (default(string), false);
        foreach (var (i, turn) in turns.Index().Where(turn => turn.Item.Role != "system"))
        {
            // Templates refuse a result whose call is gone, and an answer needs its question.
            var mayBegin = turn.Role == "user" ? turns.ElementAtOrDefault(i + 1)?.Role != "tool" : turn.Role != "tool" && (before == "tool" || !hasUser);
            if (mayBegin && dropped >= next)
            {
                cuts.Add(i);
                finer.Clear();
                next = dropped + step;
            }
            else if (mayBegin && dropped > 0)
                finer.Add(i);
            (dropped, before, hasUser) = (dropped + sizes[i], turn.Role, hasUser || turn.Role == "user");
        }
        return [.. cuts, .. finer];
    }

    private static List<ChatTurn> From(int cut, IReadOnlyList<ChatTurn> turns, int[] sizes, int free)
    {
        var task = turns[cut].Role == "user" ? [] : TaskBefore(cut, turns, sizes, free / 2);
        return [.. turns.Where((turn, i) => i >= cut || turn.Role == "system" || task.Contains(i))];
    }

    /// <summary>The user's last message. Agents send a task as several in a row, so those before it stay too, within <paramref name="room"/> tokens.</summary>
    private static HashSet<int> TaskBefore(int cut, IReadOnlyList<ChatTurn> turns, int[] sizes, int room)
    {
        var task = new HashSet<int>();
        for (var i = cut - 1; i >= 0; i--)
            if (turns[i].Role == "user" && ((room -= sizes[i]) >= 0 || task.Count == 0))
                task.Add(i);
            else if (task.Count > 0 && turns[i].Role != "system")
                break;
        return task;
    }
}
