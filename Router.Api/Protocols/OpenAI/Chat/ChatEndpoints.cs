using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Inference.Tokenizer;
using Mesh.Serving;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Features.Labels;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Protocols.Reading;
using Router.Api.Workers;

namespace Router.Api.Protocols.OpenAI.Chat;

/// <summary><c>POST /v1/chat/completions</c>.</summary>
internal static class ChatEndpoints
{
    private const int MostTopLogProbabilities = 20;
    private static readonly ChatFormat Format = new();

    public static void MapChat(this IEndpointRouteBuilder app) => app.MapPost("/v1/chat/completions", CompleteAsync)
        .Describe<ChatCompletionRequest, ChatCompletionResponse>("OpenAI", "Answers a conversation, whole or as server-sent events.");

    private static async Task CompleteAsync(HttpContext context, SettingsReader reader, TokenizerSource tokenizers, CompletionFactory factory, LabelledRunner runner)
    {
        CompletionSettings settings;
        IReadOnlyList<ChatTurn> turns;
        ChatEnd end;
        IReadOnlyList<RequestPart> parts;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = new JsonFields(document.RootElement);
            turns = ChatMessages.Read(body);
            end = ChatMessages.ReadEnd(body, turns);
            parts = RequestPart.Read(body, turns);
            settings = reader.Read(body) with
            {
                LogProbabilities = ReadLogProbabilities(body),
                Grammar = ResponseFormat.Read(body),
                Tools = ToolSet.Read(body),
                Template = TemplateVariables.Read(body),
            };
        }
        if (end == ChatEnd.Open && settings.Grammar is not null)
            throw ApiErrors.Invalid("continue_final_message",
                "Invalid 'continue_final_message': with a 'response_format' or a 'grammar' the answer is whole; it cannot go on from a message.");
        var tokenizer = tokenizers.For(settings.Only);
        var prompt = Write(tokenizer);
        var answered = ChatPrompt.ReadThoughts(settings, tokenizer, prompt, end);
        await runner.RunAsync(context, await factory.CreateAsync(context, "chatcmpl-", answered, tokenizer, [prompt], "messages", int.MaxValue, Write, turns), parts, Format);

        int[] Write(ModelTokenizer own) => ChatPrompt.Encode(own, turns, settings, end);
    }

    private static int? ReadLogProbabilities(in JsonFields body)
    {
        var top = (int?)body.Integer("top_logprobs", 0, MostTopLogProbabilities);
        if (body.Flag("logprobs"))
            return top ?? 0;
        return top is null ? null : throw ApiErrors.Invalid("top_logprobs", "The 'top_logprobs' parameter is only allowed when 'logprobs' is enabled.");
    }
}
