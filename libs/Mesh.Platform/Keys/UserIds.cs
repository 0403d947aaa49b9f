using Mesh.Contracts.Labels;

namespace Mesh.Platform.Keys;

/// <summary>A user's id is a name, a colon, and 32 hex digits from their first credential. So it is as random as that, and no later one can take it.</summary>
public static class UserIds
{
    /// <summary>The owner: the account that runs the mesh, when it shows no key.</summary>
    public const string Local = "anybody:";

    /// <summary>What people call <see cref="Local"/>.</summary>
    public const string LocalName = "local";

    private const int Digits = 32, MaxLength = 256;

    public static string Of(string name, string credential) => $"{name}:{ValueHash.Of(credential)[..Digits]}";

    /// <summary>The name that the user's first credential had.</summary>
    public static string NameOf(string id) => id == Local ? LocalName : id[..Math.Max(0, id.LastIndexOf(':'))];

    public static bool IsId(string text) => text == Local || (text.Length is > Digits + 1 and <= MaxLength && text[^(Digits + 1)] == ':'
        && text[^Digits..].All(char.IsAsciiHexDigitLower) && !text.Any(char.IsControl));
}
