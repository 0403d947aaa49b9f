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

public sealed record AddKeyRequest([property: MaxLength(64)] string Name, [property: AllowedValues("user", "admin")] string Role = "user");

public sealed record NewKey(string Name, [property: Description("It cannot be read again.")] string Key);

public sealed record KeyView(string Name, string Role, [property: Description("A vote has revoked this name.")] bool Revoked);

public sealed record KeyList(
    IReadOnlyList<KeyView> Data, string File,
    [property: AllowedValues("everywhere", "network", "nowhere"), Description("Where the router asks for a key.")] string Required);
