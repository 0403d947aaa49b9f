using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Features.Requests.Running;
using Mesh.Store;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Requests;

/// <summary><c>GET /mesh/requests/running</c> and <c>POST /mesh/requests/{id}/cancel</c>.</summary>
internal static class RunningEndpoints
{
    private const int MaxNamed = 5;

    public static void MapRunningRequests(this IEndpointRouteBuilder app)
    {
        app.MapGet("/mesh/requests/running", ListAsync).ForAdmins().Produces<RunningList>()
            .Describe("Mesh", "Lists the requests that run or wait now, without their text.", StatusCodes.Status403Forbidden);
        app.MapPost("/mesh/requests/{id}/cancel", CancelAsync).ForAdmins().Produces<RunningRequest>().Describe(
            "Mesh", "Cancels a request that runs or waits. The id is its x-request-id, its answer's id, or a unique prefix of either.",
            StatusCodes.Status403Forbidden, StatusCodes.Status404NotFound, StatusCodes.Status409Conflict);
    }

    private static async Task<JsonHttpResult<RunningList>> ListAsync(
        RunningRequests own, [FromServices] SharedRunning? shared, CancellationToken cancellationToken)
    {
        var (others, isPartial) = (Array.Empty<RunningList>(), false);
        try
        {
            others = shared is null ? [] : await shared.ReadAsync(cancellationToken);
        }
        catch (StateStoreException)
        {
            isPartial = true;
        }
        var here = own.Read();
        var oldest = here.Concat(others.SelectMany(list => list.Requests)).OrderBy(request => request.At).Take(RunningList.MaxRequests);
        return TypedResults.Json(new([.. oldest], here.Count + others.Sum(list => list.Total), isPartial), RecordJson.Default.RunningList);
    }

    /// <returns>The request as it was listed last.</returns>
    private static async Task<JsonHttpResult<RunningRequest>> CancelAsync(
        string id, RunningRequests own, [FromServices] SharedRunning? shared, CancellationToken cancellationToken)
    {
        var here = own.Read().FindAll(Matches);
        // A whole id needs no database, so a router can cancel its own requests while that is down.
        var elsewhere = shared is null || here.Exists(request => id == request.Id || id == request.UniqueId || id == request.AnswerId) ? []
            : await shared.FindAsync(Matches, waits: here is [], cancellationToken);
        RunningRequest[] found = [.. here, .. elsewhere];
        if (found.Length > 1)
            throw Ambiguous(found);
        if (elsewhere is [var distant])
            await shared!.CancelAsync(distant.UniqueId, cancellationToken);
        else if (found is [] || await own.CancelAsync([found[0].UniqueId], cancellationToken) == 0)
            throw ApiErrors.NotFound("No request with this id runs or waits. It may have ended already.", "id", "request_not_found");
        return TypedResults.Json(found[0], RecordJson.Default.RunningRequest);

        bool Matches(RunningRequest request) =>
            request.UniqueId.StartsWith(id, StringComparison.Ordinal) || request.AnswerId?.StartsWith(id, StringComparison.Ordinal) == true;
    }

    private static HttpException Ambiguous(RunningRequest[] found) => new(
        StatusCodes.Status409Conflict,
        $"Nothing was cancelled, because {found.Length} requests have this id or prefix. Name one of them, such as: "
        + string.Join(", ", found.Take(MaxNamed).Select(request => request.UniqueId)), "ambiguous_id");
}
