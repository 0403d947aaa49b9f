using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Governance.Http;
using Mesh.Runner.Experts;
using Mesh.Runner.Steps;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Mesh.Runner.Http;

/// <summary>On a joined machine, the mesh has other names for the experts than the runner has.</summary>
public delegate HostedExpert? ExpertFinder(ExpertId name);

/// <summary>Says who may open a stream.</summary>
public interface IStreamGuard
{
    /// <summary>Checks a ticket; on success says whom it was granted to, else why it is no good.</summary>
    bool Check(ExpertId expert, ReadOnlySpan<char> ticket, out string routerOrReason);
}

/// <summary>A feature of a stream's request, by which a joined machine counts the stream and hands it over.</summary>
public interface IStreamWatcher
{
    void OnOpened(StepStream steps);
}

/// <summary>Marks the endpoint that belongs to the stream's port.</summary>
public sealed class StreamPortOnly;

/// <summary>Opens direct streams: a POST over HTTP/2 whose body and response both last as long as the stream.</summary>
public static class StreamEndpoint
{
    public static void MapStreams(this IEndpointRouteBuilder app) =>
        app.MapPost("/experts/{name}/stream", OpenAsync).WithMetadata(new StreamPortOnly()).AllowAnonymous().DisableRequestTimeout();   // it asks for a ticket

    private static async Task<IResult> OpenAsync(
        string name, HttpContext context, [FromServices] ModelRunner experts, [FromServices] IStreamGuard guard, [FromServices] IMeshNode node,
        [FromServices] TimeProvider time)
    {
        if (!HttpProtocol.IsHttp2(context.Request.Protocol))
            return Results.Problem("A stream needs HTTP/2.", statusCode: StatusCodes.Status505HttpVersionNotsupported);
        if (!ExpertId.TryParse(name, out var id))
            return Results.Problem($"'{name}' is not a valid expert name.", statusCode: StatusCodes.Status404NotFound);
        if (!guard.Check(id, TicketOf(context.Request), out var router))
            return Results.Problem(router, statusCode: StatusCodes.Status401Unauthorized);
        if (ProtocolCheck.RefusePeer(context, "the router", $"the worker of '{id}'") is { } refusal)
            return refusal;
        var find = context.RequestServices.GetService<ExpertFinder>() ?? experts.Find;
        var (expert, machine) = (find(id), context.RequestServices.GetService<MachineRelay>()?.Find(id));
        var fleet = expert is null && machine is null ? context.RequestServices.GetService<FleetRelay>()?.Find(id) : null;
        if (expert is null && machine is null && fleet is null)
            return Results.Problem($"Expert '{id}' is not on this worker.", statusCode: StatusCodes.Status404NotFound);
        var lease = context.RequestServices.GetService<OnDemandLease>();   // on a joined machine, where each step asks for it
        var halted = lease is null ? node.Halted : default;   // read before it is asked whether the mesh may speak
        if (lease is null ? !node.MaySpeak || halted.IsCancellationRequested : lease.IsHalted || lease.IsMissed)
            return Results.Problem(HaltRule.Reason, statusCode: StatusCodes.Status503ServiceUnavailable);

        context.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = null;
        context.Response.ContentType = "application/octet-stream";
        var signs = context.Request.Headers.ContainsKey(StreamContract.HeadsHeader);
        if (signs)
            context.Response.Headers[StreamContract.HeadsHeader] = "1";
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, machine?.Ended ?? default, halted);
        // Before a halt is acknowledged: nothing that is on its way out follows.
        using var cut = halted.UnsafeRegister(static context => ((HttpContext)context!).Abort(), context);
        try
        {
            if (expert is null || machine is not null)
            {
                await (machine?.StreamAsync(context, end.Token) ?? Relay.SendAsync(context, fleet!, $"/experts/{id}/stream", null, end.Token));
                return Results.Empty;
            }
            var idleBeats = int.TryParse(context.Request.Headers[StreamContract.IdleBeatsHeader], out var beats) ? beats : 1;
            var steps = new StepStream(expert, time, signs ? sender => new SessionHeads(id, node, sender) : null, idleBeats);
            context.Features.Get<IStreamWatcher>()?.OnOpened(steps);
            using var leased = lease is null ? null : new LeasedInput(context.Request.Body, lease, steps.IsBusy, () =>
            {
                context.Abort();
                end.Cancel();
            });
            await experts.ServeAsync(steps, router, leased ?? context.Request.Body, context.Response.Body, end.Token);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException or HttpRequestException)
        {
            // The router or the machine went away, or the expert is unloaded. Aborting tells a router that still listens.
            context.Abort();
        }
        return Results.Empty;
    }

    public static ReadOnlySpan<char> TicketOf(HttpRequest request)
    {
        var header = request.Headers.Authorization.ToString();
        return header.StartsWith(StreamContract.TicketScheme + " ", StringComparison.Ordinal) ? header.AsSpan(StreamContract.TicketScheme.Length + 1) : default;
    }
}
