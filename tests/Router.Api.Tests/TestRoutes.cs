using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Primitives;
using Router.Api.Http.Security;

namespace Router.Api.Tests;

/// <summary>Gives the routes that a test adds to a router the policy of those for asking. The router's own are in groups, and keep theirs.</summary>
internal sealed class TestRoutes(EndpointDataSource mapped) : EndpointDataSource
{
    public override IReadOnlyList<Endpoint> Endpoints =>
    [
        .. mapped.Endpoints.Cast<RouteEndpoint>().Select(route => route.Metadata.GetMetadata<AccessAttribute>() is not null ? route : new(
            route.RequestDelegate!, route.RoutePattern, route.Order, new([.. route.Metadata, new AccessAttribute(Access.Guests), RouteTraits.Doors]), route.DisplayName)),
    ];

    public static void Map(WebApplication app, Action<WebApplication> map)
    {
        map(app);
        var sources = ((IEndpointRouteBuilder)app).DataSources;
        var ungrouped = sources.Single(source => source.GetType().Name == "RouteEndpointDataSource");
        sources.Remove(ungrouped);
        sources.Add(new TestRoutes(ungrouped));
    }

    public override IChangeToken GetChangeToken() => mapped.GetChangeToken();
}
