using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Members;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;

namespace Mesh.Gateway;

/// <summary>Where a fleet's workers dial in. Their certificate names the fleet and its key.</summary>
public static class FleetEndpoint
{
    public const string Path = "/fleet-tunnel";

    public static void MapFleetTunnels(this IEndpointRouteBuilder app) =>
        app.MapGet(Path, OpenAsync).WithMetadata(new GatewayPortOnly()).AllowAnonymous().DisableRequestTimeout();

    private static async Task<IResult> OpenAsync(
        HttpContext context, [FromServices] FleetRelay relay, [FromServices] NodeCertificate certificate, [FromServices] GatewayListener listener,
        [FromServices] IHostApplicationLifetime life)
    {
        if (certificate.ReplicaOf(context.Connection.ClientCertificate) is not { } name)
            return Problem(StatusCodes.Status401Unauthorized, "A valid certificate of one of this mesh's fleets is required.");
        if (ProtocolCheck.RefusePeer(context, $"the fleet '{name.Name}'", "the gateway") is { } refusal)
            return refusal;
        if (!IsAdmitted())
            return Problem(StatusCodes.Status403Forbidden, $"There is no fleet of workers '{name.Name}' with this key, or it was revoked.");
        if (context.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true } upgrade || context.Request.Headers.Upgrade != Tunnel.Protocol
            || context.Request.Headers[FleetWorker.Header].ToString() is var tag && !FleetWorker.IsTag(tag))
            return Problem(StatusCodes.Status426UpgradeRequired, $"A tunnel begins with 'Upgrade: {Tunnel.Protocol}' and '{FleetWorker.Header}'.");
        if (life.ApplicationStopping.IsCancellationRequested || relay.IsFull)
            return Problem(StatusCodes.Status503ServiceUnavailable, $"This gateway is stopping, or has {WorkerActorContract.MaxWorkers} workers already.");
        listener.Connections.Release(context.Connection.Id);
        await using var stream = await upgrade.UpgradeAsync();
        // A server that stops would wait for its tunnels, while their workers can go on through the other gateway.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, life.ApplicationStopping);
        await relay.HoldAsync(new(name.Name, tag), IsAdmitted, stream, end.Token);
        return Results.Empty;

        bool IsAdmitted() => certificate.FleetOf(name) is { Role: NodeKind.Worker };
    }

    private static IResult Problem(int status, string why) => Results.Problem(why, statusCode: status);
}
