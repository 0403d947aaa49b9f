using System.Text.RegularExpressions;
using Mesh.Platform.Texts;

namespace Mesh.Platform.Entries;

/// <summary>Names in people's files, such as domains. Those that look the same are one.</summary>
public static partial class Names
{
    /// <summary>Without blanks at its ends or invisible marks, with one space between words, in NFC.</summary>
    public static string Of(string written) => Nfc.Of(Blanks().Replace(Invisible().Replace(written, ""), " ").Trim());

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();

    // Soft hyphen, zero-width space, marks of direction, word joiner, byte-order mark. The joiners U+200C and U+200D change how a word looks, so they stay.
    [GeneratedRegex(@"[\u00AD\u200B\u200E\u200F\u202A-\u202E\u2060\uFEFF]")]
    private static partial Regex Invisible();
}
