using System.CommandLine;
using Mesh.Joining.Computers;
using Mesh.Mcp.Setup;
using Mesh.Tool.Client;

namespace Mesh.Tool.Mcp;

/// <summary><c>mesh mcp</c>. Servers are set up in the data folder itself, because no API may add a command or an address.</summary>
internal static class McpVerb
{
    public static Command Create(Terminal terminal) => new("mcp", "Give models tools and web search, from MCP servers.")
    {
        AddVerb.Create(terminal),
        ImportVerb.Create(terminal),
        ListVerb.Create(terminal),
        Remove(terminal),
        Allow(terminal, new("allow", "Let tools run without a user's approval.", "mesh mcp allow files read_text_file list_directory"), isAllowed: true),
        Allow(terminal, new("ask", "Undo `allow`, so that these tools need approval again.", "mesh mcp ask files read_text_file"), isAllowed: false),
        Search(terminal),
        GrantVerb.Grant(terminal), GrantVerb.Revoke(terminal), GrantVerb.List(terminal),
    };

    public static Argument<string> Name() => new("name") { Description = "The server's name." };

    /// <summary>Adds <c>--data</c>.</summary>
    public static Func<ParseResult, SetupFile> FileOf(Verb verb, Terminal terminal)
    {
        var option = MeshOptions.DataOption();
        verb.Options.Add(option);
        return arguments => MeshOptions.RunningDataOf(terminal.Variable, arguments.GetValue(option)) is var data && !new JoinedComputer(data).IsMachine
            ? new(data)
            : throw ToolException.Refused("This computer has joined another mesh. Run this command on that mesh's home.");
    }

    /// <param name="change">Returns what to print once the file is written.</param>
    public static Verb Changes(Verb verb, Terminal terminal, Func<ParseResult, ToolSetup, string> change)
    {
        var fileOf = FileOf(verb, terminal);
        verb.Does(terminal, (arguments, _) =>
        {
            var said = "";
            fileOf(arguments).Change(setup => said = change(arguments, setup));
            terminal.Print(said);
            return Task.FromResult(ExitCode.Ok);
        });
        return verb;
    }

    public static ServerEntry Find(ToolSetup setup, string name) => setup.Servers.GetValueOrDefault(name)
        ?? throw ToolException.Refused($"The data folder has no MCP server '{name}'. `mesh mcp list` shows its servers.");

    private static Verb Remove(Terminal terminal)
    {
        var name = Name();
        return Changes(new("remove", "Remove a server. A running mesh stops it.", "mesh mcp remove files") { name }, terminal, (arguments, setup) =>
        {
            var server = arguments.GetValue(name)!;
            Find(setup, server);
            setup.Servers.Remove(server);
            var searched = setup.SearchTool?.Server == server;
            setup.Search = searched ? null : setup.Search;
            return $"Removed {server}.{(searched ? " Search is off." : "")} No later server gets its grants.";
        });
    }

    private static Verb Allow(Terminal terminal, Verb verb, bool isAllowed)
    {
        var (name, tools) = (Name(), new Argument<string[]>("tool") { Description = "Tools' names, or '*' for all.", Arity = ArgumentArity.OneOrMore });
        verb.Arguments.Add(name);
        verb.Arguments.Add(tools);
        return Changes(verb, terminal, (arguments, setup) =>
        {
            var (server, named) = (arguments.GetValue(name)!, arguments.GetValue(tools)!);
            var entry = Find(setup, server);
            var (before, isAll) = (entry.Allowed, named.Contains(ServerEntry.AllTools));
            if (!isAllowed && !isAll && before.Contains(ServerEntry.AllTools))
                throw ToolException.Refused($"All tools of {server} are allowed. Run `mesh mcp ask {server} '*'`, then allow some.");
            if (!isAllowed && !isAll && named.Except(before).FirstOrDefault() is { } other)
                throw ToolException.Refused($"'{other}' is not among the allowed tools of {server}. `mesh mcp list` shows them.");
            string[] after = isAllowed ? [.. before.Union(named)] : isAll ? [] : [.. before.Except(named)];
            setup.Servers[server] = entry with { Allow = after, AllowFor = null };
            return after is [] ? $"Every tool of {server} needs approval." : $"These tools of {server} need no approval: {string.Join(", ", after)}";
        });
    }

    private static Verb Search(Terminal terminal)
    {
        var source = new Argument<string?>("source") { Description = "The address of SearXNG, or SERVER/TOOL.", Arity = ArgumentArity.ZeroOrOne };
        var off = new Option<bool>("--off") { Description = "Turn search off." };
        var verb = new Verb("search", "Choose where web searches go.",
            "mesh mcp search http://localhost:8888\nmesh mcp search brave/brave_web_search") { source, off };
        return Changes(verb, terminal, (arguments, setup) =>
        {
            setup.Search = arguments.GetValue(source);
            if (arguments.GetValue(off) == setup.Search is not null)
                throw ToolException.Usage("Give the address of SearXNG, SERVER/TOOL, or --off.");
            if (setup.Faults().FirstOrDefault() is { } fault)
                throw ToolException.Usage(fault);
            if (setup.SearchTool is var (server, _))
                Find(setup, server);
            return setup.Search is null ? "Search is off." : $"Searches go to {ListVerb.SearchOf(setup)}, when a request allows them.";
        });
    }
}
