using System.Globalization;
using Mesh.Platform.Status;
using Spectre.Console;

namespace Mesh.Tool;

/// <summary>
/// Text that others wrote, as a terminal may show it. Control characters, and those that turn the direction of writing, are shown as their codes: what people read before they
/// sign is what they sign.
/// </summary>
internal static class Plain
{
    private const int MaxNamed = 8, ShortHash = 12;

    public static string Of(string? text) => PlainText.Of(text);

    public static string Short(string hash) => hash.Length > ShortHash ? hash[..ShortHash] : hash;

    /// <summary>Short enough for one line, however many there are.</summary>
    public static string Some(string[] names) => string.Join(", ", names.Take(MaxNamed)) + (names.Length > MaxNamed ? $" and {names.Length - MaxNamed} more" : "");

    /// <summary><see cref="Of"/> as a part of Spectre's markup.</summary>
    public static string Markup(string? text) => Spectre.Console.Markup.Escape(Of(text));

    /// <summary>The format is markup, the values are plain.</summary>
    public static string Markup(FormattableString text) =>
        string.Format(CultureInfo.InvariantCulture, text.Format, [.. text.GetArguments().Select(a => (object)Markup(Convert.ToString(a, CultureInfo.InvariantCulture)))]);
}
