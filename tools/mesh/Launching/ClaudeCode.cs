namespace Mesh.Tool.Launching;

/// <summary>Anthropic's Claude Code, which takes its provider from variables.</summary>
internal sealed class ClaudeCode() : CodingTool("claude", "@anthropic-ai/claude-code",
    "agents attach auth auto-mode doctor import install kill logs mcp plugin plugins purge respawn rm stop update upgrade", "agents")
{
    /// <summary>An hour. By itself it gives up after ten minutes, and a laptop's CPU can need more for the first prompt.</summary>
    private const string TimeoutMs = "3600000";

    private static readonly string[] Roles = ["best", "default", "fable", "haiku", "opus", "opusplan", "sonnet"];

    private static readonly string[] Models =
    [
        "ANTHROPIC_MODEL", "ANTHROPIC_DEFAULT_FABLE_MODEL", "ANTHROPIC_DEFAULT_OPUS_MODEL", "ANTHROPIC_DEFAULT_SONNET_MODEL",
        "ANTHROPIC_DEFAULT_HAIKU_MODEL", "ANTHROPIC_SMALL_FAST_MODEL", "CLAUDE_CODE_SUBAGENT_MODEL",
    ];

    /// <summary>Prefixes of the variables that choose another provider, or hold its credentials.</summary>
    private static readonly string[] Foreign =
    [
        "ANTHROPIC_", "CLAUDE_CODE_OAUTH_", "CLAUDE_CODE_API_KEY_", "CLAUDE_CODE_USE_ANTHROPIC_", "CLAUDE_CODE_USE_BEDROCK",
        "CLAUDE_CODE_USE_FOUNDRY", "CLAUDE_CODE_USE_GATEWAY", "CLAUDE_CODE_USE_MANTLE", "CLAUDE_CODE_USE_VERTEX",
    ];

    /// <summary>Its prompt has 16,000 tokens, and it keeps 13,000 free besides the answer.</summary>
    public override int MinContext => 40_000;

    public override string? ModelOf(string value) => Roles.Contains(value.Replace("[1m]", ""), StringComparer.OrdinalIgnoreCase) ? null : value;

    protected override ToolStart Configure(LaunchTarget target, string[] further, Terminal terminal)
    {
        var variables = terminal.VariableNames().Where(name => Foreign.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
            .ToDictionary(name => name, string? (_) => null);
        // With this, it ignores the addresses, keys, models and proxies in its settings files.
        variables["CLAUDE_CODE_PROVIDER_MANAGED_BY_HOST"] = "1";
        variables["ANTHROPIC_BASE_URL"] = target.Address;
        variables["ANTHROPIC_AUTH_TOKEN"] = target.Key;
        // Error reports and feedback can hold a conversation.
        variables["CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC"] = "1";
        foreach (var name in Models)
            variables[name] = target.Model;
        foreach (var name in (string[])["API_TIMEOUT_MS", "CLAUDE_STREAM_IDLE_TIMEOUT_MS"])
            variables[name] = terminal.Variable(name) is { Length: > 0 } own ? own : TimeoutMs;
        // Its note after each tool result counts as a new request, at which a chat template drops the reasoning so far.
        var settings = new Dictionary<string, string> { ["CLAUDE_CODE_TOTAL_TOKENS_REMINDER"] = "off" };
        if (target.Context is { } context)
        {
            settings["CLAUDE_CODE_MAX_CONTEXT_TOKENS"] = $"{context}";
            settings["CLAUDE_CODE_MAX_OUTPUT_TOKENS"] = $"{target.MaxOutput}";
            // It warns about a smaller value, and compacts by the context in any case.
            if (context >= 100_000)
                settings["CLAUDE_CODE_AUTO_COMPACT_WINDOW"] = $"{context}";
        }
        foreach (var (name, value) in settings)
            variables[name] = value;
        // Settings files still override these variables, and only --settings overrides the files. A subcommand must stay first.
        return new(further is ["agents", ..] ? ClaudeSettings.AddTo(further, 1, settings)
            : further is [var first, ..] && HasCommand(first) ? further
            : ClaudeSettings.AddTo(further, 0, settings), variables);
    }
}
