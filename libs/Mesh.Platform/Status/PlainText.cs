using System.Globalization;
using System.Text;

namespace Mesh.Platform.Status;

/// <summary>Text that others wrote, such as a file's name, as a terminal may show it.</summary>
public static class PlainText
{
    /// <summary>Control characters, and those that turn the direction of writing, are shown as their codes.</summary>
    public static string Of(string? text) => Escape(text ?? "", static rune =>
        Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);

    /// <summary>Only what would steer the terminal is shown as its code. Lines and tabs stay, and JSON stays valid.</summary>
    public static string OfLines(string text) =>
        Escape(text.Replace("\r\n", "\n", StringComparison.Ordinal), static rune => Rune.IsControl(rune) && rune.Value is not ('\n' or '\t'));

    private static string Escape(string text, Func<Rune, bool> isEscaped)
    {
        var plain = new StringBuilder(text.Length);
        foreach (var rune in text.EnumerateRunes())
            if (isEscaped(rune))
                plain.Append(CultureInfo.InvariantCulture, $"\\u{rune.Value:x4}");
            else
                plain.Append(rune);
        return plain.ToString();
    }
}
