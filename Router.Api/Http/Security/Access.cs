using Microsoft.AspNetCore.Authorization;

namespace Router.Api.Http.Security;

/// <summary>The policies of endpoints. <see cref="AccessRules"/> has their rules.</summary>
internal enum Access
{
    /// <summary>Probes, and the console's page, which holds no data and asks the person for a key.</summary>
    Anybody,

    /// <summary>Other nodes, whose signatures the endpoint checks itself.</summary>
    Nodes,

    /// <summary>The router's Dapr sidecar, by its token.</summary>
    Sidecar,

    /// <summary>Gateways, through the sidecar. These answers hold the paths of models, so a locked mesh insists on the token.</summary>
    Gateways,

    /// <summary>The local page, which signs in before it has any credential, and all who are let in.</summary>
    SignIn,

    /// <summary>All who are let in.</summary>
    Guests,

    Users,

    Admins,

    /// <summary>The browsers of <c>mesh open</c>. Not even an admin's key opens these endpoints.</summary>
    OwnerSession,
}

/// <summary>Names an endpoint's policy. That of a route holds in addition to its group's.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class AccessAttribute(Access access) : AuthorizeAttribute($"{access}")
{
    public Access Access => access;
}

/// <summary>Where an endpoint is served, and how its requests count.</summary>
[Flags]
internal enum RouteTraits
{
    None = 0,

    /// <summary>A machine's door serves it too.</summary>
    Doors = 1,

    /// <summary>A machine's own router does not have its data.</summary>
    OnlyAtHome = 2,

    /// <summary>A machine's own router also serves it to the <c>mesh</c> command, on its second port.</summary>
    MachineCommand = 4,

    /// <summary><c>--host</c> does not serve it.</summary>
    NotOnNetwork = 8,

    /// <summary>It does not count as a request per minute.</summary>
    Unlimited = 16,
}

internal static class AccessMetadata
{
    public static TBuilder For<TBuilder>(this TBuilder endpoint, Access access, RouteTraits traits = RouteTraits.None)
        where TBuilder : IEndpointConventionBuilder => endpoint.WithMetadata(new AccessAttribute(access), traits);

    public static RouteHandlerBuilder ForAdmins(this RouteHandlerBuilder endpoint) => endpoint.For(Access.Admins);

    /// <returns>Null: no route matches the request.</returns>
    public static Access? AccessOf(this HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<AccessAttribute>()?.Access;

    public static bool RouteIs(this HttpContext context, RouteTraits trait)
    {
        foreach (var item in context.GetEndpoint()?.Metadata ?? EndpointMetadataCollection.Empty)
            if (item is RouteTraits traits && traits.HasFlag(trait))
                return true;
        return false;
    }
}
