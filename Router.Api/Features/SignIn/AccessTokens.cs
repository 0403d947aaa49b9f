using System.Security.Claims;
using Mesh.Accounts.SignIn;
using Mesh.Contracts.Requests;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace Router.Api.Features.SignIn;

/// <summary>Validates the provider's access tokens.</summary>
internal sealed class AccessTokens(OidcOptions options, OidcProvider provider, TimeProvider time)
{
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    /// <summary>A JWT starts with <c>{"</c> in base64.</summary>
    public static bool IsToken(string credential) => credential.StartsWith("eyJ", StringComparison.Ordinal) && credential.AsSpan().Count('.') == 2;

    /// <exception cref="Mesh.Contracts.Requests.ApiException">401 or 503.</exception>
    public async Task<ClaimsPrincipal> ValidateAsync(HttpContext context, string token, CancellationToken cancellationToken)
    {
        var metadata = await provider.GetAsync(cancellationToken);
        var result = await AuthenticateAsync(context, token, metadata);
        if (!result.Succeeded && MayHaveNewKey(token, metadata))
            result = await AuthenticateAsync(context, token, await provider.RefreshAsync(cancellationToken));
        return result.Principal ?? throw HttpErrors.Unauthorized(ReasonOf(result.Failure), HttpErrors.WrongKey);
    }

    private async Task<AuthenticateResult> AuthenticateAsync(HttpContext context, string token, OpenIdConnectConfiguration metadata)
    {
        var bearer = new JwtBearerOptions
        {
            MapInboundClaims = false,
            SaveToken = false,
            TimeProvider = time,
            TokenValidationParameters = new()
            {
                ValidIssuer = metadata.Issuer,
                ValidAudience = options.Audience,
                IssuerSigningKeys = metadata.SigningKeys,
                LifetimeValidator = (start, end, _, _) => time.GetUtcNow().UtcDateTime is var now && end > now - ClockSkew && !(start > now + ClockSkew),
            },
            Events = new()
            {
                // It may have come in any of the headers for keys.
                OnMessageReceived = message => Task.FromResult(message.Token = token),
            },
        };
        return await (await Handlers.StartAsync(bearer, context)).AuthenticateAsync();
    }

    private static bool MayHaveNewKey(string token, OpenIdConnectConfiguration metadata)
    {
        try
        {
            var unverified = new JsonWebToken(token);
            return unverified.IsSigned && unverified.Issuer == metadata.Issuer && metadata.SigningKeys.All(key => key.KeyId != unverified.Kid);
        }
        catch (Exception fault) when (fault is ArgumentException or FormatException or System.Text.Json.JsonException)
        {
            return false;
        }
    }

    /// <summary>The library's own messages quote parts of the token.</summary>
    private string ReasonOf(Exception? failure) => failure switch
    {
        SecurityTokenInvalidLifetimeException => "The access token has expired, or is not valid yet. Get a new one.",
        SecurityTokenInvalidAudienceException => $"The access token is for another audience. This mesh takes those for '{options.Audience}'.",
        SecurityTokenInvalidIssuerException => "The access token is from another issuer than this mesh's provider.",
        _ => "The access token is malformed, or this mesh's provider has not signed it.",
    };
}
