using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Features.Tools.Grants;
using Mesh.Serving.Hosted;
using Mesh.Serving.Requests;
using Router.Api.Http.Origin;

namespace Router.Api.Protocols.Reading;

/// <summary>
/// Reads the <c>mcp</c>, <c>web_search</c> and <c>file_search</c> tools of a request, as far as its caller has them. Others are left out.
/// </summary>
internal sealed class HostedReader(ToolOffer offer, RequestOrigin origin)
{
    private const string Mcp = "mcp", Stores = "vector_store_ids";
    private const int MaxLabel = 256, MaxDomains = 100;

    public HostedReader(HttpContext context) : this(context.RequestServices.GetRequiredService<ToolOffer>(), context.Origin)
    {
    }

    public bool HasSearch => offer.HasSearch(origin);

    /// <summary>Whether the mesh runs this entry of OpenAI's <c>tools</c>.</summary>
    public bool Serves(JsonFields tool) =>
        LabelOf(tool) is { } label ? offer.HasServer(origin, label) : IsFileSearch(tool) || ServesSearch(tool);

    /// <summary>Codex sends <c>external_web_access: false</c>, which allows only a cache. The mesh has none.</summary>
    public bool ServesSearch(JsonFields tool) => IsSearch(tool) && HasSearch && tool.Flag("external_web_access", otherwise: true);

    /// <summary>From <c>tools</c> and <c>tool_choice</c> in OpenAI's form.</summary>
    public HostedRequest Read(JsonFields body)
    {
        var tools = Listed(body);
        var (named, mustCall) = ReadChoice(body);
        var served = tools.Where(Serves).Where(tool => named?.Any(one => IsSame(one, tool)) != false).ToList();
        foreach (var field in ((string[])["server_url", "connector_id", "headers", "authorization"]).Where(name => served.Exists(tool => tool.HasSome(name))))
            body.Ignore($"tools.{field}");
        return new(
            [.. served.Where(IsServer).DistinctBy(LabelOf).Select(tool => ReadServer(tool, named))],
            served.Where(IsSearch).Select(ReadSearch).FirstOrDefault())
        {
            Files = ReadFiles(served.FindAll(IsFileSearch)),
            MustCall = mustCall,
            Parallel = body.Flag("parallel_tool_calls", otherwise: true),
            Unknown = [.. tools.Where(tool => !Serves(tool)).Select(LabelOf).OfType<string>().Distinct().Take(8)],
        };
    }

    /// <summary>For <see cref="HostedRequest.Approvable"/>.</summary>
    public ServerChoice[]? ReadApprovable(JsonFields body) => AllowsAll(body) ? null
        : [.. Listed(body).Where(tool => IsServer(tool) && Serves(tool)).DistinctBy(LabelOf).Select(tool => ReadServer(tool, null))];

    /// <summary>Whether <c>tool_choice</c> neither forbids calls nor names tools.</summary>
    public static bool AllowsAll(in JsonFields body) => ReadChoice(body).Named is null;

    /// <summary>The fields of OpenAI's and of Anthropic's search.</summary>
    public static SearchChoice ReadSearch(JsonFields tool) => new()
    {
        Results = tool.OneOf("search_context_size", ("low", 3), ("medium", 5), ("high", 10)) ?? 5,
        MaxUses = (int)(tool.Integer("max_uses", 1, int.MaxValue) ?? int.MaxValue),
        Allowed = Texts(tool.Object("filters") ?? tool, "allowed_domains", MaxDomains) ?? [],
        Blocked = Texts(tool.Object("filters") ?? tool, "blocked_domains", MaxDomains) ?? [],
    };

    public static JsonFields[] Listed(in JsonFields owner)
    {
        var path = owner.Path("tools");
        return [.. owner.Array("tools", ToolSet.MaxTools)?.EnumerateArray().Select((tool, i) => JsonFields.Of(tool, $"{path}[{i}]")) ?? []];
    }

    private static bool IsSearch(JsonFields tool) => HostedTools.Is(tool.Text("type", 64) ?? "", SearchChoice.Name);

    private static bool IsFileSearch(JsonFields tool) => tool.Text("type", 64) == FileResults.Name;

