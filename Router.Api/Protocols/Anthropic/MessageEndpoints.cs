using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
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

    private static async Task CreateAsync(HttpContext context, SettingsReader reader, Responder responder) =>
        await responder.AnswerAsync(context, await RequestBody.ReadAsync(context, body => MessageRequest.Read(body, reader)), new MessagesFormat(context));

    private static async Task CountAsync(HttpContext context, SettingsReader reader, Responder responder)
    {
        var request = await RequestBody.ReadAsync(context, body => MessageRequest.Read(body, reader));
        var tokens = await responder.CountAsync(context, request);
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteNumber("input_tokens"u8, tokens);
            json.WriteEndObject();
        });
    }
}
