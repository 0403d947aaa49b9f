using Mesh.Platform.Keys;

namespace Router.Api.Http.Security;

/// <summary>The user who gets a further key.</summary>
/// <param name="Limited">One of their keys that has a list of models or a budget.</param>
internal sealed record KeyOwner(string Id, ApiKey? Limited)
{
    /// <param name="given">The name of one of their keys, their id, or <see cref="UserIds.LocalName"/>.</param>
    /// <exception cref="ArgumentException">It means no user, or several.</exception>
    public static KeyOwner Find(IReadOnlyList<ApiKey> keys, string given)
    {
        string[] named = UserIds.IsId(given) ? [given]
            : [.. keys.Where(key => key.Name == given).Select(key => key.UserId).Union(given == UserIds.LocalName ? [UserIds.Local] : [])];
        return named is [var id] ? new(id, keys.FirstOrDefault(key => key.UserId == id && key.Limits.NeedsUserRole))
            : throw new ArgumentException($"{(named is [] ? "No key has" : "Several users have")} the name of that user. "
                + $"Give the name of one of their keys, '{UserIds.LocalName}', or an id from `mesh users list`.");
    }

    /// <summary>A further key opens no more than the first, unless the admin says so. An admin's key cannot have such limits.</summary>
    public KeyLimits LimitsFor(ApiKeyRole role) =>
        role == ApiKeyRole.User && Limited is not null ? Limited.Limits with { Expires = null } : KeyLimits.None;
}
