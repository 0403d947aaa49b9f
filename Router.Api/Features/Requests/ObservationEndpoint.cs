using Mesh.Contracts.Observations;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Features.Requests.Observing;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Requests;

/// <summary><c>GET /mesh/observations</c>.</summary>
internal static class ObservationEndpoint
{
    public static void AddObservations(this IServiceCollection services) => services.AddSingleton<ObservedPeriod>()
        .AddSingleton<RecentAccess>().AddSingleton<UnsureAnswers>().AddSingleton<RouterMeter>().AddSingleton<HomeAnswers>();

    public static void MapObservations(this IEndpointRouteBuilder app) =>
        app.MapGet("/mesh/observations", ReadAsync).ForAdmins().Describe<RouterObservations>("Mesh",
            "Shows recent traffic, experts, low-confidence answers, feedback and refused requests.");

    private static async Task<JsonHttpResult<RouterObservations>> ReadAsync(
        ObservedPeriod period, RequestLog log, RecentAccess access, UnsureAnswers unsure, IRatingFile ratings,
        CancellationToken cancellationToken)
    {
        var feedback = await FeedbackTail.ReadAsync(ratings.FilePath, unsure.KeepsTexts, cancellationToken);
        var (from, counts) = await log.ReadCountsAsync(period.From, cancellationToken);
        var ((traffic, experts), (refused, keys), now) = (TrafficSums.Of(counts), access.Read(), period.Now);
        return TypedResults.Json(
            new(period.Run, from, now, traffic, experts, unsure.Read(), [.. feedback.Where(f => f.At >= now - period.Length)], refused, keys),
            ObservationJson.Default.RouterObservations);
    }
}
