using System.Globalization;
using System.Text.Json;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Machines;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Http.Pooling;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Witnesses;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Hosting;

namespace Mesh.Governance.Http.Chorus;

/// <summary><c>/chorus/...</c>: what nodes, governance and people say to a node. Each request proves itself by signatures.</summary>
internal static class ChorusEndpoints
{
    private const string SizeType = "text/x.tlog.size";

    public static void MapChorus(this IEndpointRouteBuilder app, bool isReplica)
    {
        var chorus = app.MapGroup("/chorus").AddEndpointFilter<RouteGroupBuilder, LamportFilter>().ExcludeFromDescription().AllowAnonymous();
        chorus.MapGet("/node", async (GovernedNode node, IServiceProvider services, CancellationToken cancellationToken) =>
        {
            await node.WakeAsync(cancellationToken);
            return Status(node, services);
        });
        chorus.MapGet("/halt", (GovernedNode node) => TypedResults.Json(node.Acts, NodeJson.Default.ActsSnapshot));
        chorus.MapPost("/halt", async (HttpRequest request, GovernedNode node, TimeProvider clock) =>
            Taken(request, await node.TakeHaltAsync(await Bodies.ReadTextAsync(request, Bodies.MostNoteBytes, clock))));
        chorus.MapPost("/resume", async (HttpRequest request, GovernedNode node, TimeProvider clock) =>
            Taken(request, await node.TakeResumeAsync(await Bodies.ReadTextAsync(request, Bodies.MostNoteBytes, clock))));
        chorus.MapPost("/contribution", ContributionEndpoint.AnswerAsync);
        // A replica is no witness, and fetches its news itself.
        if (isReplica)
            return;
        chorus.MapPost("/add-checkpoint", AddCheckpointAsync);
        chorus.MapPost("/head", HeadAsync);
        chorus.MapPost("/sleep", SleepAsync);
        chorus.MapPost("/configuration", ConfigureAsync);
        chorus.MapPost("/entries", ReadAsync);
        chorus.MapPost("/follow", (HttpRequest request, FollowEndpoint follow) => follow.AnswerAsync(request));
        chorus.MapPost("/witnessed", async (HttpRequest request, GovernedNode node, TimeProvider clock) => TypedResults.Text(
            node.SayWitnessed(Parsed(WitnessedNote.CheckNonce, await Bodies.ReadTextAsync(request, WitnessedNote.NonceLength, clock))).ToString()));
    }

    private static async Task<ContentHttpResult> AddCheckpointAsync(HttpRequest request, GovernedNode node, TimeProvider clock)
    {
        var asked = Parsed(AddCheckpoint.Parse, await Bodies.ReadTextAsync(request, AddCheckpoint.MostBytes, clock));
        var answer = node.Cosign(asked);
        if (answer.Status == WitnessStatus.Cosigned && asked.OldSize < asked.Checkpoint.Checkpoint.Size)
            LamportFilter.Believe(request);
        return answer.Status switch
        {
            WitnessStatus.Cosigned => TypedResults.Text(Line(answer.Cosignature!)),
            WitnessStatus.Conflict => TypedResults.Text(answer.Size.ToString(CultureInfo.InvariantCulture) + "\n", SizeType, statusCode: (int)answer.Status),
            WitnessStatus.Inconsistent => TypedResults.Text("The proof does not show that the new tree extends the old one.\n", statusCode: (int)answer.Status),
            WitnessStatus.UnknownLog => throw new NodeRefusedException((int)answer.Status, "unknown_log", "This node is not a witness of that log."),
            WitnessStatus.WrongSignature => throw new NodeRefusedException((int)answer.Status, ActCode.WrongSignature, "The log did not sign the checkpoint."),
            _ => throw new NodeRefusedException((int)answer.Status, ActCode.Invalid, "The old size is greater than the new one."),
        };
    }

