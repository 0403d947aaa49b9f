using System.Text.RegularExpressions;
using Mesh.Platform.Texts;

namespace Mesh.Platform.Keys;

/// <summary>The names of API keys. People revoke a key by its name, so two names must not look the same.</summary>
internal static partial class KeyNames
{
    /// <summary>The owner's, and those of the mesh's own services.</summary>
    private static readonly string[] Reserved = [UserIds.LocalName, Caller.NameOf(UserIds.Local), .. LocalTokens.Services];

    public static bool IsValid(string name) => Form().IsMatch(name) && !Lookalike().IsMatch(name) && Nfc.Of(name) == name;

    public static bool IsReserved(string name) => Reserved.Contains(name, StringComparer.OrdinalIgnoreCase);

    [GeneratedRegex(@"^[\p{L}0-9._@-][\p{L}\p{Mn}\p{Mc}0-9._@-]{0,63}\z")]
    private static partial Regex Form();

    /// <summary>Invisible letters and marks, ligatures and wide forms, and a Greek or Cyrillic letter next to a Latin one.</summary>
    [GeneratedRegex(@"[\u034f\u115f\u1160\u17b4\u17b5\u180b-\u180f\u3164\ufb00-\uffff]|[A-Za-z][\u0370-\u052f]|[\u0370-\u052f][A-Za-z]")]
    private static partial Regex Lookalike();
}
