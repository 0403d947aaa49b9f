namespace Mesh.Tool.Launching;

/// <summary>OpenAI's Codex, whose option <c>-c</c> overrides its files and profiles.</summary>
internal sealed class Codex() : CodingTool("codex", "@openai/codex",
    "agents app-server archive completion debug delete doctor e exec features fork help login logout mcp plugin queue resume review "
    + "sandbox unarchive update", "e exec fork resume review")
{
    private const string KeyVariable = "MESH_LAUNCH_KEY";

    protected override ToolStart Configure(LaunchTarget target, string[] further, Terminal terminal)
    {
        List<string> settings =
        [
            $"model={Toml(target.Model)}",
            $"review_model={Toml(target.Model)}",
            $"model_provider={Toml(Provider)}",
            $"model_providers.{Provider}.name={Toml("mesh")}",
            $"model_providers.{Provider}.base_url={Toml($"{target.Address}/v1")}",
            $"model_providers.{Provider}.env_key={Toml(KeyVariable)}",
        ];
        if (target.Context is { } context)
            settings.AddRange($"model_context_window={context}", $"model_auto_compact_token_limit={context - target.MaxOutput}");
        // Some versions drop each -c before a subcommand if another follows it, and then ask OpenAI. So ours stand beside the user's.
        var at = Math.Max(0, Array.FindIndex([.. further.TakeWhile(word => word != "--")], IsSetting));
        return new([.. further[..at], .. settings.SelectMany(setting => new[] { "-c", setting }), .. further[at..]],
            new() { [KeyVariable] = target.Key });
    }

    private static bool IsSetting(string word) => word is ['-', 'c', ..] || word.Split('=')[0] == "--config";

    /// <summary>JSON's escapes will not do: TOML has no surrogate pairs.</summary>
    private static string Toml(string text) =>
        $"\"{string.Concat(text.Select(c => c is '"' or '\\' ? $"\\{c}" : char.IsControl(c) ? $"\\u{(int)c:X4}" : $"{c}"))}\"";
}
