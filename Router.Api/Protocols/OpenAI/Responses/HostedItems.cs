using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>The items of the tools that the mesh runs: what those of a conversation mean to the model, and how new ones are written.</summary>
internal sealed partial class HostedItems
{
    public const string List = "mcp_list_tools", Call = "mcp_call", Request = "mcp_approval_request", Response = "mcp_approval_response";
    public const string Search = "web_search_call";
    private const string RequestId = "approval_request_id", Label = "server_label", CallPrefix = "call_";

    /// <summary>By their calls' ids.</summary>
    private readonly Dictionary<string, string> _requests = [];

    /// <summary>The conversation with a call and its output in place of each such item.</summary>
    public List<ConversationItem> Items { get; } = [];

    /// <summary>The calls that the user has approved, and that have no result yet.</summary>
    public Dictionary<string, bool> Approvals { get; } = [];

    /// <summary>The servers whose tools the conversation has listed.</summary>
    public HashSet<string> Listed { get; } = [];

    /// <summary>A new file search has the texts of its passages.</summary>
    public bool IncludesResults { get; init; }

    /// <param name="readsAll">The model also reads the calls that another server has run.</param>
    /// <param name="readsPassages">The request has a file search.</param>
    /// <exception cref="ApiException">400: an approval has no request.</exception>
    public HostedItems(IReadOnlyList<ConversationItem> items, bool readsAll, bool readsPassages)
    {
        var hosted = items.Where(item => item.Kind == ItemKind.Hosted).Select(FieldsOf).ToLookup(TypeOf);
        var (results, answers) = (hosted[Call].ToLookup(RequestOf), hosted[Response].ToLookup(RequestOf));
        var asked = hosted[Request].Select(item => EarlierCall.Id(item, "id")).ToHashSet();
        if (answers.Any(answer => answer.Key is null || !asked.Contains(answer.Key)))
            throw ApiErrors.Invalid("input", $"Invalid 'input': an '{Response}' names no '{Request}' of this conversation.", "approval_not_found");
        Listed.UnionWith(hosted[List].Where(item => !item.HasSome("error")).Select(item => EarlierCall.Text(item, Label)).OfType<string>());
        foreach (var item in items)
        {
            Items.Add(item);
            if (item is not { Kind: ItemKind.Hosted, Id: { } id })
                continue;
            var (fields, own) = (FieldsOf(item), OwnId().Match(id));
            var callId = own.Success ? CallPrefix + own.Groups[1].Value : id;
            switch (TypeOf(fields))
            {
                case Request when _requests.TryAdd(callId, id):
                    var (isApproved, reason) = answers[id].Select(answer => (answer.Flag("approve"), EarlierCall.Text(answer, "reason"))).LastOrDefault();
                    var output = results[id].Select(OutputOf).FirstOrDefault() ?? (isApproved ? null : HostedCall.RefusalWith(reason));
                    Add(item, callId, NameOf(fields), EarlierCall.Text(fields, "arguments"), output);
                    if (output is null)
                        Approvals[callId] = true;
                    break;
                case Call when (own.Success || readsAll) && !asked.Contains(RequestOf(fields) ?? ""):
                    Add(item, callId, NameOf(fields), EarlierCall.Text(fields, "arguments"), OutputOf(fields) ?? "");
                    break;
                case Search when own.Success && (OutputOf(fields) ?? AddressesOf(fields, id)) is { } found
                    && fields.Object("action")?.Text("query") is { } query:
                    Add(item, callId, SearchChoice.Name, JsonSerializer.Serialize(new { query }, EarlierCall.Readable), found);
                    break;
                case FileSearchItem.Type when own.Success && FirstNumberOf(id) is { } first:
                    Add(item, callId, FileResults.Name, FileSearchItem.ArgumentsOf(fields), FileSearchItem.OutputOf(fields, first, readsPassages));
                    break;
            }
        }
    }

    public static bool IsApproval(ConversationItem item) => item.Kind == ItemKind.Hosted && TypeOf(FieldsOf(item)) == Response;

    public static string TypeOf(AnswerEvent.ToolStep step) => step switch
    {
        AnswerEvent.Called({ IsSearch: true }) => Search,
        AnswerEvent.Called({ IsFileSearch: true }) => FileSearchItem.Type,
        AnswerEvent.Called({ Status: CallStatus.Waiting }) => Request,
        AnswerEvent.Called => Call,
        _ => List,
    };

