using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Runner.Http;
using Mesh.Splitting.StageHosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;

namespace Mesh.Joining.Replicas;

/// <summary>A machine's answers to <see cref="MachineHost"/>.</summary>
internal static class StageEndpoints
{
    public static void MapStages(this WebApplication app)
    {
        var (runner, stages) = (app.Services.GetRequiredService<StageRunner>(), app.Services.GetRequiredService<JoinedStages>());
        var node = app.Services.GetRequiredService<IMeshNode>();
        // Gateways ask only own machines. A machine may not have the configuration that names it, so it refuses only what it knows to be wrong.
        var routes = app.MapGroup("/stages").AddEndpointFilter(async (call, next) =>
            node.Configuration?.FindMachine(runner.Host) is { Own: false } ? Results.StatusCode(StatusCodes.Status403Forbidden) : await next(call));
        routes.MapGet("/room/{name}", async (string name, CancellationToken aborted) =>
            ExpertId.TryParse(name, out var expert) ? Results.Json(await runner.RoomAsync(expert, aborted)) : Results.NotFound());
        routes.MapPost("/file", (HttpContext context, CancellationToken aborted) => StreamAsync(context, async () =>
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(aborted, stages.Leaving);
            await runner.ReceiveAsync(new(context.Request.Body, context.Response.Body), end.Token);
        }));
        routes.MapPost("/load", (HttpContext context, CancellationToken aborted) =>
            StreamAsync(context, () => stages.HoldAsync(new(context.Request.Body, context.Response.Body), aborted)));
        routes.MapPost("/link/{id:guid}", LinkAsync);
    }

    private static async Task<IResult> LinkAsync(Guid id, HttpContext context, [FromServices] StageRunner runner, [FromServices] OnDemandLease lease)
    {
        if (runner.All.FirstOrDefault(stage => stage.Id == id) is not { } stage)
            return Results.StatusCode(StatusCodes.Status410Gone);
        if (lease.IsHalted)
            return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
        using var cut = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        return await StreamAsync(context, () => stage.ServeAsync(async (server, end) =>
        {
            await using var input = new LeasedInput(context.Request.Body, lease, () => server.IsBusy, () =>
            {
                context.Abort();
                cut.Cancel();
            });
            await server.RunAsync(input, context.Response.Body, end);
        }, cut.Token));
    }

    private static async Task<IResult> StreamAsync(HttpContext context, Func<Task> serve)
    {
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = null;
        try
        {
            await context.Response.Body.FlushAsync(context.RequestAborted);   // the gateway waits for the headers
            await serve();
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException or InvalidDataException)
        {
            context.Abort();
        }
        return Results.Empty;
    }
}
