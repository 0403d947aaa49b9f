using System.Text.Json;

namespace Mesh.Tool.Launching;

/// <summary>Anthropic's Claude Code, which takes its provider from variables.</summary>
internal sealed class ClaudeCode() : CodingTool("claude", "@anthropic-ai/claude-code",
    "agents attach auth auto-mode doctor import install kill logs mcp plugin plugins purge respawn rm stop update upgrade")
{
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
        if (target.Context is not { } context)
            return new(further, variables);
        var limits = new Dictionary<string, string>
        {
            ["CLAUDE_CODE_MAX_CONTEXT_TOKENS"] = $"{context}",
            ["CLAUDE_CODE_MAX_OUTPUT_TOKENS"] = $"{target.MaxOutput}",
        };
        // It warns about a smaller value, and compacts by the context in any case.
        if (context >= 100_000)
            limits["CLAUDE_CODE_AUTO_COMPACT_WINDOW"] = $"{context}";
        foreach (var (name, value) in limits)
            variables[name] = value;
        // Settings files still override these variables, and only --settings overrides the files. A subcommand must stay first.
        return new(further is [var first, ..] && HasCommand(first) ? further
            : ["--settings", JsonSerializer.Serialize(new { env = limits }), .. further], variables);
    }
}
