using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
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
        HttpContext context, SettingsReader reader, Responder responder, ResponseHistory history, IResponseStore store, TimeProvider time, ILogger<ResponsesFormat> log)
    {
        var request = await IgnoredFields.ReadAsync(context, body => ResponseRequest.Read(body, reader));
        var owner = ResponseOwner.Of(context);
        var past = await history.LoadAsync(request.PreviousId, owner, context.RequestAborted);
        var input = await history.ResolveAsync(request.Input, owner, context.RequestAborted);
        ConversationItem[] items = [.. past.Items, .. input];
        var turns = Conversation.Turns(request.Instructions, items);
        if (turns.Count == 0)
            throw ApiErrors.Invalid("input", "Invalid 'input': it is empty.", "empty_input");
        var chat = new AnswerInput.Chat("input", turns, Truncates: request.Truncate);
        var format = new ResponsesFormat(request, input, past.Responses, owner, store, new(context), time, log);
        await (request.Search is { } search ? format.SendFailedSearchAsync(context, search) : responder.AnswerAsync(
            context, new(ItemIds.Prefix, chat, request.Settings) { Parts = Conversation.Parts(request.Instructions, items) }, format));
    }
}
