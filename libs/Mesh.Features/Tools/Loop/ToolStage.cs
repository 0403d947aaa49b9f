using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Features.Tools.Calls;
using Mesh.Features.Tools.Grants;
using Mesh.Governance.Http;
using Mesh.Mcp;
using Mesh.Pools;
using Mesh.Pools.Metering;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;
using Mesh.Serving.Requests;
using Mesh.Store;
using Mesh.Templates;

namespace Mesh.Features.Tools.Loop;

/// <summary>
/// The one place where the mesh runs tools. It stands above budgets, races, consensus and failover, so it sees only the calls of the answer
/// that was chosen. The mesh's own questions run none.
/// </summary>
/// <param name="services">The tool servers are made when the first request needs them.</param>
public sealed class ToolStage(IKnownLabels labels, ModelDirectory models, IMeshNode node, IServiceProvider services, TimeProvider time)
    : IInferenceStage
{
    private const string AlreadyRan = "tool_already_ran";

    public Task InvokeAsync(InferenceContext context, InferenceStep next) =>
        context is { Origin: not null, Request.Hosted.HasWork: true } ? RunAsync(context, next) : next(context);

    private async Task RunAsync(InferenceContext context, InferenceStep next)
    {
        Check(context.Request);
        var halted = node.Halted;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation, halted);
        try
        {
            stop.Token.ThrowIfCancellationRequested();
            await LoopAsync(context with { Cancellation = stop.Token }, next);
        }
        catch (OperationCanceledException) when (halted.IsCancellationRequested)
        {
            throw ApiErrors.Halted();
        }
    }

    private async Task LoopAsync(InferenceContext context, InferenceStep next)
    {
        var (origin, request, meter, cancellationToken) = (context.Origin!, context.Request, context.Meter, context.Cancellation);
        var sink = new RoundSink(context.Sink);
        var (servers, store) = (services.GetRequiredService<IToolServers>(), services.GetRequiredService<CallStore>());
        var fingerprint = FingerprintOf(origin, request);
        if (origin.MayBeRepeated && await store.IsMarkedAsync(origin.Caller, fingerprint, cancellationToken))
            throw Final("An earlier attempt of this request has run a tool, so it is not repeated.");
        var files = request.Hosted!.Files is { } query ? new FileSearch(services.GetRequiredService<IDocuments>(), origin.Caller, query) : null;
        if (files is not null)
        {
            await files.RequireAsync(cancellationToken);
            request = request.AtHome();
        }
        var room = await WaitAsync(ContextRoom.OfAsync(request, models, cancellationToken), RequestPhase.Load);
        var offer = services.GetRequiredService<ToolOffer>();
        // A model that knows no calls is not told of the file search. It reads what its question finds.
        var menu = await MenuAsync(room.KnowsCalls ? request.Hosted! : request.Hosted! with { Files = null });
        var approvable = request.Hosted is { Approvals.Count: > 0, Approvable: { } all } ? await MenuAsync(request.Hosted with { Servers = all }) : menu;
        foreach (var (server, session) in approvable.Sessions.ToList())
            menu.Sessions.TryAdd(server, session);
        foreach (var list in menu.Lists)
            await sink.WriteAsync(list, cancellationToken);
        var mayStore = request.Settings.Caching == PromptCaching.Saved;
        var calls = new CallRunner(origin, request.Hosted!, fingerprint, menu, room, sink, meter, servers, offer, store, mayStore, files, time);
        calls.NoteEarlierCalls(((AnswerInput.Chat)request.Input).Turns);
        try
        {
            var rounds = new ToolRounds(
                request, menu, approvable, room, calls, files, sink, round => next(context with { Request = round, Sink = sink }));
            await rounds.RunAsync(cancellationToken);
        }
        catch (Exception fault) when (fault is StateStoreException or ApiException && calls.HasRun && !cancellationToken.IsCancellationRequested)
        {
            throw Final($"A tool has run, but then the answer failed. {fault.Message}");
        }
        catch (StateStoreException fault)
        {
            throw new ApiException(ErrorKind.Unavailable, $"The mesh cannot record calls now, so it runs none. {fault.Message}", code: "state_unavailable");
        }
        if (sink.IsExternal)
            await labels.AddExternalAsync(sink.Ended!.Id, request.Parts, [sink.Text, sink.Said.Content], cancellationToken);
        await NoteAsync("context_tokens", sink.Ended!.PromptTokens + sink.Ended.CompletionTokens);
        if (menu.Warnings.Count > 0)
            await NoteAsync(AnswerEvent.Noted.ToolWarnings, menu.Warnings.Take(CallRunner.MaxCalls));
        await sink.FinishAsync(cancellationToken);

        Task<ToolMenu> MenuAsync(HostedRequest hosted) => WaitAsync(ToolMenu.OfAsync(
            hosted, request.Settings.Form.Tools?.Tools ?? [], servers, name => offer.SessionOf(origin, name), cancellationToken), RequestPhase.Tools);

        ValueTask NoteAsync<T>(string name, T value) => sink.WriteAsync(new AnswerEvent.Noted(name, JsonSerializer.SerializeToUtf8Bytes(value)), cancellationToken);

        async Task<T> WaitAsync<T>(Task<T> work, RequestPhase phase)
        {
            using var waiting = meter.Measure(phase);
            if (!work.IsCompleted)
                await sink.WriteAsync(new AnswerEvent.Loading(), cancellationToken);
            return await work;
        }
    }

    /// <summary>Clients send a request again after 408, 409, 429 and 5xx, and after a 400 that they can mend, but not after this.</summary>
    private static HttpException Final(string message) => new(StatusCodes.Status424FailedDependency, message, AlreadyRan);

    private static string FingerprintOf(RequestOrigin origin, AnswerRequest request) => ValueHash.Of(
        $"{origin.IdempotencyKey}\n{request.Settings.Model}\n{string.Concat(request.Parts.Select(part => part.Hash))}");

    private static void Check(AnswerRequest request)
    {
        var field = request switch
        {
            { Settings.Candidates: > 1 } => "n",
            { Settings.Receipt: true } => "mesh.receipt",
            { Settings.Labels.Override: not null } => "mesh.override",
            _ => null,
        };
        if (field is not null)
            throw ApiErrors.Unsupported(field, $"Unsupported parameter: '{field}' cannot be combined with tools that the mesh runs.");
        if (request.Input is not AnswerInput.Chat { End: ChatEnd.NewAnswer })
            throw ApiErrors.Unsupported(request.Input.Field, "An assistant's message cannot be continued with tools that the mesh runs.");
    }
}
