using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Labels;

namespace Mesh.Mcp.Setup;

/// <summary>
/// A hash of where an entry points. It leaves out the values whose names say that they are secrets, so those can be rotated.
/// Any other value may choose the data, as a folder or a tenant does. The ledger stores these hashes, so a change here ends grants.
/// </summary>
internal static partial class ServerId
{
    private const int Digits = 16;

    /// <summary>Every request asks, and an entry never changes.</summary>
    private static readonly ConditionalWeakTable<ServerEntry, string> Known = [];

    public static string Of(ServerEntry entry) => Known.GetValue(entry, Compute);

    private static string Compute(ServerEntry entry)
    {
        var words = entry.Args ?? [];
        var arguments = words.Select((word, i) =>
            i > 0 && words[i - 1] is ['-', ..] option && !option.Contains('=') && IsSecret(option) && !word.StartsWith('-') ? "" : WithoutSecrets(word));
        string?[][] parts =
        [
            [entry.Salt, entry.Command, entry.Cwd, entry.Path, WithoutSecrets(entry.Url ?? "")], [.. arguments], Pairs(entry.Env), Pairs(entry.Headers),
        ];
        return ValueHash.Of(JsonSerializer.Serialize(parts))[..Digits];
    }

    private static string[] Pairs(Dictionary<string, string>? pairs) =>
        [.. (pairs ?? []).Where(pair => !IsSecret(pair.Key)).Select(pair => $"{pair.Key}={WithoutSecrets(pair.Value)}").Order(StringComparer.Ordinal)];

    private static bool IsSecret(string name) => SecretName().IsMatch(name) && !PlaceName().IsMatch(name);

    /// <summary>Those in an address, in a connection string, or after an option's <c>=</c>.</summary>
    private static string WithoutSecrets(string text) => Assignment().Replace(
        Password().Replace(text, "${user}@"), match => IsSecret(match.Groups["name"].Value) ? match.Groups["name"].Value : match.Value);

    [GeneratedRegex("key(?![a-z])|token|secret|passw|passphrase|credential|cookie|bearer|authorization|(?<![a-z])(auth|pass|pwd|pat|jwt)(?![a-z])",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SecretName();

    [GeneratedRegex("(ur[il]|host|endpoint|file|path|dir|folder|(project|space)[_-]?key)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex PlaceName();

    [GeneratedRegex(@"(?<user>://[^/\s:@]*):[^/\s]+@")]
    private static partial Regex Password();

    [GeneratedRegex(@"(?<![\w-])(?<name>[\w-]+)=[^&;\s]*")]
    private static partial Regex Assignment();
}
