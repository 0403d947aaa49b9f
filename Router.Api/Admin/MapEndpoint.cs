using System.ComponentModel;
using Mesh.Features.Requests.Running;
using Mesh.Features.Status;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http;
using Router.Api.Http.OpenApi;

namespace Router.Api.Admin;

/// <summary><c>GET /mesh/map</c>.</summary>
internal static class MapEndpoint
{
    /// <summary>Only requests end the wait, so this is how late a reader hears of other changes.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    public static void Map(IEndpointRouteBuilder app) => app.MapGet("/mesh/map", ReadAsync).WithNumbers("after")
        .Describe<MeshMap>("Mesh", "Shows computers with their memory and models, split models, and where requests go now.");

    private static async Task<JsonHttpResult<MeshMap>> ReadAsync(
        [Description("The last answer's revision. The call waits up to 2 seconds for a request to begin or end.")] string? after,
        LiveRequests live, MapViews views, TimeProvider time, IHostApplicationLifetime lifetime, CancellationToken aborted)
    {
        var known = ListQuery.Number("after", after);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(aborted, lifetime.ApplicationStopping);
        if (known is not null)
            await live.ChangeAfter(known.Value).WaitAsync(MaxWait, time, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var (revision, requests) = live.Read(known);
        return TypedResults.Json(views.Of(revision, requests), MeshJson.Default.MeshMap);
    }
}
