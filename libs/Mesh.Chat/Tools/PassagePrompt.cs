using Mesh.Chat.Turns;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>How a model reads the file searches of a conversation.</summary>
public static class PassagePrompt
{
    /// <summary>
    /// A model that knows no calls would imitate their markup. It reads no call, and finds the passages before the user's question.
    /// </summary>
    public static IReadOnlyList<ChatTurn> Arrange(IReadOnlyList<ChatTurn> turns, bool knowsCalls)
    {
        var results = FileResults.In(turns).ToHashSet();
        if (results.Count == 0)
            return turns;
        var arranged = new List<ChatTurn>();
        foreach (var (i, turn) in turns.Index())
            if (!results.Contains(i))
                arranged.Add(turn);
            else if (knowsCalls || arranged is not [.., { Role: Roles.User } question, { Content: "", Calls: [_] }])
                arranged.Add(turn with { Content = FileResults.WithoutIds(turn.Content) });
            else
            {
                arranged.RemoveAt(arranged.Count - 1);
                var asked = new GrowingTurn(question with { Content = Preface(turn.Content), Images = [] });
                asked.Add(question with { Thoughts = null }, "");
                arranged[^1] = asked.Turn;
            }
        return arranged;
    }

    /// <summary>Told to cite right before the question, a small model writes only a list of numbers.</summary>
    private static string Preface(string output) => FileResults.IsGone(output) ? ""
        : FileResults.EntriesIn(output).Select(entry => entry.Source).FirstOrDefault() is { } first
            ? $"Use these passages, and cite them like [{first.Number}].\n\n{FileResults.WithoutIds(output)}\n\n"
                + "Based on the passages above, answer this question: "
            : $"{output} Say so if the question needs them.\nQuestion: ";
}
