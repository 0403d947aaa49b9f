using Mesh.Chat;
using Mesh.Chat.Text;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Serving.Hosted;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Origin;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Chat;

/// <summary><c>POST /v1/chat/completions</c>.</summary>
internal static class ChatEndpoints
{
    private const string SearchField = "web_search_options";

    public static void MapChat(this IEndpointRouteBuilder app) => app.MapPost("/v1/chat/completions", CompleteAsync)
        .Describe<ChatCompletionRequest, ChatCompletionResponse>("OpenAI", "Answers a conversation, in one response or as server-sent events.");

    private static async Task CompleteAsync(HttpContext context, SettingsReader reader, Responder responder)
    {
        var (request, detachment) = await IgnoredFields.ReadAsync(context, body => (Read(body, reader, new(context)), DetachedChats.Read(body)));
        var (write, format) = (responder.Prepare(context, request), ChatFormat.For(request));
        if (detachment is null || request.Settings.Kind == RequestKind.ReadAhead
            || !await DetachedChats.TryAnswerAsync(context, detachment, write, format))
            await write(context.Origin, format, new HttpChannel(context));
    }

    public static AnswerRequest Read(in JsonFields body, SettingsReader reader, HostedReader tools)
    {
        var hosted = ReadHosted(body, tools);
        var turns = ChatMessages.Read(body);
        var end = ChatMessages.ReadEnd(body, turns);
        var parts = RequestPart.Read(body, turns);
        var settings = reader.Read(body) with
        {
            LogProbabilities = ReadLogProbabilities(body),
            Prediction = Prediction.Read(body),
            // The first word is llama-server's, and the second Groq's.
            InlinesReasoning = Switches.OneOf(body, "reasoning_format", "none", "raw") is not null,
            Form = AnswerForm.Of(ResponseFormat.Read(body), ToolSet.Read(body, tools.Serves, hosted.HasWork), TemplateVariables.Read(body)) with
            {
                ThoughtBudget = ThoughtLimit.Read(body),
            },
        };
        if (end == ChatEnd.Open && settings.Form.Grammar is not null)
            throw ApiErrors.Invalid("continue_final_message",
                "Invalid 'continue_final_message': it cannot be combined with 'response_format' or 'grammar'.");
        // Even an empty one asks for a search.
        if (body.Has(SearchField) && hosted.Search is null)
            body.Ignore(SearchField);
        var chat = new AnswerInput.Chat("messages", turns, end, SettingsReader.ReadTruncates(body));
        return new("chatcmpl-", chat, settings) { Parts = parts, Hosted = hosted };
    }

    private static HostedRequest ReadHosted(in JsonFields body, HostedReader tools)
    {
        var hosted = tools.Read(body);
        if (body.Object("mesh")?.Object("approvals") is { } approvals)
            hosted = hosted with
            {
                Approvals = approvals.PropertyNames(ToolSet.MaxTools).Distinct().ToDictionary(id => id, id => approvals.Flag(id)),
                Approvable = tools.ReadApprovable(body),
            };
        return body.Has(SearchField) && tools.HasSearch && HostedReader.AllowsAll(body)
            ? hosted with { Search = HostedReader.ReadSearch(body.Object(SearchField)!.Value) }
            : hosted;
    }

    /// <summary>Whoever asks for alternatives asks for log-probabilities.</summary>
    private static int? ReadLogProbabilities(in JsonFields body) =>
        SettingsReader.ReadListed(body, "top_logprobs") is > 0 and var top ? top : SettingsReader.ReadLogProbabilities(body);
}