    /// <summary>Halts come first: they need no quorum.</summary>
    private static async Task<JsonHttpResult<NodeStatus>> HeadAsync(HttpRequest request, GovernedNode node, TimeProvider clock, IServiceProvider services)
    {
        var body = await Bodies.ReadAsync(request, HeadNews.MostBytes, clock);
        HeadNews news;
        try
        {
            news = JsonSerializer.Deserialize(body, NodeJson.Default.HeadNews) ?? throw new JsonException("It is null.");
            if (news.Halts.Concat(news.Resumes).Any(note => note is null))
                throw new JsonException("A note is null.");
        }
        catch (JsonException fault)
        {
            throw Bodies.Invalid($"The body is not a valid checkpoint update: {JsonFault.Of(fault)}");
        }
        foreach (var halt in news.Halts.Take(HeadNews.MostNotes))
            await TryAsync(node.HaltAsync, halt);
        foreach (var resume in news.Resumes.Take(HeadNews.MostNotes))
            await TryAsync(node.ResumeAsync, resume);
        if (node.TakeFrom(HomeOf(request), () => news.Head is not null && node.Hear(Parsed(SignedCheckpoint.Parse, news.Head))))
            LamportFilter.Believe(request);
        return Status(node, services);
    }

    /// <summary>The node sleeps for as long as this call is open. So each side notices at once when the other's process ends.</summary>
    private static async Task<NoContent> SleepAsync(HttpRequest request, GovernedNode node, NodeSleep sleep, TimeProvider clock, IHostApplicationLifetime life)
    {
        var order = Parsed(SignedNote.Parse, await Bodies.ReadTextAsync(request, Bodies.MostNoteBytes, clock));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(request.HttpContext.RequestAborted, life.ApplicationStopping);
        await node.SleepAsync(order, either.Token);
        // A node that stops may still answer the round that follows. It must not say there that it is idle.
        if (life.ApplicationStopping.IsCancellationRequested)
            sleep.Hold();
        return TypedResults.NoContent();
    }

    /// <summary>What the node does not take it refuses for itself; its status says what is in force.</summary>
    private static async Task TryAsync(Func<string, CancellationToken, Task<Acknowledgement>> act, string note)
    {
        try
        {
            await act(note, CancellationToken.None);
        }
        catch (NodeRefusedException)
        {
        }
    }

    private static async Task<JsonHttpResult<NodeStatus>> ConfigureAsync(HttpRequest request, GovernedNode node, TimeProvider clock, IServiceProvider services)
    {
        var body = await Bodies.ReadAsync(request, ConfigurationReceipt.MostBytes, clock);
        try
        {
            if (node.TakeFrom(HomeOf(request), () => node.Configure(ConfigurationReceipt.Parse(body))))
                LamportFilter.Believe(request);
        }
        catch (FormatException fault)
        {
            throw Bodies.Invalid(fault.Message);
        }
        return Status(node, services);
    }

    private static async Task<JsonHttpResult<NodeStatus>> ReadAsync(HttpRequest request, GovernedNode node, TimeProvider clock, IServiceProvider services)
    {
        var body = await Bodies.ReadAsync(request, LedgerPage.MostBytes, clock);
        try
        {
            if (node.Read(JsonSerializer.Deserialize(body, MachinesJson.Default.LedgerPage) ?? throw new JsonException("It is null.")))
                LamportFilter.Believe(request);
        }
        catch (Exception fault) when (fault is JsonException or FormatException)
        {
            throw Bodies.Invalid($"The body is not a valid page of entries: {(fault is FormatException ? fault.Message : JsonFault.Of(fault))}");
        }
        return Status(node, services);
    }

    private static JsonHttpResult<NodeStatus> Status(GovernedNode node, IServiceProvider services) =>
        TypedResults.Json(node.Status(services.GetService(typeof(ICanaryReport)) as ICanaryReport, services.GetService(typeof(IAppliedVersion)) as IAppliedVersion), NodeJson.Default.NodeStatus);

    private static JsonHttpResult<Acknowledgement> Taken(HttpRequest request, (Acknowledgement Acknowledgement, bool IsNew) order)
    {
        if (order.IsNew)
            LamportFilter.Believe(request);
        return TypedResults.Json(order.Acknowledgement, NodeJson.Default.Acknowledgement);
    }

    /// <summary>A joined machine sets it on each connection that it has dialled.</summary>
    private static HomeNumber? HomeOf(HttpRequest request) => request.HttpContext.Features.Get<HomeNumber>();

    private static string Line(NoteSignature signature) => $"— {signature.Name} {Convert.ToBase64String(signature.Bytes)}\n";

    private static T Parsed<T>(Func<string, T> parse, string text)
    {
        try
        {
            return parse(text);
        }
        catch (FormatException fault)
        {
            throw Bodies.Invalid(fault.Message);
        }
    }
}
