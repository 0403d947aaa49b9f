using Mesh.Platform.Keys;

namespace Mesh.Accounts.Keys;

/// <summary>The user who gets a further key.</summary>
/// <param name="Limits">Those that their keys have.</param>
public sealed record KeyOwner(string Id, KeyLimits Limits)
{
    /// <param name="given">The name of one of their keys, their id, or <see cref="UserIds.LocalName"/>.</param>
    /// <exception cref="ArgumentException">It means no user, or several.</exception>
    public static KeyOwner Find(IReadOnlyList<ApiKey> keys, string given)
    {
        string[] named = UserIds.IsId(given) ? [given]
            : [.. keys.Where(key => key.IsNamed(given)).Select(key => key.UserId).Union(given == UserIds.LocalName ? [UserIds.Local] : [])];
        return named is [var id] ? new(id, LimitsOf([.. keys.Where(key => key.UserId == id)], id, given))
            : throw new ArgumentException($"{(named is [] ? "No key has" : "Several users have")} the name of that user. "
                + $"Give the name of one of their keys, '{UserIds.LocalName}', or an id from `mesh users list`.");
    }

    /// <summary>A further key opens no more than the first, unless the admin says so. Of the limits, an admin's key can have only the expiry.</summary>
    public KeyLimits LimitsFor(ApiKeyRole role) => role == ApiKeyRole.Admin ? KeyLimits.None with { Expires = Limits.Expires } : Limits;

    /// <summary>The key that was named counts first. Else the user's access ends with their last key, and the owner's never.</summary>
    private static KeyLimits LimitsOf(List<ApiKey> theirs, string id, string given)
    {
        var named = theirs.Find(key => key.IsNamed(given));
        var lasting = named ?? (id == UserIds.Local ? null : theirs.MaxBy(key => key.Limits.Expires ?? DateTimeOffset.MaxValue));
        return new(
            named?.Limits.Models ?? theirs.Select(key => key.Limits.Models).FirstOrDefault(models => models is not null),
            theirs.Min(key => key.Limits.TokensPerDay), lasting?.Limits.Expires);
    }
}
