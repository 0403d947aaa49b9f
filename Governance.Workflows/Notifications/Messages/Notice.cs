using System.Text;
using System.Text.Json.Nodes;

namespace Governance.Workflows.Notifications.Messages;

/// <summary>One line of a message. Its text may be anybody's, so every form must show it as plain text.</summary>
internal sealed record Fact(string Name, string Text)
{
    /// <summary>Makes one line of the text, so that it cannot pass for another fact.</summary>
    /// <param name="maxBytes">In UTF-8. A longer text is cut, and ends with an ellipsis.</param>
    public static Fact Of(string name, string text, int maxBytes = 200)
    {
        var line = string.Concat(text.ReplaceLineEndings(" ").Select(c => char.IsControl(c) || TurnsDirection(c) ? ' ' : c));
        return new(name, Cut(line, maxBytes, rune => rune.Utf8SequenceLength));
    }

    /// <summary>Cuts between characters, so that their sizes add up to at most <paramref name="max"/>.</summary>
    public static string Cut(string text, int max, Func<Rune, int> sizeOf)
    {
        if (text.EnumerateRunes().Sum(sizeOf) <= max)
            return text;
        var room = max - sizeOf(new('…'));
        return string.Concat(text.EnumerateRunes().TakeWhile(rune => (room -= sizeOf(rune)) >= 0)) + "…";
    }

    public override string ToString() => $"{Name}: {Text}";

    private static bool TurnsDirection(char c) => c is (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}

/// <summary>A message, before it has a receiver's form.</summary>
/// <param name="Id">The same for every attempt and every receiver.</param>
/// <param name="Type">Such as <c>proposal.waiting</c>.</param>
/// <param name="Title">Holds no text that people wrote.</param>
/// <param name="Facts">With the link, under 4096 bytes in all.</param>
/// <param name="Data">For programs. Texts are whole and unchanged.</param>
internal sealed record Notice(string Id, string Type, DateTimeOffset Time, string Title, IReadOnlyList<Fact> Facts, string Link, JsonObject Data)
{
    public const string LinkText = "Open in the console";

    public bool IsUrgent => Type == NoticeTypes.Halted;
}

/// <summary>The <c>type</c> of a webhook.</summary>
internal static class NoticeTypes
{
    public const string Waiting = "proposal.waiting", Reminder = "proposal.reminder", RolledBack = "proposal.rolled_back";
    public const string Halted = "mesh.halted", Resumed = "mesh.resumed", Test = "mesh.test";
}
