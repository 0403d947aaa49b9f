using Mesh.Chat;
using Mesh.Chat.Text;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Http.OpenApi;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Chat;

/// <summary><c>POST /v1/chat/completions</c>.</summary>
internal static class ChatEndpoints
{
    public static void MapChat(this IEndpointRouteBuilder app) => app.MapPost("/v1/chat/completions", CompleteAsync)
        .Describe<ChatCompletionRequest, ChatCompletionResponse>("OpenAI", "Answers a conversation, in one response or as server-sent events.");

    private static async Task CompleteAsync(HttpContext context, SettingsReader reader, Responder responder)
    {
        var (request, isDetached) = await IgnoredFields.ReadAsync(context, body => (Read(body, reader), DetachedChats.AreAskedFor(body)));
        if (!isDetached || !await DetachedChats.TryAnswerAsync(context, request, responder))
            await responder.AnswerAsync(context, request, new ChatFormat());
    }

    private static AnswerRequest Read(in JsonFields body, SettingsReader reader)
    {
        var turns = ChatMessages.Read(body);
        var end = ChatMessages.ReadEnd(body, turns);
        var parts = RequestPart.Read(body, turns);
        var settings = reader.Read(body) with
        {
            LogProbabilities = ReadLogProbabilities(body),
            // The first word is llama-server's, and the second Groq's.
            InlinesReasoning = Switches.OneOf(body, "reasoning_format", "none", "raw") is not null,
            Form = AnswerForm.Of(ResponseFormat.Read(body), ToolSet.Read(body), TemplateVariables.Read(body)) with { ThoughtBudget = ThoughtLimit.Read(body) },
        };
        if (end == ChatEnd.Open && settings.Form.Grammar is not null)
            throw ApiErrors.Invalid("continue_final_message",
                "Invalid 'continue_final_message': it cannot be combined with 'response_format' or 'grammar'.");
        // Even an empty one asks for a search.
        if (body.Has("web_search_options"))
            body.Ignore("web_search_options");
        return new("chatcmpl-", new AnswerInput.Chat("messages", turns, end, SettingsReader.ReadTruncates(body)), settings) { Parts = parts };
    }

    /// <summary>Whoever asks for alternatives asks for log-probabilities.</summary>
    private static int? ReadLogProbabilities(in JsonFields body) =>
        SettingsReader.ReadListed(body, "top_logprobs") is > 0 and var top ? top : SettingsReader.ReadLogProbabilities(body);
}
