using System.Text.Json;
using Mesh.Contracts;
using Mesh.Contracts.Timing;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;

namespace Mesh.Gateway;

/// <summary>What machines ask a gateway, and what governance says to machines through it.</summary>
public static class GatewayEndpoints
{
    /// <summary>In which a new configuration reaches every gateway.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    public static void MapGateway(this IEndpointRouteBuilder app)
    {
        var gateway = app.MapGroup("").WithMetadata(new GatewayPortOnly()).AllowAnonymous();   // acts are signed, the rest asks for a certificate
        // A machine of any protocol can leave, and can tell a home that it was replaced.
        var peers = gateway.MapGroup("").AddEndpointFilter((call, next) => Refuse(call.HttpContext) is { } refusal ? new(refusal) : next(call));
        peers.MapGet("/mesh", Tell);
        foreach (var (group, path) in new[] { (peers, "machines"), (peers, "certificates"), (gateway, "pairing/resignations") })
            group.MapPost($"/{path}", (HttpContext context, [FromServices] ActForwarder acts) =>
                acts.SendAsync(CallerOf(context)?.Name, path, context.Request.Body, context.RequestAborted));
        gateway.MapOffers(ForMachineAsync);
        gateway.MapPost("/replaced", (HttpContext context, [FromServices] ReplacedEndpoint replaced) => replaced.TakeAsync(context));
        gateway.MapGet("/genesis", TellGenesisAsync);
        peers.MapGet("/tunnel", OpenAsync).DisableRequestTimeout();
        gateway.MapGet("/door-facts", (HttpContext context, [FromServices] DoorRelay doors) =>
            ForMachineAsync(context, Patience, machine => Task.FromResult(Results.Json(doors.FactsFor(machine, context.Connection), JsonSerializerOptions.Web))));
        gateway.Map(DoorProof.Prefix + "/{**path}", RelayAsync).DisableRequestTimeout();
        app.Map("/machines/{name}/chorus/{path}", GovernAsync).AllowAnonymous();   // on the sidecar's port, beside the node's own /chorus
    }

    private static IResult Tell([FromServices] IOptions<GovernanceOptions> options, [FromServices] TimeProvider time) => Results.Json(
        new(time.GetUtcNow().ToUnixTimeMilliseconds(), options.Value.LeaseTime.TotalSeconds, options.Value.Skew.TotalSeconds), JoiningJson.Default.MeshFacts);

    /// <summary>It names members and the addresses of nodes.</summary>
    private static Task<IResult> TellGenesisAsync(HttpContext context, [FromServices] IMeshNode node) =>
        ForMachineAsync(context, Patience, _ => Task.FromResult(Results.Text(node.Genesis!.ToJson(), "application/json")));

