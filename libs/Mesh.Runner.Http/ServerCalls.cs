using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Servers.Relaying;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;

namespace Mesh.Runner.Http;

/// <summary>A gateway hands a router's request on to a joined machine, for one of that machine's servers. It takes the ticket of a stream.</summary>
public static class ServerCalls
{
    public const string Route = "/experts/{name}/server";

    public static void MapServerCalls(this IEndpointRouteBuilder app) => app.MapPost(Route, RelayAsync).WithMetadata(new StreamPortOnly()).AllowAnonymous().DisableRequestTimeout();

    private static async Task<IResult> RelayAsync(
        string name, string machine, HttpContext context, [FromServices] MachineTunnels tunnels, [FromServices] IStreamGuard guard, [FromServices] IMeshNode node)
    {
        if (!ExpertId.TryParse(name, out var id) || !guard.Check(id, StreamEndpoint.TicketOf(context.Request), out _))
            return Results.Unauthorized();
        if (tunnels.Find(machine) is not { } tunnel || !tunnel.Machine.Experts.Contains(id))
            return Results.NotFound();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, node.Halted);
        if (!node.MaySpeak)
            return Results.Problem(HaltRule.Reason, statusCode: StatusCodes.Status503ServiceUnavailable);
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = ServerRelay.MaxRequestBytes;
        return await tunnel.Lease.HoldAsync(async () =>
        {
            try
            {
                await Relay.SendAsync(context, tunnel, $"/experts/{id}/server", null, end.Token);
            }
            catch (Exception gone) when (gone is OperationCanceledException or IOException or HttpRequestException)
            {
                context.Abort();
            }
            return Results.Empty;
        });
    }
}
