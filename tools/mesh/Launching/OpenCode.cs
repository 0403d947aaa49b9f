using System.Text.Json;
using System.Text.Json.Nodes;

namespace Mesh.Tool.Launching;

/// <summary>opencode, which merges the JSON of one variable over its files.</summary>
internal sealed class OpenCode() : CodingTool("opencode", "@opencode/cli",
    "acp agent api auth completion db debug export github import mcp mini models pair plugin pr providers reload run serve service "
    + "session stats uninstall update upgrade web", "mini run")
{
    public const string Variable = "OPENCODE_CONFIG_CONTENT";

    /// <summary>The built-in ones. The user's files may give each its own model.</summary>
    private static readonly string[] Agents = ["build", "plan", "general", "explore", "compaction", "summary", "title"];

    public override string? ModelOf(string value) =>
        value.StartsWith($"{Provider}/", StringComparison.Ordinal) ? value[(Provider.Length + 1)..] : value;

    public override Task<ToolStart> AdaptAsync(ToolStart start, string[] program, TimeProvider time, CancellationToken cancellationToken) =>
        OpenCodeServer.Of(program, start, time, cancellationToken).IsolateAsync(start);

    protected override ToolStart Configure(LaunchTarget target, string[] further, Terminal terminal)
    {
        var (settings, model) = (Read(terminal.Variable(Variable)), $"{Provider}/{target.Model}");
        settings["model"] = model;
        settings["small_model"] = model;
        foreach (var agent in Agents)
            JsonSections.Of(JsonSections.Of(settings, "agent"), agent)["model"] = model;
        settings["enabled_providers"] = new JsonArray(Provider);
        // Sharing uploads the conversation, and can be automatic.
        settings["share"] = "disabled";
        JsonSections.Of(settings, "provider")[Provider] = new JsonObject
        {
            ["npm"] = "@ai-sdk/openai-compatible",
            ["name"] = "mesh",
            ["options"] = new JsonObject { ["baseURL"] = $"{target.Address}/v1", ["apiKey"] = target.Key },
            ["models"] = new JsonObject { [target.Model] = Describe(target) },
        };
        // opencode expands {env:NAME} and {file:PATH} before it parses the JSON.
        var name = JsonEncodedText.Encode(target.Model).Value;
        var json = settings.ToJsonString().Replace(name, name.Replace("{env:", "\\u007Benv:").Replace("{file:", "\\u007Bfile:"));
        return new(further, new() { [Variable] = json, ["OPENCODE_AUTO_SHARE"] = null });
    }

    private static JsonObject Describe(LaunchTarget target)
    {
        var model = new JsonObject();
        if (target.Context is { } context)
            model["limit"] = new JsonObject { ["context"] = context, ["output"] = target.MaxOutput };
        if (target.Sees)
            model["modalities"] = new JsonObject { ["input"] = new JsonArray("text", "image"), ["output"] = new JsonArray("text") };
        return model;
    }

    /// <summary>What the user has put there stays, such as permissions.</summary>
    private static JsonObject Read(string? json)
    {
        try
        {
            return JsonSections.Parse(json);
        }
        catch (JsonException)
        {
            throw ToolException.Usage($"{Variable} is not a JSON object. Correct it, or unset it.");
        }
    }
}
