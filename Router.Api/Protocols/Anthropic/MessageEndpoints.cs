using Mesh.Chat;
using Mesh.Inference.Tokenizer;
using Mesh.Serving;
using Router.Api.Features.Labels;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Protocols.Reading;
using Router.Api.Workers;

namespace Router.Api.Protocols.Anthropic;

/// <summary>Anthropic's <c>POST /v1/messages</c> and <c>/v1/messages/count_tokens</c>.</summary>
internal static class MessageEndpoints
{
    public static void MapMessages(this IEndpointRouteBuilder app)
    {
        var errors = new MessageErrors();
        app.MapPost("/v1/messages", CreateAsync).WithMetadata(errors)
            .Describe<MessagesRequest, MessageResponse, MessageErrorResponse>("Anthropic", "Answers a conversation, whole or as server-sent events.");
        app.MapPost("/v1/messages/count_tokens", CountAsync).WithMetadata(errors)
            .Describe<CountTokensRequest, MessageTokensResponse, MessageErrorResponse>("Anthropic", "How many tokens a conversation has, its markup and tools included.");
    }

    private static async Task CreateAsync(HttpContext context, SettingsReader reader, TokenizerSource tokenizers, CompletionFactory factory, LabelledRunner runner)
    {
        MessageRequest request;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
            request = MessageRequest.Read(new(document.RootElement), reader);
        var tokenizer = tokenizers.For(request.Settings.Only);
        var prompt = Write(tokenizer);
        var settings = ChatPrompt.ReadThoughts(request.Settings, tokenizer, prompt, request.End);
        var completion = await factory.CreateAsync(context, "msg_", settings, tokenizer, [prompt], "messages", int.MaxValue, Write, request.Turns);
        await runner.RunAsync(context, completion, request.Parts, new MessagesFormat(context));

        int[] Write(ModelTokenizer own) => ChatPrompt.Encode(own, request.Turns, request.Settings, request.End);
    }

    private static async Task CountAsync(HttpContext context, SettingsReader reader, TokenizerSource tokenizers)
    {
        MessageRequest request;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
            request = MessageRequest.Read(new(document.RootElement), reader, isAnswered: false);
        var prompt = ChatPrompt.Encode(tokenizers.For(request.Settings.Only), request.Turns, request.Settings, request.End);
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteNumber("input_tokens"u8, prompt.Length);
            json.WriteEndObject();
        });
    }
}
