using System.CommandLine;
using System.Text.Json;
using Mesh.Mcp;
using Mesh.Mcp.Connections;
using Mesh.Mcp.Setup;
using Mesh.Platform.Keys;

namespace Mesh.Tool.Mcp;

/// <summary><c>mesh mcp list</c>. Arguments and the rest of an address can be secrets, so it shows only programs and origins.</summary>
internal static class ListVerb
{
    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string?>("name") { Description = "Start this server, and list its tools.", Arity = ArgumentArity.ZeroOrOne };
        var json = new Option<bool>("--json") { Description = "Print only JSON." };
        var verb = new Verb("list", "List the data folder's servers, or one server's tools.", "mesh mcp list\nmesh mcp list files") { name, json };
        var fileOf = McpVerb.FileOf(verb, terminal);
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            var setup = fileOf(arguments).Read();
            if (arguments.GetValue(name) is { } server)
                PrintTools(server, await ToolsAsync(setup, server, terminal.Clock, cancellationToken), arguments.GetValue(json), terminal);
            else
                PrintServers(setup, arguments.GetValue(json), terminal);
            return ExitCode.Ok;
        });
        return verb;
    }

    public static string? SearchOf(ToolSetup setup) => setup is { Search: { } address, SearchTool: null } ? OriginOf(address) : setup.Search;

    public static string TargetOf(ServerEntry entry) => entry.Url is null ? entry.Command!.Split(" -")[0] : OriginOf(entry.Url);

    private static string OriginOf(string address) => new Uri(address).GetLeftPart(UriPartial.Authority);

    private static void PrintServers(ToolSetup setup, bool isJson, Terminal terminal)
    {
        var servers = setup.Servers.Select(server => new
        {
            name = server.Key,
            id = server.Value.Id,
            type = server.Value.Url is null ? "stdio" : "http",
            target = TargetOf(server.Value),
            env = server.Value.Env?.Keys.ToArray() ?? [],
            headers = server.Value.Headers?.Keys.ToArray() ?? [],
            allowed = server.Value.Allowed,
        }).ToArray();
        if (isJson)
        {
            terminal.Print(JsonSerializer.Serialize(new { servers, search = SearchOf(setup) }));
            return;
        }
        var rows = servers.Select(one => new[] { one.name, one.type, one.target, Joined([.. one.env, .. one.headers]), Joined(one.allowed) });
        if (servers is [])
            terminal.Say($"The data folder has no MCP servers. `mesh mcp add` adds one.");
        else
            Columns.Print([["NAME", "TYPE", "TARGET", "GETS", "WITHOUT APPROVAL"], .. rows], terminal.Print);
        terminal.Print($"Search: {SearchOf(setup) ?? "off"}");

        static string Joined(string[] names) => names is [] ? "-" : string.Join(", ", names);
    }

    private static void PrintTools(string name, IReadOnlyList<ServerTool> tools, bool isJson, Terminal terminal)
    {
        var shown = tools.Select(tool => new { name = tool.Name, description = tool.Description, allowed = tool.IsAllowed });
        var rows = tools.Select(tool => new[] { tool.Name, tool.IsAllowed ? "allowed" : "asks", Brief(tool.Description) });
        if (isJson)
            terminal.Print(JsonSerializer.Serialize(new { name, tools = shown }));
        else
            Columns.Print([["TOOL", "APPROVAL", "DESCRIPTION"], .. rows], terminal.Print);

        static string Brief(string text) => string.Concat(text.Trim().Split([". ", "\n"], StringSplitOptions.TrimEntries)[0].EnumerateRunes().Take(100));
    }

    private static async Task<IReadOnlyList<ServerTool>> ToolsAsync(ToolSetup setup, string name, TimeProvider time, CancellationToken cancellationToken)
    {
        var session = new SessionKey(name, McpVerb.Find(setup, name).Id, UserIds.Local);
        await using var servers = new ToolServers(new(setup, null, _ => { }), isCluster: false, time);
        try
        {
            return await servers.ListAsync(session, cancellationToken);
        }
        catch (ToolServerException fault)
        {
            throw ToolException.Refused(fault.Message);
        }
    }
}
