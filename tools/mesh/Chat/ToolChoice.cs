using System.Text.Json.Nodes;
using Mesh.Tool.Client;

namespace Mesh.Tool.Chat;

/// <summary>The MCP tools, the search and the documents that a conversation uses. The router runs them.</summary>
internal sealed class ToolChoice(GovernanceClient router)
{
    /// <summary>A server starts when its tools are listed.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Here and in the choice, no tool means all of the server's.</summary>
    private readonly HashSet<(string Server, string? Tool)> _allowed = [];

    /// <summary>By name, as they were when chosen. What the user has allowed does not pass to a server that takes the name.</summary>
    private readonly Dictionary<string, string?> _ids = [];
    private (string Server, string? Tool)[] _chosen = [];

    public bool Searches { get; private set; }

    /// <summary>The ids of those that it searches.</summary>
    public string[] Collections { get; set; } = [];

    public bool IsEmpty => _chosen is [] && !Searches && Collections is [];

    public string[] Names => [.. _chosen.Select(one => one.Tool is null ? one.Server : $"{one.Server}/{one.Tool}")];

    /// <summary>Those that the user may use.</summary>
    public async Task<string[]> ServersAsync(CancellationToken cancellationToken) => [.. (await OfferAsync(cancellationToken)).Servers.Select(one => one.Name)];

    /// <param name="lists">Each has names such as <c>files</c> or <c>files/read_file</c>, between commas or spaces.</param>
    /// <exception cref="ToolException">One is unknown. The choice stays as it was.</exception>
    public async Task ChooseAsync(IReadOnlyList<string> lists, CancellationToken cancellationToken)
    {
        (string Server, string? Tool)[] chosen =
        [
            .. lists.SelectMany(list => list.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries)).Distinct()
                .Select(name => name.Split('/', 2)).Select(parts => (parts[0], parts.ElementAtOrDefault(1))),
        ];
        var offered = chosen is [] ? [] : (await OfferAsync(cancellationToken)).Servers;
        string[] servers = [.. offered.Select(one => one.Name)];
        foreach (var same in chosen.GroupBy(one => one.Server, one => one.Tool))
        {
            if (!servers.Contains(same.Key))
                throw ToolException.Usage($"There is no MCP server '{same.Key}' that you may use. {(servers is [] ? "" : $"Servers: {Plain.Some(servers)}. ")}"
                    + "The mesh's owner adds one with `mesh mcp add`, and grants it with `mesh mcp grant`.");
            if (same.OfType<string>().ToArray() is [_, ..] named && await ToolsAsync(same.Key, cancellationToken) is { } tools
                && named.Except(tools).FirstOrDefault() is { } unknown)
                throw ToolException.Usage($"The server '{same.Key}' has no tool '{unknown}'. Tools: {string.Join(", ", tools)}.");
        }
        _chosen = chosen;
        foreach (var server in offered.Where(one => _ids.GetValueOrDefault(one.Name) != one.Id))
        {
            _allowed.RemoveWhere(one => one.Server == server.Name);
            _ids[server.Name] = server.Id;
        }
    }

    /// <exception cref="ToolException">There is no search.</exception>
    public async Task SearchAsync(bool isOn, CancellationToken cancellationToken) =>
        Searches = isOn && ((await OfferAsync(cancellationToken)).Search ? true
            : throw ToolException.Usage("This mesh has no search that you may use. Its owner sets one up with `mesh mcp search`."));

    /// <summary>For the rest of the conversation.</summary>
    public void AllowAlways(ToolCall call) => _allowed.Add((call.Server ?? "", call.Tool));

    /// <summary>It does not cover what is chosen later.</summary>
    public void AllowChosen() => _allowed.UnionWith(_chosen);

    public ChatRequest ApplyTo(ChatRequest request) => request with
    {
        Tools = _chosen is [] && Collections is [] ? null :
        [
            .. _chosen.GroupBy(one => one.Server, one => one.Tool).Select(same => ToolOf(same.Key, [.. same])),
            .. Collections is [] ? [] : new[] { new FileSearchTool(Collections) },
        ],
        WebSearchOptions = Searches ? [] : null,
    };

    private McpTool ToolOf(string server, string?[] tools) => new(server, tools.Contains(null) ? null : [.. tools.OfType<string>()],
        _allowed.Contains((server, null)) ? "never"
        : _allowed.Where(one => one.Server == server).Select(one => JsonValue.Create(one.Tool)).ToArray() is [_, ..] names
            ? new JsonObject { ["never"] = new JsonObject { ["tool_names"] = new JsonArray(names) } }
        : (JsonNode?)null, _ids.GetValueOrDefault(server));

    private Task<ToolOffer> OfferAsync(CancellationToken cancellationToken) => router.GetAsync("mesh/tools", ChatWire.Default.ToolOffer, cancellationToken);

    /// <returns>Null: the server has failed. The answer's warnings will say why.</returns>
    private async Task<string[]?> ToolsAsync(string server, CancellationToken cancellationToken)
    {
        try
        {
            var listed = await router.GetAsync($"mesh/tools/{Uri.EscapeDataString(server)}", cancellationToken, StartTimeout);
            return [.. router.Read(listed, ChatWire.Default.ServerTools).Tools.Select(tool => tool.Name)];
        }
        catch (ToolException fault) when (fault.Code == ExitCode.Unreachable)
        {
            return null;
        }
    }
}
