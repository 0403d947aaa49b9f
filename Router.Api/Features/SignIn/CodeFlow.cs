using System.Security.Claims;
using Mesh.Accounts.SignIn;
using Mesh.Contracts.Requests;
using Mesh.Store;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Router.Api.Features.SignIn;

/// <summary>The console's way to the provider and back: the code flow with PKCE. The provider's tokens stay in the router, and are not kept.</summary>
internal sealed class CodeFlow(OidcOptions options, OidcProvider provider, IStateStore store, TimeProvider time)
{
    public const string ReturnPath = "/console/signed-in";
    private const int MaxReason = 300;

    /// <param name="console">The address that the browser knows, which a proxy may hide from the router. The provider refuses one that is not registered.</param>
    /// <param name="asksAccount">The provider must not reuse its own session.</param>
    /// <returns>Where the browser goes.</returns>
    public async Task<string> BeginAsync(HttpContext context, Uri console, bool asksAccount)
    {
        var back = new Uri(console.AbsoluteUri.TrimEnd('/') + ReturnPath);
        var metadata = await provider.GetAsync(context.RequestAborted);
        await using var keys = await SharedKeyRing.OpenAsync(store, time, context.RequestAborted);
        var flow = OptionsOf(metadata, keys);
        SetCookies(flow, back);
        flow.Events.OnRedirectToIdentityProvider = redirect => Task.FromResult(redirect.ProtocolMessage.RedirectUri = back.AbsoluteUri);
        await (await Handlers.StartAsync(flow, context)).ChallengeAsync(
            new OpenIdConnectChallengeProperties { RedirectUri = "/", Prompt = asksAccount ? "login" : null });
        context.Response.StatusCode = StatusCodes.Status200OK;
        context.Response.Headers.Remove("Location", out var location);
        return location.ToString();
    }

    /// <returns>The claims of the ID token.</returns>
    /// <exception cref="ApiException">The sign-in failed.</exception>
    public async Task<ClaimsPrincipal> FinishAsync(HttpContext context)
    {
        // The provider may sign with a key that is new.
        var metadata = await provider.RefreshAsync(context.RequestAborted);
        await using var keys = await SharedKeyRing.OpenAsync(store, time, context.RequestAborted);
        var flow = OptionsOf(metadata, keys);
        ClaimsPrincipal? claims = null;
        Exception? failure = null;
        flow.Events.OnMessageReceived = message =>
        {
            if (message.Properties?.GetString(OpenIdConnectDefaults.RedirectUriForCodePropertiesKey) is { } back)
                SetCookies(flow, new(back));
            return Task.CompletedTask;
        };
        flow.Events.OnTicketReceived = ticket =>
        {
            claims = ticket.Principal;
            ticket.HandleResponse();
            return Task.CompletedTask;
        };
        flow.Events.OnRemoteFailure = failed =>
        {
            failure = failed.Failure;
            failed.HandleResponse();
            return Task.CompletedTask;
        };
        await (await Handlers.StartAsync(flow, context)).HandleRequestAsync();
        return claims ?? throw Refusal(failure);
    }

    private OpenIdConnectOptions OptionsOf(OpenIdConnectConfiguration metadata, IServiceProvider keys)
    {
        var flow = new OpenIdConnectOptions
        {
            ClientId = options.ClientId,
            ClientSecret = options.ClientSecret is "" ? null : options.ClientSecret,
            ConfigurationManager = new StaticConfigurationManager<OpenIdConnectConfiguration>(metadata),
            Backchannel = provider.Client,
            CallbackPath = ReturnPath,
            ResponseType = OpenIdConnectResponseType.Code,
            // A form that the provider posts would need cookies that every site can send.
            ResponseMode = OpenIdConnectResponseMode.Query,
            // Anybody can begin a sign-in, which must not make the router call the provider.
            PushedAuthorizationBehavior = PushedAuthorizationBehavior.Disable,
            MapInboundClaims = false,
            DisableTelemetry = true,
            TimeProvider = time,
        };
        flow.ClaimActions.Clear();
        // Some providers give a claim such as `groups` only for the scope of that name.
        foreach (var scope in metadata.ScopesSupported.Intersect(["email", options.Claim]))
            flow.Scope.Add(scope);
        new OpenIdConnectPostConfigureOptions(keys.GetDataProtectionProvider()).PostConfigure(Handlers.Scheme, flow);
        return flow;
    }

    /// <summary>They tie the return to the browser that began, and open nothing.</summary>
    private static void SetCookies(OpenIdConnectOptions flow, Uri back)
    {
        foreach (var cookie in (CookieBuilder[])[flow.CorrelationCookie, flow.NonceCookie])
            (cookie.Path, cookie.SameSite, cookie.SecurePolicy) =
                (back.AbsolutePath, SameSiteMode.Lax, back.Scheme == Uri.UriSchemeHttps ? CookieSecurePolicy.Always : CookieSecurePolicy.None);
    }

    private static ApiException Refusal(Exception? failure)
    {
        if (failure is HttpRequestException or OperationCanceledException)
            return OidcProvider.Unavailable();
        var reason = failure?.Data["error"] is string error ? $"The provider refused the sign-in: {error}. {failure.Data["error_description"]}"
            : failure is AuthenticationFailureException ? "The sign-in was cancelled, took too long, or began in another browser. Try again."
            : "The provider's answer is not valid for this mesh. Its operator should check the settings Mesh__Oidc.";
        return new HttpException(StatusCodes.Status403Forbidden, string.Concat(reason.EnumerateRunes().Take(MaxReason)), "sign_in_failed");
    }
}
