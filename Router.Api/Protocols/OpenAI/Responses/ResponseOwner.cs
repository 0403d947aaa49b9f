using Router.Api.Http.Security;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>Who stores a response, or asks for one.</summary>
/// <param name="Name">See <see cref="StoredResponse.Owner"/>.</param>
internal sealed record ResponseOwner(string? Name, Caller Caller)
{
    public static ResponseOwner Of(HttpContext context) => new(Authentication.KeyName(context), Caller.Of(context));

    public bool Owns(StoredResponse response) => response.Owner == Name && Caller.Owns(response.KeyFingerprint);
}
