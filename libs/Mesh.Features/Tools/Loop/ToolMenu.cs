using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Features.Tools.Servers;
using Mesh.Mcp;
using Mesh.Mcp.Connections;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;

namespace Mesh.Features.Tools.Loop;

/// <summary>The mesh's tools that one request offers to its model, by the names that the model calls.</summary>
public sealed class ToolMenu
{
    /// <summary>Of one server, so that the request's other warnings keep their room.</summary>
    private const int MaxWarnings = 6;

    private static readonly ToolList NoTools = new([], "", []);

    private static readonly JsonElement QuerySchema =
        JsonElement.Parse("""{"type":"object","properties":{"query":{"type":"string","description":"What to search for"}},"required":["query"]}""");

    private static readonly Tool SearchTool = Describe(SearchChoice.Name,
        "Searches the web. Answer from its numbered results, and cite them by their numbers, such as [1].", QuerySchema);

    private static readonly Tool FileTool = Describe(FileResults.Name,
        "Searches the user's documents. Answer from its numbered passages, and cite them by their numbers, such as [1].", QuerySchema);

    private readonly Dictionary<string, (string Server, string Tool, bool NeedsApproval)> _served = [];

    /// <summary>By name, at the servers whose tools were listed. A call goes to no server that takes such a name later.</summary>
    public Dictionary<string, SessionKey> Sessions { get; } = [];

    public List<Tool> Tools { get; } = [];

    public List<AnswerEvent.Listed> Lists { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <param name="others">The client's tools, which keep their names.</param>
    /// <param name="sessionOf">Null for a server that the caller may not use.</param>
    public static async Task<ToolMenu> OfAsync(
        HostedRequest request, IReadOnlyList<Tool> others, IToolServers servers, Func<string, SessionKey?> sessionOf, CancellationToken cancellationToken)
    {
        var menu = new ToolMenu();
        menu.Warnings.AddRange(request.Warnings);
        if (request.Search is not null)
            menu.TryAdd(SearchTool, others);
        if (request.Files is not null)
            menu.TryAdd(FileTool, others);
        foreach (var (server, list, error) in await Task.WhenAll(request.Servers.Select(ListAsync)))
        {
            menu.Lists.Add(new(server.Name, [.. menu.Add(server, list, others)], error));
            menu.Warnings.AddRange(error is not null ? [$"The tool server '{server.Name}' is left out. {error}"] : WarningsOf(server, list));
        }
        return menu;

        async Task<(ServerChoice, ToolList, string?)> ListAsync(ServerChoice server)
        {
            if (sessionOf(server.Name) is not { } session)
                return (server, NoTools, "It is no longer set up, or no longer granted to you.");
            menu.Sessions[server.Name] = session;
            try
            {
                return (server, await servers.ListAsync(session, cancellationToken), null);
            }
            catch (ToolServerException fault)
            {
                return (server, NoTools, fault.Message);
            }
        }
    }

    public bool Has(string name) => Tools.Exists(tool => tool.Name == name);

    /// <summary>The call with its server and tool. It is <see cref="CallStatus.Waiting"/> if it needs approval.</summary>
    public HostedCall Resolve(HostedCall call) => _served.TryGetValue(call.Name, out var served)
        ? call with { Server = served.Server, Tool = served.Tool, Status = served.NeedsApproval ? CallStatus.Waiting : CallStatus.Running }
        : call with
        {
            IsSearch = call.Name == SearchChoice.Name && Has(call.Name),
            IsFileSearch = call.Name == FileResults.Name && Has(call.Name),
            Status = CallStatus.Running,
        };

    /// <summary>A request hears of a tool that the owner has excluded only if it asks for that tool.</summary>
    private static IEnumerable<string> WarningsOf(ServerChoice server, ToolList list)
    {
        var concerning = list.Warnings.Where(warning => warning.Tool is null || (server.Tools?.Contains(warning.Tool) ?? !warning.IsIntended)).ToList();
        var texts = concerning.Take(MaxWarnings).Select(warning => warning.Text);
        if (concerning.Count > MaxWarnings)
            texts = texts.Append($"`mesh mcp list {server.Name}` shows {concerning.Count - MaxWarnings} more warnings.");
        var unknown = (server.Tools ?? []).Except(list.Tools.Select(tool => tool.Name)).Except(concerning.Select(warning => warning.Tool));
        return texts.Select(text => $"The server '{server.Name}': {text}").Concat(unknown.Select(name => $"The server '{server.Name}' has no tool '{name}'."));
    }

    /// <summary>The server's instructions stand before its first tool's description. In the system message, they would pass for the user's.</summary>
    private List<ListedTool> Add(ServerChoice server, ToolList list, IReadOnlyList<Tool> others)
    {
        var added = new List<ListedTool>();
        var preface = list.Instructions is "" ? "" : $"About all tools of {server.Name}: {list.Instructions}\n\nThis tool: ";
        foreach (var tool in list.Tools.Where(tool => server.Tools?.Contains(tool.Name) != false))
            if (TryAdd(server, added is [] ? tool with { Description = preface + tool.Description } : tool, others))
                added.Add(new(tool.Name, tool.Description, tool.Schema));
        return added;
    }

    private bool TryAdd(ServerChoice server, ServerTool tool, IReadOnlyList<Tool> others)
    {
        var name = Tool.NameIn(server.Name, tool.Name);
        var isReplaced = server.Id is not null && server.Id != Sessions[server.Name].ServerId;
        try
        {
            return TryAdd(Describe(Tool.CheckName(name, "name"), tool.Description, tool.Schema), others)
                && _served.TryAdd(name, (server.Name, tool.Name, isReplaced || server.NeedsApproval(tool.Name, tool.IsAllowed)));
        }
        catch (ApiException fault)
        {
            Warnings.Add($"The tool '{name}' is left out. {fault.Message}");
            return false;
        }
    }

    private bool TryAdd(Tool tool, IReadOnlyList<Tool> others)
    {
        if (Tools.Count + others.Count >= ToolSet.MaxTools)
            throw ApiErrors.Invalid("tools", $"A request can have at most {ToolSet.MaxTools} tools.", "array_above_max_length");
        var isFree = !Has(tool.Name) && others.All(other => other.Name != tool.Name);
        if (isFree)
            Tools.Add(tool);
        else
            Warnings.Add($"The mesh's tool '{tool.Name}' is left out, because another tool has that name.");
        return isFree;
    }

    private static Tool Describe(string name, string description, JsonElement schema) =>
        Tool.Of(name, ToolDefinition.Of(name, description, ShownSchema.Of(schema)), schema, "inputSchema", isStrict: false) with { IsHosted = true };
}
