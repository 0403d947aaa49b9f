using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Primitives;
using Router.Api.Http.Security;

namespace Router.Api.Tests;

/// <summary>Gives the routes that a test adds to a router the policy of those for asking.</summary>
internal sealed class TestRoutes(EndpointDataSource mapped) : EndpointDataSource
{
    /// <summary>The one path that gets none.</summary>
    public const string WithoutPolicy = "/forgotten";

    public override IReadOnlyList<Endpoint> Endpoints => [.. mapped.Endpoints.Cast<RouteEndpoint>().Select(WithPolicy)];

    public static void Map(WebApplication app, Action<WebApplication> map)
    {
        map(app);
        var sources = ((IEndpointRouteBuilder)app).DataSources;
        foreach (var source in sources.ToArray())
        {
            sources.Remove(source);
            sources.Add(new TestRoutes(source));
        }
    }

    public override IChangeToken GetChangeToken() => mapped.GetChangeToken();

    private static RouteEndpoint WithPolicy(RouteEndpoint route) =>
        route.Metadata.GetMetadata<AccessAttribute>() is not null || route.RoutePattern.RawText == WithoutPolicy ? route : new(
            route.RequestDelegate!, route.RoutePattern, route.Order, new([.. route.Metadata, new AccessAttribute(Access.Guests), RouteTraits.Doors]), route.DisplayName);
}
