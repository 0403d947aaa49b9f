using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.Mcp.Setup;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Tool.Mcp;

/// <summary><c>mesh mcp import</c>: the servers of another program's file.</summary>
internal sealed class ImportVerb(string path, Terminal terminal)
{
    /// <summary>Claude Code keeps much else in its file.</summary>
    private const int MaxBytes = 64 << 20;

    private static readonly string[] Approvals = ["autoApprove", "alwaysAllow", "trust"];
    private static readonly string[] Unsupported = ["envFile", "headersHelper", "oauth", "auth"];

    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = "A JSON file of Claude Code, Claude Desktop, Cursor, LM Studio or VS Code." };
        var verb = new Verb("import", "Add the servers of another program's file.", "mesh mcp import .mcp.json") { file };
        return McpVerb.Changes(verb, terminal,
            (arguments, setup) => new ImportVerb(GivenPath.Here.Resolve(arguments.GetValue(file)!), terminal).AddTo(setup));
    }

    private string AddTo(ToolSetup setup)
    {
        var lines = new List<string>();
        foreach (var (given, node) in ReadServers())
        {
            var name = Regex.Replace(given, "[^A-Za-z0-9_-]+|__+", "-").Trim('-');
            try
            {
                var server = node as JsonObject ?? throw new FormatException("It is not a JSON object.");
                var entry = EntryOf(server);
                if ((ToolSetup.FaultOf(name, entry) ?? (AddVerb.TryAdd(setup, name, entry) ? null : "There is a server of this name already.")) is { } fault)
                    throw new FormatException(fault);
                lines.Add($"Added {name}{(name == given ? "" : $" (was '{Plain.Of(given)}')")}: {Plain.Of(ListVerb.TargetOf(entry))}");
                if (Array.Find(Approvals, server.ContainsKey) is { } field)
                    terminal.Say($"{name}: {field} is not imported. `mesh mcp allow` lets tools run without approval.");
                if (server.ContainsKey("disabledTools") || server.ContainsKey("excludeTools") || server.ContainsKey("includeTools"))
                    terminal.Say($"{name}: its choice of tools is not imported.");
            }
            catch (FormatException fault)
            {
                terminal.Say($"Left out {given}. {fault.Message}");
            }
        }
        return lines is [] ? throw ToolException.Refused("No server was added.") : string.Join('\n', lines.Append(AddVerb.OfGrants));
    }

    private JsonObject ReadServers()
    {
        try
        {
            var options = new JsonDocumentOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, AllowDuplicateProperties = false };
            var root = JsonNode.Parse(TextFile.Read(path, MaxBytes), documentOptions: options) as JsonObject ?? [];
            // Claude Code keeps a project's private servers under that project's folder.
            var projects = (root["projects"] as JsonObject ?? []).Where(project => (project.Value as JsonObject)?["mcpServers"] is JsonObject { Count: > 0 })
                .ToLookup(project => GivenPath.Here.Resolve(project.Key) == Environment.CurrentDirectory);
            foreach (var (folder, _) in projects[false])
                terminal.Say($"Left out the servers of the project {folder}. Run this command there to add them.");
            JsonNode?[] lists =
                [.. projects[true].Select(project => project.Value!["mcpServers"]), root["mcpServers"], root["servers"], (root["mcp"] as JsonObject)?["servers"]];
            var servers = lists.OfType<JsonObject>().SelectMany(list => list).DistinctBy(server => server.Key);
            return new JsonObject(servers.Select(server => KeyValuePair.Create(server.Key, server.Value?.DeepClone()))) is { Count: > 0 } found ? found
                : throw ToolException.Usage($"{path} has no servers under \"mcpServers\" or \"servers\".");
        }
        catch (JsonException fault)
        {
            // The parser's own message can quote a secret.
            throw ToolException.Usage(fault.LineNumber is { } line ? $"{path} is not valid JSON at line {line + 1}." : $"{path} has a name twice in one object.");
        }
        catch (Exception fault) when (fault is IOException or InvalidDataException or InvalidOperationException)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    /// <exception cref="FormatException">Says why it is left out.</exception>
    private ServerEntry EntryOf(JsonObject server)
    {
        if ($"{server["disabled"]}" == "true" || $"{server["enabled"]}" == "false")
            throw new FormatException("It is disabled.");
        if (Array.Find(Unsupported, field => server[field] is not null) is { } unsupported)
            throw new FormatException($"It needs {unsupported}, which the mesh lacks. Add it with --env or --header.");
        if ($"{server["type"]}".ToLowerInvariant() is not ("" or "stdio" or "sse" or "http" or "streamable-http" or "streamablehttp" or "streamable_http"))
            throw new FormatException("Its type is not stdio, http or sse.");
        var entry = new ServerEntry { Url = (server["url"] ?? server["serverUrl"] ?? server["httpUrl"]) is { } url ? Text(url) : null };
        if (server["command"] is { } command)
        {
            var folder = server["cwd"] is { } cwd ? GivenPath.Here.Resolve(Text(cwd)) : Environment.CurrentDirectory;
            var arguments = (server["args"] ?? new JsonArray()) as JsonArray ?? throw new FormatException("Its args are not a list.");
            entry = AddVerb.CommandOf(Text(command), [.. arguments.Select(Text)], folder, terminal) with { Url = entry.Url };
        }
        return entry with { Env = Pairs(server["env"]), Headers = Pairs(server["headers"]) };
    }

    private Dictionary<string, string>? Pairs(JsonNode? node) => node is null ? null
        : (node as JsonObject ?? throw new FormatException($"Its {node.GetPropertyName()} must be a JSON object."))
            .Where(pair => pair.Value is not null).ToDictionary(pair => pair.Key, pair => Text(pair.Value));

    private string Text(JsonNode? node) => node is JsonValue
        ? Regex.Replace($"{node}", @"\$\{(?:env:)?([^{}]+?)(?::-([^{}]*))?\}", match => ValueOf(match.Groups[1].Value, match.Groups[2]))
        : throw new FormatException("It has a list, an object or null in place of a text.");

    private string ValueOf(string variable, Group fallback) => variable switch
    {
        "workspaceFolder" => Path.GetDirectoryName(path)! is var folder && Path.GetFileName(folder) is ".vscode" or ".cursor"
            ? Path.GetDirectoryName(folder)! : folder,
        "userHome" => Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
        "pathSeparator" or "/" => $"{Path.DirectorySeparatorChar}",
        _ when ServerEntry.IsOfMesh(variable) => throw new FormatException($"It asks for {variable}, which belongs to the mesh."),
        _ when variable.StartsWith("input:", StringComparison.Ordinal) => throw new FormatException($"It asks for {variable}. Add it with `mesh mcp add`."),
        _ => terminal.Variable(variable) is { Length: > 0 } value ? value
            : fallback.Success ? fallback.Value : throw new FormatException($"The variable {variable} is not set."),
    };
}
