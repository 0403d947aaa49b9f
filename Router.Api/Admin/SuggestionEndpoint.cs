using Mesh.Features.Status;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http.OpenApi;

namespace Router.Api.Admin;

/// <summary><c>GET /mesh/suggestions</c>.</summary>
internal static class SuggestionEndpoint
{
    public static void MapSuggestions(this IEndpointRouteBuilder app) =>
        app.MapGet("/mesh/suggestions", List).Describe<SuggestionList>("Experts", "Lists current models that fit a worker's memory, with their short names.");

    private static JsonHttpResult<SuggestionList> List(ExpertDirectory experts) =>
        TypedResults.Json(new([.. SuggestedModel.Fitting([.. experts.Workers.Select(worker => worker.Memory)])]), MeshJson.Default.SuggestionList);
}