    private static bool IsServer(JsonFields tool) => LabelOf(tool) is not null;

    private static DocumentQuery? ReadFiles(List<JsonFields> tools) => tools switch
    {
        [] => null,
        [var tool] => Texts(tool, Stores, DocumentQuery.MaxCollections) is [_, ..] ids ? DocumentQuery.Read(tool, [.. ids.Distinct()])
            : throw ApiErrors.Missing(tool.Path(Stores)),
        _ => throw ApiErrors.Invalid(
            "tools", $"Invalid 'tools': it has more than one '{FileResults.Name}'. Name all collections in its '{Stores}'."),
    };

    /// <summary>An entry that is left out is not checked.</summary>
    private static string? LabelOf(JsonFields tool) =>
        tool.Text("type", 64) == Mcp && tool.Peek("server_label", out var label) && label.ValueKind == JsonValueKind.String
        && JsonFields.TextOf(label, tool.Path("server_label")) is { Length: <= MaxLabel } text ? text : null;

    private static bool IsSame(JsonFields chosen, JsonFields tool) =>
        IsSearch(tool) ? IsSearch(chosen) : IsFileSearch(tool) ? IsFileSearch(chosen) : LabelOf(chosen) == LabelOf(tool);

    /// <returns>The only tools that may be called, or null for all.</returns>
    private static (JsonFields[]? Named, bool MustCall) ReadChoice(in JsonFields body)
    {
        if (!body.TryGet("tool_choice", out var choice))
            return (null, false);
        if (choice.ValueKind != JsonValueKind.Object)
            return body.OneOf<int>("tool_choice", ("none", 0), ("auto", 1), ("required", 2)) is var mode && mode == 0 ? ([], false) : (null, mode == 2);
        var chosen = body.Object("tool_choice")!.Value;
        var allowed = chosen.Object("allowed_tools") ?? chosen;
        return chosen.Text("type", 64) == "allowed_tools" ? (Listed(allowed), allowed.Text("mode", 64) == "required") : ([chosen], true);
    }

    private static ServerChoice ReadServer(JsonFields tool, JsonFields[]? named)
    {
        var tools = tool.TryGet("allowed_tools", out var allowed) && allowed.ValueKind == JsonValueKind.Object
            ? ReadFilter(tool.Object("allowed_tools")!.Value)
            : Texts(tool, "allowed_tools", ToolSet.MaxTools);
        if (named?.Where(one => IsSame(one, tool)).Select(one => one.Text("name", Tool.MaxName)).ToList() is { } forced && !forced.Contains(null))
            tools = [.. forced.OfType<string>().Where(name => tools?.Contains(name) != false)];
        var server = new ServerChoice(LabelOf(tool)!, tools) { Id = tool.Text("server_id", MaxLabel) };
        if (!tool.TryGet("require_approval", out var approval) || approval.ValueKind != JsonValueKind.Object)
            return server with { Asks = tool.OneOf("require_approval", ("always", true), ("never", false)) };
        var asks = new Dictionary<string, bool>();
        foreach (var word in (string[])["never", "always"])
            foreach (var name in tool.Object("require_approval")!.Value.Object(word) is { } filter ? ReadFilter(filter) ?? [] : [])
                asks[name] = word == "always";
        return server with { AsksFor = asks };
    }

    private static string[]? ReadFilter(JsonFields filter) => !filter.Flag("read_only") ? Texts(filter, "tool_names", ToolSet.MaxTools)
        : throw ApiErrors.Unsupported(filter.Path("read_only"),
            $"Unsupported parameter: '{filter.Path("read_only")}'. The mesh does not trust what a server says of its tools. Name them in 'tool_names'.");

    private static string[]? Texts(JsonFields owner, string name, int most) =>
        owner.Array(name, most)?.EnumerateArray().Select((text, i) => JsonFields.TextOf(text, owner.Path($"{name}[{i}]")))
            .Select(text => text.Length <= MaxLabel ? text : throw ApiErrors.Invalid(owner.Path(name),
                $"Invalid '{owner.Path(name)}': an entry has more than {MaxLabel} characters.", "string_above_max_length")).ToArray();
}
