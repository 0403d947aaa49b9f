using Mesh.Contracts.Documents;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>The causes that several formats share.</summary>
internal static class Refusals
{
    public const int MaxCharacters = 32_000_000;

    public static DocumentException Empty() => new("The file is empty.");

    public static DocumentException Damaged() => new("The file is damaged or incomplete. Copy it again, or open it and save it anew.");

    public static DocumentException Locked() => new("The file is locked with a password. Save a copy without the password.");

    public static DocumentException TooLong() => new($"The file has more than {MaxCharacters / 1_000_000} million characters. Split it.");

    public static DocumentException TooDeep() => new("The file's content is nested too deeply, or is damaged. Open it and save it anew.");

    public static DocumentException WrongEncoding() =>
        new("The file's encoding is not UTF-8 or UTF-16. Save it as UTF-8, which Excel calls \"CSV UTF-8\".");

    public static DocumentException Archive() => Unsupported("an archive, such as ZIP", "Unpack it, and add its files.");

    public static DocumentException Unsupported(string kind, string advice) => new($"The file is {kind}. {advice}", isUnsupported: true);
}
