using System.Text.Json;
using Mesh.Accounts.Users;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Features.Batches;
using Mesh.Features.Embeddings;
using Mesh.Features.Tools.Grants;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;
using Mesh.Serving.Requests;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;
using Router.Api.Http;
using Router.Api.Http.Errors;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;
using Router.Api.Protocols.OpenAI.Chat;
using Router.Api.Protocols.OpenAI.Completions;
using Router.Api.Protocols.OpenAI.Embeddings;
using Router.Api.Protocols.OpenAI.Responses;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Batches;

/// <summary>Gives a batch's lines to the code of their routes, as flex requests.</summary>
internal sealed partial class LineRoutes(
    ModelDirectory models, ExpertDirectory experts, LateModels late, IOptions<RouterOptions> options, ToolOffer offer, Responder responder,
    ResponseAnswers responses, ModelCalls calls, AnswerBuffers buffers, BodyBudget bodies, IMeshNode node, ILogger<LineRoutes> log) : ILineRoutes
{
    private const string Chat = "/v1/chat/completions", Responses = "/v1/responses", Completions = "/v1/completions", Embeddings = "/v1/embeddings";

    public static readonly string[] Endpoints = [Chat, Responses, Completions, Embeddings];

    public async Task<LineReply?> CheckAsync(Batch batch, MeshIdentity sender, JsonElement body, CancellationToken cancellationToken)
    {
        await late.OnReadAsync(body, cancellationToken);
        var channel = new LineChannel(cancellationToken);
        try
        {
            _ = Read(batch, new(sender) { Machine = batch.Sender.Machine }, body, channel);
            return null;
        }
        catch (ApiException refusal)
        {
            return channel.ToReply(refusal);
        }
    }

    public async Task<LineReply> RunAsync(Batch batch, MeshIdentity sender, BatchLine line, CancellationToken cancellationToken)
    {
        var channel = new LineChannel(cancellationToken);
        using var share = new BodyBudget.Share(bodies, sender.Caller.Id);
        try
        {
            share.Add(line.Body.Length);
            await Read(batch, new(sender)
            {
                RequestId = channel.Id,
                IsBatch = true,
                Machine = batch.Sender.Machine,
                BodyBytes = line.Body.Length,
                ReserveBytes = share.Add,
                // A line that has called a tool is refused after a kill, rather than call it twice.
                IdempotencyKey = line.Id,
                MayBeRepeated = true,
            }, JsonElement.Parse(line.Body), channel)();
            cancellationToken.ThrowIfCancellationRequested();
            return channel.ToReply();
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            var known = ErrorHandling.Translate(fault, node);
            if (known is null)
                LogDefect(fault, line.Id);
            return channel.ToReply(known ?? ApiErrors.Internal());
        }
    }

    /// <returns>Answers it.</returns>
    private Func<Task> Read(Batch batch, RequestOrigin origin, JsonElement given, LineChannel channel)
    {
        var body = new JsonFields(given) { Use = new() };
        var reader = new SettingsReader(models, options, ModelAccess.Of(origin.Identity.Key, experts, models));
        var tools = new HostedReader(offer, origin);
        _ = reader.ReadModel(body);
        foreach (var name in ((string[])["stream", "background"]).Where(name => body.Flag(name)))
            throw ApiErrors.Unsupported(name, $"Unsupported value: '{name}' cannot be true in a batch.");
        Func<Task> answer;
        switch (batch.Endpoint)
        {
            case Embeddings:
                var requester = new Requester(origin.Caller.Id, IsFlex: true) { IsBatch = true };
                var texts = EmbeddingEndpoint.Read(body, reader, SettingsReader.ReadNeeds(ModelUse.Embed, body, requester, batch.Sender.OwnMachines));
                answer = () => EmbeddingEndpoint.AnswerAsync(texts, origin, channel, calls, buffers);
                break;
            case Responses:
                // The result file has the response. A stored copy would be made again after a kill.
                var response = ResponseRequest.Read(body, reader, tools) with { Store = false };
                response = response with { Settings = Adapt(response.Settings, batch, response.Input.Any(HostedItems.IsApproval)) };
                if (body.Flag("store"))
                    body.Ignore("store");
                answer = async () => await (await responses.PrepareAsync(response, null, origin.Caller, one => responder.Prepare(one), channel.Aborted))(
                    origin, channel);
                break;
            default:
                var request = batch.Endpoint == Chat ? ChatEndpoints.Read(body, reader, tools) : CompletionEndpoints.Read(body, reader);
                request = request with { Settings = Adapt(request.Settings, batch, request.Hosted?.Approvals.Count > 0) };
                answer = () => responder.Prepare(request)(origin, batch.Endpoint == Chat ? ChatFormat.For(request) : new TextFormat(), channel);
                break;
        }
        IgnoredFields.Warn(channel.Headers, body);
        return answer;
    }

    private static CompletionSettings Adapt(CompletionSettings settings, Batch batch, bool approves) =>
        approves ? throw ApiErrors.Invalid(null, "A batch cannot approve the call of a tool.", ApiErrors.UnsupportedValue)
        : settings.Kind != RequestKind.User ? throw ApiErrors.Unsupported("mesh", "Unsupported value: a batch cannot read ahead or run background work.")
        : settings with
        {
            Tier = ServiceTier.Batch,
            // The agent is shown none of its text.
            Caching = settings.Caching == PromptCaching.Saved ? PromptCaching.InMemory : settings.Caching,
            SkipsMemory = settings.SkipsMemory || batch.Sender.SkipsMemory,
            Ensemble = batch.Sender.OwnMachines ? (settings.Ensemble ?? new()) with { OwnMachines = true } : settings.Ensemble,
        };

    [LoggerMessage(LogLevel.Error, "The line {Id} of a batch failed")]
    private partial void LogDefect(Exception fault, string id);
}
