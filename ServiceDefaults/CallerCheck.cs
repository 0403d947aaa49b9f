using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ServiceDefaults;

/// <summary>
/// For services that people reach through the router alone: their sidecar asks them, and no browser. Endpoints that are marked <see cref="IAllowAnonymous"/>
/// prove their callers themselves, or tell what any probe may know.
/// </summary>
public static class CallerCheck
{
    /// <summary>Once the endpoint is known.</summary>
    public static void UseCallerCheck(this WebApplication app)
    {
        var token = new SidecarToken(app.Configuration);
        var anyName = app.Configuration["AllowedHosts"] is not (null or "*");   // others are refused before
        app.Use((context, next) => Refusal(context, token, anyName) is { } refusal ? refusal.ExecuteAsync(context) : next(context));
    }

    private static IResult? Refusal(HttpContext context, SidecarToken token, bool anyName)
    {
        // Who listens beyond loopback is called by whatever name the network has for it.
        if (!anyName && context.Connection.LocalIpAddress is { } address && IPAddress.IsLoopback(address) && !ForeignPages.IsLocalName(context.Request.Host))
            return Refuse(StatusCodes.Status403Forbidden, "This service only accepts the hosts localhost, 127.0.0.1 and [::1]. Set 'AllowedHosts' to allow other names.");
        if (ForeignPages.AreBehind(context.Request, []))
            return Refuse(StatusCodes.Status403Forbidden, "Pages of another origin may not use this service.");
        return context.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is null && !token.IsShownBy(context.Request)
            ? Refuse(StatusCodes.Status401Unauthorized, "This service only answers its Dapr sidecar, which sends APP_API_TOKEN as 'dapr-api-token'. Use the router instead.")
            : null;
    }

    private static IResult Refuse(int status, string why) => TypedResults.Problem(why, statusCode: status);
}
