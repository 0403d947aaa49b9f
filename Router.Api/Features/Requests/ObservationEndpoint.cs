using Mesh.Contracts.Observations;
using Mesh.Features;
using Mesh.Features.Requests;
using Mesh.Features.Requests.Observing;
using Mesh.Store;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Requests;

/// <summary><c>GET /mesh/observations</c>.</summary>
internal static class ObservationEndpoint
{
    public static void AddObservations(this IServiceCollection services) => services.AddSingleton<ObservedPeriod>()
        .AddSingleton<RecentAccess>().AddSingleton<UnsureAnswers>().AddSingleton<RouterMeter>().AddSingleton<RequestMetrics>().AddSingleton<HomeAnswers>()
        .AddSingleton<IAnswerData>(provider => provider.GetRequiredService<UnsureAnswers>());

    public static void MapObservations(this IEndpointRouteBuilder app) =>
        app.MapGet("/mesh/observations", ReadAsync).ForAdmins().Describe<RouterObservations>("Mesh",
            "Shows recent traffic, experts, low-confidence answers, feedback and refused requests.");

    private static async Task<JsonHttpResult<RouterObservations>> ReadAsync(
        ObservedPeriod period, RequestLog log, RecentAccess access, UnsureAnswers unsure, IRatingLines ratings,
        [FromServices] SharedAccess? allAccess, CancellationToken cancellationToken)
    {
        var feedback = await FeedbackTail.ReadAsync(ratings, unsure.KeepsTextsOf, cancellationToken);
        // Other routers have counted before this one started.
        var (from, counts) = await log.ReadCountsAsync(allAccess is null ? period.From : period.Now - period.Length, cancellationToken);
        if (allAccess is not null && counts is [])
            from = period.From;
        var (refused, keys) = allAccess is null ? access.Read() : await allAccess.ReadAsync(cancellationToken);
        var ((traffic, experts), now) = (TrafficSums.Of(counts), period.Now);
        return TypedResults.Json(
            new(period.Run, from, now, traffic, experts, unsure.Read(), [.. feedback.Where(f => f.At >= now - period.Length)], refused, keys),
            ObservationJson.Default.RouterObservations);
    }
}
