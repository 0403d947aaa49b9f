namespace Mesh.Training.Conversations;

/// <summary>
/// The sections of <c>wordings.txt</c>: English messages of no particular field, all written and labelled by a language model. They are training data. No user's text
/// is ever compared with them.
/// </summary>
public static class Wordings
{
    private static readonly Dictionary<string, List<string>> Sections = Read();

    /// <summary>Questions that need no earlier turn.</summary>
    public static IReadOnlyList<string> Questions => Sections["questions"];

    /// <summary>Single questions that look like several.</summary>
    public static IReadOnlyList<string> Single => Sections["single"];

    /// <summary>What people say before a question, or without one.</summary>
    public static IReadOnlyList<string> Before => Sections["before"];

    internal static IReadOnlyList<string> After => Sections["after"];

    internal static IReadOnlyList<string> FollowUps => Sections["follow-ups"];

    /// <summary>
    /// Ways to join questions. <c>{1}</c> is the first one, <c>{1-}</c> is it without its last mark, and <c>{2,}</c> begins in lower case. Text in square brackets
    /// belongs to neither.
    /// </summary>
    internal static IReadOnlyList<string> Joins => Sections["joins"];

    /// <summary>As <see cref="Joins"/>, for up to three.</summary>
    internal static IReadOnlyList<string> Lists => Sections["lists"];

    /// <summary>As <see cref="Joins"/>, for the names of two things.</summary>
    internal static IReadOnlyList<string> Things => Sections["things"];

    /// <summary>What people say before several questions.</summary>
    internal static IReadOnlyList<string> Openings => Sections["openings"];

    /// <summary>Tasks whose material is another text of the message.</summary>
    internal static IReadOnlyList<string> Tasks => Sections["tasks"];

    /// <summary>What looks like one of <see cref="Tasks"/>, but only introduces questions, or asks for something that needs no material.</summary>
    internal static IEnumerable<string> NoTasks => Openings.Concat(Sections["introductions"]).Concat(Sections["orders"]).Concat(Questions);

    private static Dictionary<string, List<string>> Read()
    {
        using var reader = new StreamReader(typeof(Wordings).Assembly.GetManifestResourceStream("wordings.txt")!);
        var (sections, lines) = (new Dictionary<string, List<string>>(), new List<string>());
        while (reader.ReadLine() is { } line)
            if (line.StartsWith("# ", StringComparison.Ordinal))
                sections[line[2..]] = lines = [];
            else
                lines.Add(line.Replace("\\n", "\n", StringComparison.Ordinal));
        return sections;
    }
}
