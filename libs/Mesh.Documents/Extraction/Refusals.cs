using Mesh.Contracts.Documents;

namespace Mesh.Documents.Extraction;

/// <summary>The causes that several formats share.</summary>
internal static class Refusals
{
    public const int MaxCharacters = 32_000_000;

    public static DocumentException Empty() => new("The file is empty.");

    public static DocumentException Damaged() => new("The file is damaged or incomplete. Copy it again, or open it and save it anew.");

    public static DocumentException Locked() => new("The file is locked with a password. Save a copy without the password.");

    public static DocumentException TooLong() => new($"The file has more than {MaxCharacters / 1_000_000} million characters. Split it.");

    public static DocumentException Unsupported(string kind, string advice) => new($"The file is {kind}. {advice}", isUnsupported: true);
}
