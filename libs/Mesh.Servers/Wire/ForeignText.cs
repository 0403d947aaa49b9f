using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Mesh.Contracts.Servers;

namespace Mesh.Servers.Wire;

/// <summary>Makes a server's names and errors safe to log and to show.</summary>
internal static partial class ForeignText
{
    /// <summary>A shorter key, such as "ollama", is a placeholder that a model's name may contain by chance.</summary>
    private const int MinSecretLength = 8;

    public static string Name(string? text, string? key = null) => Cut(Hide(Strip(text ?? ""), key?.Length >= MinSecretLength ? key : null), ServerListing.MaxNameLength);

    public static string Error(string? text, string? key = null) =>
        Cut(Address().Replace(Hide(Strip((text ?? "").ReplaceLineEndings(" ")), key), "[address]"), ServerLimits.MaxErrorLength);

    private static string Hide(string text, string? key) => string.IsNullOrEmpty(key) ? text : text.Replace(key, "[key]").Replace(Uri.EscapeDataString(key), "[key]");

    private static string Strip(string text) => string.Concat(text.EnumerateRunes().Take(ServerLimits.MaxErrorBytes).Where(rune =>
        Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator))).Trim();

    private static string Cut(string text, int length) => text.Length <= length ? text : text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)].TrimEnd();

    [GeneratedRegex("""https?://[^\s"']+|\b\d{1,3}(\.\d{1,3}){3}(:\d+)?|\[[0-9a-f:]{2,45}\]:\d+""")]
    private static partial Regex Address();
}
