using Mesh.Contracts.Requests;
using Mesh.Features.Status;
using Mesh.Hub;
using Mesh.Inference.Native;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Admin;

/// <summary><c>GET /mesh/suggestions</c>, and <c>/mesh/search</c>, which is for admins because it uses the mesh's token.</summary>
internal static class SuggestionEndpoint
{
    public static void MapSuggestions(this IEndpointRouteBuilder app) =>
        app.MapGet("/mesh/suggestions", List).Describe<SuggestionList>("Experts", "Lists current models that fit a worker's memory, with their short names.");

    private static JsonHttpResult<SuggestionList> List(ExpertDirectory experts) =>
        TypedResults.Json(new([.. SuggestedModel.Fitting([.. experts.Workers.Select(worker => worker.Memory)])]), MeshJson.Default.SuggestionList);

    public static void MapSearch(this IEndpointRouteBuilder app) => app.MapGet("/mesh/search", SearchAsync).ForAdmins()
        .Describe<FoundModel[]>("Experts", "Finds GGUF models on Hugging Face, each with the largest quantization that fits a worker.");

    private static async Task<JsonHttpResult<FoundModel[]>> SearchAsync(
        string? words, ExpertDirectory experts, IConfiguration settings, TimeProvider time, CancellationToken cancellationToken)
    {
        var workers = experts.Workers.Select(worker => worker.Memory with { Machine = worker.HostName ?? worker.Name });
        var joined = experts.Now.All.Where(row => row is { Source.Machine: not null, Status.Memory: not null })
            .Select(row => row.Status.Memory! with { Machine = row.Source.Machine! });
        try
        {
            var found = await new ModelSearch(Architectures.Known, [.. workers], [.. joined])
                .FindAsync(words ?? "", HubSettings.From(name => settings[name]), time, cancellationToken);
            return TypedResults.Json(found, MeshJson.Default.FoundModelArray);
        }
        catch (HubException fault)
        {
            throw new HttpException(fault.Fault == HubFault.Wrong ? 400 : 502, fault.Message, "search_failed");
        }
    }
}
