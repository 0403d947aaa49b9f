using Mesh.Contracts.Observations;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Observations;

/// <summary><c>GET /mesh/observations</c>.</summary>
internal static class ObservationEndpoint
{
    public static void AddObservations(this IServiceCollection services) => services.AddSingleton<ObservationWindow>().AddSingleton<RouterMeter>().AddSingleton<HomeAnswers>();

    public static void MapObservations(this IEndpointRouteBuilder app) =>
        app.MapGet("/mesh/observations", ReadAsync).ForAdmins().Describe<RouterObservations>("Mesh",
            "Shows recent traffic, experts, low-confidence answers, feedback and refused requests.");

    private static async Task<JsonHttpResult<RouterObservations>> ReadAsync(ObservationWindow window, IRatingFile feedback, CancellationToken cancellationToken) =>
        TypedResults.Json(window.Read(await FeedbackTail.ReadAsync(feedback.FilePath, window.KeepsTexts, cancellationToken)), ObservationJson.Default.RouterObservations);
}
