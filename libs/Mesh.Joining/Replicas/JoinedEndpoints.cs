using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Governance.Http.Hosting;
using Mesh.Joining.Lending;
using Mesh.Runner;
using Mesh.Runner.Http;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Mvc;

namespace Mesh.Joining.Replicas;

/// <summary>What a machine that joined answers to its gateways, over the connections that it dialled.</summary>
internal static class JoinedEndpoints
{
    private const int MostTextBytes = 4 << 20, MostReasonBytes = 2000;

    public static void MapJoined(this WebApplication app, Action<string[]> onGateways)
    {
        app.Use(app.Services.GetRequiredService<MeshWork>().InvokeAsync);
        app.MapExpertNews(onGateways);
        app.MapOrders();
        app.MapPost("/experts/{name}/embedding", EmbedAsync);
        app.MapGet("/experts/{name}/identity", async (string name, [FromServices] ModelRunner host, [FromServices] JoinedExperts experts) =>
            experts.Find(name) is { } expert ? Results.Text(await host.IdentifyAsync(expert.Spec)) : Results.NotFound());
        app.MapGet("/experts/{name}/tokenizer/{offset:int}", async (
            string name, int offset, [FromServices] ModelRunner host, [FromServices] JoinedExperts experts) =>
            experts.Find(name) is { Card: not null } expert ? Results.Bytes(await host.TokenizerAsync(expert.Spec, offset)) : Results.NotFound());
        app.MapPost("/experts/{name}/rejection", RejectAsync);
        app.MapPost(DeletionRelay.Path, DeletePromptsAsync);
        app.MapStreams();
        app.MapPost(ServerCalls.Route, (string name, HttpContext context, [FromServices] JoinedServers servers) => servers.ServeAsync(name, context));
        app.MapStages();
        app.MapMeshNode();
    }

    public static void MapOrders(this WebApplication app) =>
        app.MapPost("/experts/{name}/orders/{order}", async (string name, MachineOrder order, [FromServices] JoinedExperts experts) =>
            await experts.ObeyAsync(name, order) ? Results.NoContent() : Results.NotFound());

    private static async Task<IResult> EmbedAsync(string name, HttpRequest request, [FromServices] JoinedExperts experts, [FromServices] OnDemandLease lease)
    {
        if (experts.Find(name) is not { State: ExpertState.Ready or ExpertState.Draining } expert || request.ContentLength is null or > MostTextBytes)
            return Results.BadRequest();
        var bytes = new byte[(int)request.ContentLength];
        await request.Body.ReadExactlyAsync(bytes, request.HttpContext.RequestAborted);
        var halted = Results.Problem(HaltRule.Reason, statusCode: StatusCodes.Status503ServiceUnavailable);
        if (await lease.WaitAsync(request.HttpContext.RequestAborted) is not { } held)
            return halted;
        var vectors = await expert.EmbedAsync(bytes, request.HttpContext.RequestAborted);
        return held.IsCancellationRequested ? halted : Results.Bytes(vectors);
    }

    private static async Task<IResult> DeletePromptsAsync(HttpRequest request, [FromServices] ModelRunner host, CancellationToken aborted)
    {
        if (request.ContentLength is null or > MostTextBytes
            || await JsonSerializer.DeserializeAsync<PromptDeletions>(request.Body, JsonSerializerOptions.Web, aborted) is not { All: not null } deletions)
            return Results.BadRequest();
        await host.DeletePromptsAsync(deletions, aborted);
        return Results.NoContent();
    }

    private static async Task<IResult> RejectAsync(string name, HttpRequest request, [FromServices] JoinedExperts experts)
    {
        var reason = new byte[MostReasonBytes];
        var length = await request.Body.ReadAtLeastAsync(reason, reason.Length, throwOnEndOfStream: false, request.HttpContext.RequestAborted);
        if (ExpertId.TryParse(name, out var id))
            experts.OnRejected(id, Encoding.UTF8.GetString(reason, 0, length));
        return Results.NoContent();
    }
}

/// <summary>Whoever speaks over a connection that this machine has dialled is a gateway, and has checked the router's ticket.</summary>
internal sealed class DialledGuard : IStreamGuard
{
    public bool Check(ExpertId expert, ReadOnlySpan<char> ticket, out string routerOrReason)
    {
        routerOrReason = "the mesh";
        return true;
    }
}
