using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Router.Api.Detached;
using Router.Api.Http.OpenApi;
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
        HttpContext context, SettingsReader reader, Responder responder, ResponseHistory history, IResponseStore store, DetachedResponses detached,
        TimeProvider time, ILogger<ResponsesFormat> log)
    {
        var request = await IgnoredFields.ReadAsync(context, body => ResponseRequest.Read(body, reader, new(context)));
        var owner = ResponseOwner.Of(context);
        var past = await history.LoadAsync(request.PreviousId, owner, context.RequestAborted);
        var input = await history.ResolveAsync(request.Input, owner, context.RequestAborted);
        var hosted = new HostedItems([.. past.Items, .. input], readsAll: request.Hosted.HasWork);
        var turns = Conversation.Turns(request.Instructions, hosted.Items);
        if (turns.Count == 0)
            throw ApiErrors.Invalid("input", "Invalid 'input': it is empty.", "empty_input");
        var lacksImages = past.Items.Concat(input).Any(item => ItemImages.HasNote(item.Source));
        var chat = new AnswerInput.Chat("input", turns, Truncates: request.Truncate);
        var streamed = request.IsDetached ? request with { Settings = request.Settings with { Stream = true } } : null;
        await (streamed is null ? AnswerAsync(context, request)
            : detached.CreateAsync(context, ItemIds.NewResponse(), request.Settings.Stream, copy => AnswerAsync(copy, streamed)));

        Task AnswerAsync(HttpContext to, ResponseRequest asked)
        {
            var format = new ResponsesFormat(asked, input, past.Responses, hosted, owner, store, new(to), time, log) { Detached = DetachedAnswer.Of(to) };
            return asked.Search is { } search ? format.SendFailedSearchAsync(to, search) : responder.AnswerAsync(to, new(ItemIds.Prefix, chat, asked.Settings)
            {
                Id = format.Detached?.Id,
                LeavesOutImages = lacksImages,
                Parts = Conversation.Parts(asked.Instructions, hosted.Items),
                Hosted = asked.Hosted with { Approvals = hosted.Approvals },
            }, format);
        }
    }
}
