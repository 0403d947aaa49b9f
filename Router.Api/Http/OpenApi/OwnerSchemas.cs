using System.ComponentModel;
using System.ComponentModel.DataAnnotations;

namespace Router.Api.Http.OpenApi;

public sealed record OwnerView(
    [property: Description("Whether `mesh open` can sign a browser in.")] bool Development,
    [property: Description("The mesh is still creating its development members.")] bool Starting,
    [property: Description("The members as whom the caller may sign. Empty unless the caller is the owner.")] IReadOnlyList<string> Members);

public sealed record SignInRequest([property: Description("What follows `#owner=` in the link.")] string Link);

public sealed record OwnerSession([property: Description("Send it in the header `x-mesh-owner`. It is valid for 7 days.")] string Secret);

public sealed record SignatureRequest([property: Description("The text of an act.")] string Text, string Member);

public sealed record SignedText([property: Description("A signed note for the routes under /governance.")] string Note);

public record KeyLimitsRequest
{
    [Description("The only models that the key may use, by any of their names. Default: all."), MinLength(1), MaxLength(64)]
    public IReadOnlyList<string>? Models { get; init; }

    [Description("Prompt and answer tokens together, from midnight UTC. Default: no limit."), Range(1, 1e12)]
    public long? TokensPerDay { get; init; }

    [Description("A duration such as `12h` or `30d`, the last day in UTC, or a time of ISO 8601. Default: never.")]
    public string? Expires { get; init; }
}

public sealed record AddKeyRequest([property: MaxLength(64)] string Name, [property: AllowedValues("user", "admin")] string Role = "user")
    : KeyLimitsRequest
{
    [Description("Who gets it as a further key: the name of one of their keys, their id, or `local`. Default: a new user.")]
    public string? User { get; init; }
}

public sealed record NewKey(
    string Name, [property: Description("It cannot be read again.")] string Key, [property: Description("Signs a browser in with the key.")] string Link,
    [property: Description("The link's QR code, as the `data:` address of a picture.")] string QrCode);

public sealed record InvitedKey(string Name, [property: Description("It cannot be read again.")] string Key);

public sealed record KeyView(
    string Name, string Role, [property: Description("A vote has revoked this name.")] bool Revoked,
    [property: Description("Null: all.")] IReadOnlyList<string>? Models, long? TokensPerDay, DateTime? Expires, bool Expired,
    [property: Description("It is in the database of several routers, and not in their file.")] bool Shared,
    [property: Description("Its `user` in GET /mesh/usage.")] string User);

public sealed record KeyList(
    IReadOnlyList<KeyView> Data, string File,
    [property: AllowedValues("everywhere", "network", "nowhere"), Description("Where the router asks for a key. A key that is shown counts everywhere.")] string Required);
