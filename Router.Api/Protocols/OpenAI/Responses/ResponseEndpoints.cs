using Mesh.Contracts.Requests;
using Mesh.Features.Responses;
using Mesh.Serving.Requests;
using Router.Api.Detached;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Origin;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary><c>POST /v1/responses</c>.</summary>
internal static class ResponseEndpoints
{
    public static void MapResponses(this IEndpointRouteBuilder app)
    {
        app.MapPost("/v1/responses", CreateAsync).Describe<ResponsesRequest, ResponseObject>("OpenAI", "Creates and stores a response, returned whole or as server-sent events.");
        app.MapStoredResponses();
    }

    private static async Task CreateAsync(
        HttpContext context, SettingsReader reader, Responder responder, ResponseHistory history, ResponseStore store, DetachedResponses detached,
        AnswerBuffers buffers, TimeProvider time)
    {
        var request = await IgnoredFields.ReadAsync(context, body => ResponseRequest.Read(body, reader, new(context)));
        var owner = ResponseOwner.Of(context);
        var past = await history.LoadAsync(request.PreviousId, owner, context.RequestAborted);
        var input = await history.ResolveAsync(request.Input, owner, context.RequestAborted);
        var hosted = new HostedItems([.. past.Items, .. input], readsAll: request.Hosted.HasWork, readsPassages: request.Hosted.Files is not null)
        {
            IncludesResults = request.IncludesResults,
        };
        var turns = Conversation.Turns(request.Instructions, hosted.Items);
        if (turns.Count == 0)
            throw ApiErrors.Invalid("input", "Invalid 'input': it is empty.", "empty_input");
        var lacksImages = past.Items.Concat(input).Any(item => ItemImages.HasNote(item.Source));
        var chat = new AnswerInput.Chat("input", turns, Truncates: request.Truncate);
        var (id, isStreamed) = (request.IsDetached ? ItemIds.NewResponse() : null, request.Settings.Stream);
        if (id is not null)
        {
            request = request with { Settings = request.Settings with { Stream = true } };
            // A door's machine must not go on with the stream: the id would then name two answers.
            DoorRequests.ForbidTakeover(context);
        }
        var write = request.LacksSearch ? null : responder.Prepare(context, new(ItemIds.Prefix, chat, request.Settings)
        {
            Id = id,
            LeavesOutImages = lacksImages,
            Parts = Conversation.Parts(request.Instructions, hosted.Items),
            Hosted = request.Hosted with { Approvals = hosted.Approvals },
        });
        await (id is null ? AnswerAsync(context.Origin, new HttpChannel(context)) : detached.CreateAsync(context, id, isStreamed, AnswerAsync));

        Task AnswerAsync(RequestOrigin origin, IReplyChannel channel)
        {
            var format = new ResponsesFormat(request, input, past.Responses, hosted, owner, store, new(origin.ReserveBytes), time)
            {
                Detached = (channel as DetachedChannel)?.Answer,
            };
            return write?.Invoke(origin, format, channel) ?? format.SendFailedSearchAsync(channel, buffers);
        }
    }
}
