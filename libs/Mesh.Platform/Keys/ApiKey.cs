using Mesh.Platform.Texts;

namespace Mesh.Platform.Keys;

/// <summary>A key that opens the API: its name, and the SHA-256 of what the caller shows, in lower-case hex. Keys are random and long, so a plain hash suffices.</summary>
/// <param name="Role">Null: it was made before there were roles, and opens what it always did, everything.</param>
public sealed record ApiKey(string Name, string Hash, ApiKeyRole? Role)
{
    private const string UserWord = "user=";

    public bool IsAdmin => Role is null or ApiKeyRole.Admin;

    public KeyLimits Limits { get; init; } = KeyLimits.None;

    /// <summary>The id of the user who got it as a further key. Null: it is a user's first key, and gives them their id.</summary>
    public string? User { get; init; }

    /// <summary>Whose key it is, unless an admin has joined that user to another.</summary>
    public string UserId => User ?? UserIds.Of(Name, Hash);

    /// <summary>Keyboards write an accent as part of its letter or after it, and a file that was written by hand may have either.</summary>
    public bool IsNamed(string name) => Nfc.Of(Name) == Nfc.Of(name);

    /// <summary>Reads <c>name hash role limits user=ID</c>. A key with a list of models or a budget is a user's, whatever the line says.</summary>
    /// <returns>Null for a line without a key.</returns>
    /// <exception cref="ArgumentException">The line is malformed.</exception>
    public static ApiKey? Parse(string line)
    {
        var parts = line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length == 0)
            return null;
        var role = parts.Length > 2 ? ApiKeyFile.RoleOf(parts[2]) : null;
        if (parts is not [var name, { Length: 64 } hash, ..] || !hash.All(char.IsAsciiHexDigit) || (parts.Length > 2 && role is null))
            throw new ArgumentException("expected a name, the SHA-256 of a key in 64 hex digits, and 'user' or 'admin'.");
        var user = parts.Length > 3 && parts[^1].StartsWith(UserWord, StringComparison.Ordinal) ? Uri.UnescapeDataString(parts[^1][UserWord.Length..]) : null;
        if (user is not null && !UserIds.IsId(user))
            throw new ArgumentException("'user' must be an id that `mesh users list` shows.");
        var limits = KeyLimits.Parse(parts.Skip(3).SkipLast(user is null ? 0 : 1));
        return new(name, hash.ToLowerInvariant(), limits.NeedsUserRole && role == ApiKeyRole.Admin ? ApiKeyRole.User : role) { Limits = limits, User = user };
    }

    /// <summary>The same key of the same user, with another secret.</summary>
    /// <exception cref="ArgumentException">It has no role. A line with a user needs one, and nobody has chosen it.</exception>
    public ApiKey WithSecret(string secret) => Role is not null ? this with { Hash = ApiKeyFile.HashOf(secret), User = UserId }
        : throw new ArgumentException($"The key '{Name}' has no role yet. Give it one first: mesh api-keys role {Name} user");

    /// <summary>A budget is the user's. So this key takes that of another one of theirs, unless it is an admin's.</summary>
    public ApiKey WithBudgetOf(ApiKey other) => other.IsAdmin || UserId != other.UserId ? this : WithBudget(other.Limits.TokensPerDay);

    /// <summary>An admin's key has none.</summary>
    public ApiKey WithBudget(long? tokensPerDay) => IsAdmin ? this : this with { Limits = Limits with { TokensPerDay = tokensPerDay } };

    /// <summary>Limits and the user are further words.</summary>
    /// <exception cref="ArgumentException">An admin's key has a list of models or a budget.</exception>
    public string ToLine() => IsAdmin && Limits.NeedsUserRole
        ? throw new ArgumentException(
            $"The key '{Name}' cannot have both the role admin and a limit on models or tokens, because an admin could get around it. Use the role user.")
        : string.Join(' ', [Name, Hash, ApiKeyFile.NameOf(Role ?? ApiKeyRole.Admin), .. Limits.ToWords(), .. UserWords()]);

    private string[] UserWords() => User is null ? [] : [UserWord + Uri.EscapeDataString(User).Replace("%3A", ":").Replace("%40", "@")];
}