    /// <summary>An unknown machine is refused at once. It then asks governance, and either hears that it was revoked or dials again.</summary>
    private static Task<IResult> OpenAsync(HttpContext context, [FromServices] MachineTunnels tunnels) => ForMachineAsync(context, TimeSpan.Zero, async machine =>
    {
        if (context.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true } upgrade || context.Request.Headers.Upgrade != MachineTunnel.Protocol)
            return Problem(StatusCodes.Status426UpgradeRequired, $"A tunnel begins with 'Upgrade: {MachineTunnel.Protocol}'.");
        var stopping = context.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        if (stopping.IsCancellationRequested)
            return Problem(StatusCodes.Status503ServiceUnavailable, "This gateway is stopping.");
        context.RequestServices.GetRequiredService<GatewayListener>().Connections.Release(context.Connection.Id);
        await using var stream = await upgrade.UpgradeAsync();
        // A server that stops would wait for its tunnels, while their machines could go on through another gateway.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        await tunnels.HoldAsync(machine, stream, end.Token);
        return Results.Empty;
    });

    /// <summary>Programs on the machine read these refusals, so they have the form of its APIs.</summary>
    private static Task RelayAsync(HttpContext context, [FromServices] DoorRelay doors, [FromServices] IMeshNode node, [FromServices] GatewayListener listener)
    {
        if (PooledCallerOf(context) is not { } name)
        {
            context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();   // the next connection may show a renewed one
            return DoorErrors.SendAsync(context, StatusCodes.Status403Forbidden, DoorErrors.CertificateRequired, DoorErrors.NoCertificate);
        }
        // To a door, a home of another protocol is away. So an own machine answers alone.
        if (node.Configuration!.FindMachine(name.Name) is { } machine && name.IsOf(machine.Verifier))
            return ProtocolCheck.MismatchOf(context, $"the machine '{name.Name}'", MeshProtocol.Home) is { } mismatch
                ? DoorErrors.SendAsync(context, StatusCodes.Status503ServiceUnavailable, DoorErrors.Unreachable, mismatch)
                : doors.SendAsync(context, machine, listener.Connections);
        var (code, message) = DoorAccess.Revoked(name.Name);
        return DoorErrors.SendAsync(context, StatusCodes.Status403Forbidden, code, message);
    }

    /// <summary>Serves a machine that belongs to the mesh now, and refuses everybody else.</summary>
    private static async Task<IResult> ForMachineAsync(HttpContext context, TimeSpan patience, Func<Machine, Task<IResult>> serve)
    {
        var services = context.RequestServices;
        if (CallerOf(context) is not { } name)
            return Problem(StatusCodes.Status401Unauthorized, "A valid machine certificate of this mesh is required.");
        return await FindAsync(services.GetRequiredService<IMeshNode>(), name, patience, services.GetRequiredService<TimeProvider>(), context.RequestAborted) is { } machine
            ? await serve(machine)
            : Problem(StatusCodes.Status403Forbidden, $"There is no machine '{name.Name}' in this mesh, or it was revoked.");
    }

    private static IResult? Refuse(HttpContext context) => ProtocolCheck.RefusePeer(context, NameOf(context), MeshProtocol.Home);

    /// <summary>Reading a certificate takes milliseconds, and only a refusal needs the name.</summary>
    private static string NameOf(HttpContext context) =>
        context.Request.Headers[MeshProtocol.Header] != MeshProtocol.Text && CallerOf(context) is { } caller ? $"the machine '{caller.Name}'" : "the machine";

    private static CertifiedName? CallerOf(HttpContext context) => context.RequestServices.GetRequiredService<NodeCertificate>().MachineOf(context.Connection.ClientCertificate);

    /// <summary>Checking a certificate's chain takes milliseconds, so later requests of a connection check only that it has not expired.</summary>
    private static CertifiedName? PooledCallerOf(HttpContext context)
    {
        var connection = context.Features.GetRequiredFeature<IConnectionItemsFeature>().Items;
        if (!connection.TryGetValue(typeof(CertifiedName), out var caller))
            connection[typeof(CertifiedName)] = caller = CallerOf(context);
        var now = context.RequestServices.GetRequiredService<TimeProvider>().GetUtcNow().UtcDateTime;
        return now < context.Connection.ClientCertificate?.NotAfter.ToUniversalTime() ? caller as CertifiedName : null;
    }

    /// <summary>A machine that has just joined may be here before the configuration that names it.</summary>
    private static async Task<Machine?> FindAsync(IMeshNode node, CertifiedName name, TimeSpan patience, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(patience, time, cancellationToken);
        for (var revision = node.Revision; ;)
        {
            if (node.Configuration!.FindMachine(name.Name) is { } machine && name.IsOf(machine.Verifier))
                return machine;
            try
            {
                revision = await node.WaitForChangeAsync(revision, deadline.Token);
            }
            catch (OperationCanceledException)
            {
                return null;
            }
        }
    }

    private static async Task<IResult> GovernAsync(string name, string path, HttpContext context, [FromServices] MachineTunnels tunnels)
    {
        if (tunnels.Find(name) is not { } tunnel)
            return Problem(StatusCodes.Status404NotFound, $"The machine '{name}' is not connected to this gateway.");
        try
        {
            await Relay.SendAsync(context, tunnel, $"/chorus/{Uri.EscapeDataString(path)}", null, context.RequestAborted);
            return Results.Empty;
        }
        catch (Exception gone) when (!context.Response.HasStarted && gone is HttpRequestException or IOException or OperationCanceledException)
        {
            return Problem(StatusCodes.Status502BadGateway, $"The machine '{name}' does not answer.");
        }
    }

    private static IResult Problem(int status, string why) => Results.Problem(why, statusCode: status);
}
