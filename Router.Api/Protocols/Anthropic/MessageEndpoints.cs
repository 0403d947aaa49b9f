using Mesh.Accounts.Users;
using Mesh.Features.Attachments;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Origin;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.Anthropic;

/// <summary>Anthropic's <c>POST /v1/messages</c> and <c>/v1/messages/count_tokens</c>.</summary>
internal static class MessageEndpoints
{
    public static void MapMessages(this IEndpointRouteBuilder app)
    {
        var errors = new MessageErrors();
        app.MapPost("/v1/messages", CreateAsync).WithMetadata(errors)
            .Describe<MessagesRequest, MessageResponse, MessageErrorResponse>("Anthropic", "Answers a conversation, in one response or as server-sent events.");
        app.MapPost("/v1/messages/count_tokens", CountAsync).WithMetadata(errors)
            .Describe<CountTokensRequest, MessageTokensResponse, MessageErrorResponse>("Anthropic", "Counts the tokens of a conversation, including its chat template and tools.");
    }

    private static async Task CreateAsync(HttpContext context, SettingsReader reader, Responder responder)
    {
        var (request, error) = await IgnoredFields.ReadAsync(context, body =>
        {
            var read = MessageRequest.Read(body, reader, new(context));
            return (read, read.Hosted!.HasWork ? null : ServerToolError.Read(body));
        });
        await (error?.SendAsync(context, request.Settings.Model, request.Settings.Stream)
            ?? responder.AnswerAsync(context, request, new MessagesFormat(context)));
    }

    private static async Task CountAsync(
        HttpContext context, SettingsReader reader, ModelDirectory models, AnswerPlanner planner, AttachmentStage files)
    {
        var request = await IgnoredFields.ReadAsync(context, body => MessageRequest.Read(body, reader, new(context)));
        ModelAccess.Of(context)?.Check(request.Settings);
        request = await files.ExpandAsync(new(context.Origin, request, IAnswerSink.None, context.RequestAborted));
        var needs = new ModelNeeds(ModelUse.Inspect, request.Settings.Ensemble?.Experts)
        {
            Requester = SettingsReader.RequesterOf(context),
            HasImages = request.Input.Images.Any(),
            // A server is given the text to count it.
            OwnMachines = OwnMachines.AreDemanded(context.Request) || request.Settings.Ensemble is { OwnMachines: true },
        };
        using var model = await models.LeaseAsync(request.Settings.Model, needs, context.RequestAborted);
        var tokens = await planner.CountAsync(new(context.Origin, request, IAnswerSink.None, context.RequestAborted), model);
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteNumber("input_tokens"u8, tokens);
            json.WriteEndObject();
        });
    }
}
