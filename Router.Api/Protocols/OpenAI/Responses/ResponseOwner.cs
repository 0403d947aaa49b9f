using Mesh.Features.Responses;
using Mesh.Platform.Keys;
using Router.Api.Http.Security;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>Who stores a response, or asks for one.</summary>
internal sealed record ResponseOwner(Caller Caller)
{
    /// <summary>See <see cref="StoredResponse.Owner"/>.</summary>
    public string? Name => Caller.Name;

    public static ResponseOwner Of(HttpContext context) => new(Caller.Of(context));

    public bool Owns(StoredResponse response) => Caller.Owns(response.Owner, response.KeyFingerprint);
}
