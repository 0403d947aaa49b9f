using Mesh.Accounts.Keys;
using Mesh.Contracts.Requests;
using Mesh.Platform.Keys;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using ServiceDefaults;

namespace Router.Api.Http.Security;

/// <summary>Decides whether a caller meets an endpoint's policy, and words the refusal.</summary>
internal sealed class AccessRules(ApiKeys keys, IConfiguration configuration)
    : AuthorizationHandler<AccessRules.Requirement, HttpContext>, IAuthorizationMiddlewareResultHandler
{
    private readonly SidecarToken _sidecar = new(configuration);

    public static void AddTo(IServiceCollection services)
    {
        // AddAuthentication would also make a key ring on a disk that routers do not share.
        services.AddAuthenticationCore(options => options.AddScheme<CallerHandler>(MeshIdentity.Scheme, null));
        services.AddTransient<CallerHandler>().AddSingleton<CallerFinder>().AddSingleton<KeyCheck>().AddSingleton<AccessRules>();
        services.AddSingleton<IAuthorizationHandler>(provider => provider.GetRequiredService<AccessRules>());
        services.AddSingleton<IAuthorizationMiddlewareResultHandler>(provider => provider.GetRequiredService<AccessRules>());
        services.AddAuthorization(options =>
        {
            foreach (var access in Enum.GetValues<Access>())
                options.AddPolicy($"{access}", new AuthorizationPolicy([new Requirement(access)], []));
            options.FallbackPolicy = new([new Requirement(null)], []);
        });
    }

    /// <summary>The route's own policy comes last, and says more than its group's.</summary>
    public Task HandleAsync(RequestDelegate next, HttpContext context, AuthorizationPolicy policy, PolicyAuthorizationResult authorizeResult) =>
        authorizeResult.Succeeded ? next(context)
            : throw policy.Requirements.Cast<Requirement>().Select(requirement => RefusalOf(context, requirement.Access)).Last(refusal => refusal is not null)!;

    protected override Task HandleRequirementAsync(AuthorizationHandlerContext context, Requirement requirement, HttpContext resource)
    {
        if (RefusalOf(resource, requirement.Access) is null)
            context.Succeed(requirement);
        return Task.CompletedTask;
    }

    private ApiException? RefusalOf(HttpContext context, Access? access) => access switch
    {
        null when context.GetEndpoint() is RouteEndpoint => Forbidden("no_policy", "This route has no policy, so it is served to nobody."),
        // The sidecar asks for routes that an app need not have.
        null when context.Request.Path.StartsWithSegments("/dapr") => RefusalOf(context, Access.Sidecar),
        Access.Anybody or Access.Nodes => null,
        Access.Gateways when keys.Required && !_sidecar.IsSet => HttpErrors.Unauthorized(
            "This router requires API keys, so it answers gateways only with APP_API_TOKEN. Set it for the router and its Dapr sidecar.",
            HttpErrors.WrongKey),
        Access.Sidecar or Access.Gateways => _sidecar.IsShownBy(context.Request) ? null
            : HttpErrors.Unauthorized("Only the router's Dapr sidecar may call this endpoint, with APP_API_TOKEN.", HttpErrors.WrongKey),
        Access.SignIn when LocalPage.Sent(context) => null,
        _ when MeshIdentity.Of(context) is null => HttpErrors.Unauthorized(
            $"You didn't provide an API key{(IsProxied(context) ? ", which a request through a proxy needs" : "")}. "
            + "Send it as 'Authorization: Bearer YOUR_KEY' or 'x-api-key: YOUR_KEY'.", null),
        Access.OwnerSession when !OwnerSessions.IsOwner(context) =>
            Forbidden("owner_required", "Only the owner of a development mesh may do this. Run `mesh open` on the mesh's computer."),
        Access.Users when Caller.Of(context).IsGuest => Authentication.GuestRefusal(context),
        Access.Admins => Authentication.AdminRefusal(context),
        _ => null,
    };

    private bool IsProxied(HttpContext context) => !keys.Required && !NetworkListener.Accepted(context) && context.Request.IsForwarded();

    private static HttpException Forbidden(string code, string message) => new(StatusCodes.Status403Forbidden, message, code);

    /// <param name="Access">Null: the request has no route, or its route no policy.</param>
    internal sealed record Requirement(Access? Access) : IAuthorizationRequirement;
}
