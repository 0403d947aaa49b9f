using System.Text.Json;
using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;
using Mesh.Serving.Hosted;
using Mesh.Serving.Requests;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>A request of <c>POST /v1/responses</c>, read and checked. Elements are as the client sent them, for the answer repeats them.</summary>
internal sealed record ResponseRequest
{
    private const int MaxMetadata = 256;
    private const string LogProbabilities = "message.output_text.logprobs";

    public required CompletionSettings Settings { get; init; }
    public required IReadOnlyList<ConversationItem> Input { get; init; }
    public string? Instructions { get; init; }
    public string? PreviousId { get; init; }
    public bool Store { get; init; }

    /// <summary>The field <c>background</c>: it goes on without its client.</summary>
    public bool IsDetached { get; init; }

    public bool Truncate { get; init; }
    public bool Parallel { get; init; }
    public string? User { get; init; }
    public string? Effort { get; init; }
    public int TopLogProbabilities { get; init; }
    public JsonElement? Metadata { get; init; }
    public JsonElement? Format { get; init; }
    public JsonElement? Tools { get; init; }
    public JsonElement? ToolChoice { get; init; }

    /// <summary>It is made for a web search that its caller does not have.</summary>
    public bool LacksSearch { get; init; }

    /// <inheritdoc cref="HostedItems.IncludesResults"/>
    public bool IncludesResults { get; init; }

    public HostedRequest Hosted { get; init; } = HostedRequest.None;

    public static ResponseRequest Read(in JsonFields body, SettingsReader reader, HostedReader tools)
    {
        foreach (var missing in (ReadOnlySpan<string>)["conversation", "prompt"])
            if (body.HasSome(missing))
                throw ApiErrors.Unsupported(missing, $"Unsupported parameter: '{missing}'. Send 'input', and 'previous_response_id' to continue from an earlier response.");
        if (body.Flag("background") && !body.Flag("store", otherwise: true))
            throw ApiErrors.Invalid("store", "Invalid 'store': a 'background' response must be stored.");
        var previous = body.HasSome("previous_response_id") ? body.Text("previous_response_id", 128) : null;
        var settings = reader.ReadCommon(body);
        if (settings.Trace)
            throw ApiErrors.Unsupported("mesh.trace", "Unsupported value: 'mesh.trace' is for /v1/chat/completions and /v1/completions.");
        RequestFields.CheckSamplers(body);
        var top = SettingsReader.ReadListed(body, "top_logprobs");
        var text = body.Object("text");
        var hosted = tools.Read(body);
        if (hosted.HasWork && body.Integer("max_tool_calls", 0, int.MaxValue) is { } most)
            hosted = hosted with { MaxCalls = (int)most };
        var format = (text is { } asked ? ReadGrammar(asked) : null) ?? ResponseFormat.Read(body);
        var included = ReadIncluded(body, hosted);
        var request = new ResponseRequest
        {
            Settings = reader.WithEnding(body, settings with
            {
                MaxTokens = reader.ReadMaxTokens(body, "max_output_tokens"),
                LogProbabilities = included.Contains(LogProbabilities) || top > 0 ? top ?? 0 : null,
                ShowsProgress = SettingsReader.ReadProgress(body),
                Stops = SettingsReader.ReadStops(body, "stop"),
                Form = AnswerForm.Of(format, ResponseTools.Read(body, tools, hosted.HasWork), TemplateVariables.Read(body)) with
                {
                    ThoughtBudget = ThoughtLimit.Read(body),
                },
            }),
            Input = ReadInput(body, mayBeMissing: previous is not null),
            Instructions = body.Text("instructions"),
            PreviousId = previous,
            Store = body.Flag("store", otherwise: true) && settings.Kind != RequestKind.ReadAhead,
            IsDetached = body.Flag("background") && settings.Kind != RequestKind.ReadAhead,
            Truncate = body.OneOf("truncation", ("auto", true), ("disabled", false)) ?? SettingsReader.ReadTruncates(body),
            Parallel = body.Flag("parallel_tool_calls", otherwise: true),
            User = settings.User,
            Effort = body.Object("reasoning")?.Text("effort"),
            TopLogProbabilities = top ?? 0,
            Metadata = ReadMetadata(body),
            Format = text is { } given && given.TryGet("format", out _) ? Kept(given, "format") : null,
            Tools = Kept(body, "tools"),
            ToolChoice = Kept(body, "tool_choice"),
            LacksSearch = !hosted.HasWork && ResponseTools.IsForSearch(body),
            IncludesResults = included.Contains(FileSearchItem.Results),
            Hosted = hosted,
        };
        var answers = request.Input.Where(HostedItems.IsApproval).Select(item => new JsonFields(item.Source)).ToList();
        // Only a refusal has a place for it in the conversation.
        if (answers.Exists(answer => answer.Flag("approve") && answer.HasSome("reason")))
            body.Ignore("input.reason");
        return answers.Count == 0 ? request : request with { Hosted = hosted with { Approvable = tools.ReadApprovable(body) } };
    }

    private static IReadOnlyList<ConversationItem> ReadInput(in JsonFields body, bool mayBeMissing)
    {
        if (!body.TryGet("input", out var input))
            return mayBeMissing ? [] : throw ApiErrors.Missing("input");
        var question = Attachments.QuestionIn(body, input);
        return input.ValueKind switch
        {
            JsonValueKind.String => [ConversationItem.OfText(input, "input")],
            JsonValueKind.Array => [.. body.Array("input", ChatMessages.MaxMessages, minimum: mayBeMissing ? 0 : 1)!.Value.EnumerateArray()
                .Select((item, i) => ConversationItem.Read(item, $"input[{i}]", isQuestion: i == question))],
            _ => throw ApiErrors.WrongType("input", "a string or an array of items", JsonFields.Kind(input)),
        };
    }

    /// <summary>A web search always has its sources. All else that can be included belongs to tools and items that no answer here has.</summary>
    private static string[] ReadIncluded(in JsonFields body, HostedRequest hosted)
    {
        string?[] known =
            [LogProbabilities, hosted.Search is null ? null : "web_search_call.action.sources", hosted.Files is null ? null : FileSearchItem.Results];
        var names = body.Array("include", 32)?.EnumerateArray().Select((name, i) => JsonFields.TextOf(name, $"include[{i}]")).ToArray() ?? [];
        foreach (var other in names.Where(name => !known.Contains(name)))
            body.Ignore($"include.{other}");
        return names;
    }

    private static OutputFormat? ReadGrammar(in JsonFields text)
    {
        if (text.Object("format") is not { } format)
            return null;
        switch (format.RequiredText("type", 64))
        {
            case "text":
                return null;
            case "json_object":
                return OutputFormat.AnyObject;
            case "json_schema":
                _ = format.Text("name");
                return format.TryGet("schema", out var schema) ? ResponseFormat.Compile(format, schema) : throw ApiErrors.Missing(format.Path("schema"));
            default:
                throw ApiErrors.Invalid(format.Path("type"), $"Invalid value for '{format.Path("type")}'. Supported values are: 'text', 'json_object', and 'json_schema'.");
        }
    }

    private static JsonElement? ReadMetadata(in JsonFields body)
    {
        _ = body.Object("metadata")?.PropertyNames(MaxMetadata);
        return Kept(body, "metadata");
    }

    private static JsonElement? Kept(in JsonFields body, string name) => body.TryGet(name, out var value) ? JsonCopy.Of(value, body.Path(name)) : null;
}
