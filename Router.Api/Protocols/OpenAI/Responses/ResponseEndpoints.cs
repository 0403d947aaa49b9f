using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Inference.Tokenizer;
using Mesh.Serving;
using Mesh.Serving.Requests;
using Router.Api.Features.Labels;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.Protocols.Reading;
using Router.Api.Workers;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary><c>POST /v1/responses</c>.</summary>
internal static class ResponseEndpoints
{
    public static void MapResponses(this IEndpointRouteBuilder app)
    {
        app.MapPost("/v1/responses", CreateAsync).Describe<ResponsesRequest, ResponseObject>("OpenAI", "Answers items of a conversation, whole or as server-sent events, and keeps the answer.");
        app.MapStoredResponses();
    }

    private static async Task CreateAsync(
        HttpContext context, SettingsReader reader, TokenizerSource tokenizers, CompletionFactory factory, LabelledRunner runner, ResponseHistory history, IResponseStore store, TimeProvider time, ILogger<ResponsesFormat> log)
    {
        ResponseRequest request;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
            request = ResponseRequest.Read(new(document.RootElement), reader);
        var owner = Authentication.KeyName(context);
        var past = await history.LoadAsync(request.PreviousId, owner, context.RequestAborted);
        var input = await history.ResolveAsync(request.Input, owner, context.RequestAborted);
        ConversationItem[] items = [.. past.Items, .. input];
        var turns = Conversation.Turns(request.Instructions, items);
        if (turns.Count == 0)
            throw ApiErrors.Invalid("input", "Invalid 'input': it says nothing.", "empty_input");
        var tokenizer = tokenizers.For(request.Settings.Only);
        var prompt = Write(tokenizer);
        // Codex knows a prompt that is too long only by the event response.failed.
        var settings = ChatPrompt.ReadThoughts(request.Settings, tokenizer, prompt) with { StreamsOverflow = true };
        var completion = await factory.CreateAsync(context, ItemIds.Prefix, settings, tokenizer, [prompt], "input", int.MaxValue, Write, turns);
        await runner.RunAsync(context, completion, RequestPart.Of(request.Instructions, items), new ResponsesFormat(request, input, past.Responses, owner, store, time, log));

        int[] Write(ModelTokenizer own) => request.Truncate
            ? Conversation.EncodeWithin(factory.RoomFor(request.Settings), own, turns, request.Settings)
            : ChatPrompt.Encode(own, turns, request.Settings);
    }
}