    /// <summary>It ends in the call's own id, so that a later request gives the model the same conversation. A search's has its first number too.</summary>
    public static string IdOf(AnswerEvent.ToolStep step, ItemIds ids) => step is not AnswerEvent.Called(var call) ? ids.Next("mcpl_")
        : TypeOf(step) switch
        {
            Search => $"{ids.Next("ws_")}n{call.FirstNumber}",
            FileSearchItem.Type => $"{ids.Next("fs_")}n{call.FirstNumber}",
            Request => ids.Next("mcpr_"),
            _ => ids.Next("mcp_"),
        } + $"_{call.Id[^Math.Min(24, call.Id.Length)..]}";

    /// <summary>The fields behind the item's id.</summary>
    public void Write(Utf8JsonWriter json, AnswerEvent.ToolStep step)
    {
        json.WriteString(Names.Type, TypeOf(step));
        if (step is AnswerEvent.Listed(var server, var tools, var error))
        {
            json.WriteString(Label, server);
            Write("tools", tools.Select(tool => new { name = tool.Name, description = tool.Description, input_schema = tool.Schema }));
            // The AI SDK refuses null here.
            if (error is not null)
                json.WriteString(Names.Error, error);
            return;
        }
        var call = ((AnswerEvent.Called)step).Call;
        if (call.IsFileSearch)
        {
            FileSearchItem.Write(json, call, IncludesResults);
            return;
        }
        if (call.IsSearch)
            Write("action", new
            {
                type = "search",
                query = call.Query,
                queries = (string[])[call.Query],
                sources = call.Sources.Select(source => new { type = "url", url = source.Url, title = source.Title }),
            });
        else
        {
            json.WriteString(Label, call.Server ?? "");
            json.WriteString(Names.FunctionName, call.Tool);
            json.WriteString(Names.Arguments, call.Arguments);
        }
        if (call.Status == CallStatus.Waiting)
            return;
        var hasFailed = call.Status == CallStatus.Failed;
        json.WriteString(ResponseNames.Status, hasFailed ? "failed" : call.Output is null ? "in_progress" : "completed");
        json.WriteString("output"u8, hasFailed ? null : call.Output);
        json.WriteString(Names.Error, hasFailed ? call.Output : null);
        if (!call.IsSearch)
            json.WriteString(RequestId, _requests.GetValueOrDefault(call.Id));

        void Write<T>(string name, T value)
        {
            json.WritePropertyName(name);
            JsonSerializer.Serialize(json, value);
        }
    }

    private static JsonFields FieldsOf(ConversationItem item) => JsonFields.Of(item.Source, "input");

    private static string? TypeOf(JsonFields item) => item.Text("type");

    private static string? RequestOf(JsonFields item) => EarlierCall.Id(item, RequestId);

    private static string? OutputOf(JsonFields item) => EarlierCall.Text(item, "error") ?? EarlierCall.Text(item, "output");

    /// <summary>Some clients send a search back with only the fields that OpenAI's has. Its sources then keep their numbers, without their text.</summary>
    private static string? AddressesOf(JsonFields search, string id)
    {
        if (FirstNumberOf(id) is not { } first || search.Object("action") is not { } action
            || !action.TryGet("sources", out var sources) || sources is not { ValueKind: JsonValueKind.Array } || sources.GetArrayLength() == 0)
            return null;
        var entries = sources.EnumerateArray().Select(one => one.ValueKind == JsonValueKind.Object ? EarlierCall.Text(new(one), "url") ?? "" : "")
            .Select((url, i) => Citations.Entry(new(url, url, "") { Number = first + i }));
        return string.Join(Citations.Gap, entries.Append("[The texts of these results are no longer in the conversation.]"));
    }

    private static int? FirstNumberOf(string id) =>
        FirstNumber().Match(id) is { Success: true } first ? int.Parse(first.Groups[1].ValueSpan, null) : null;

    private static string NameOf(JsonFields item) => Tool.NameIn(EarlierCall.Id(item, Label), EarlierCall.Name(item));

    private void Add(ConversationItem item, string id, string name, string? arguments, string? output)
    {
        Items.Add(item with { Kind = ItemKind.FunctionCall, CallId = id, Name = name, Text = arguments ?? "{}" });
        if (output is not null)
            Items.Add(item with { Kind = ItemKind.FunctionCallOutput, CallId = id, Text = output });
    }

    [GeneratedRegex(@"^[a-z]+_[A-Za-z0-9]{30,}_([A-Za-z0-9]{24})\z")]
    private static partial Regex OwnId();

    [GeneratedRegex("^[wf]s_[A-Za-z0-9]{29}[0-9]+n([1-9][0-9]{0,4})_")]
    private static partial Regex FirstNumber();
}
