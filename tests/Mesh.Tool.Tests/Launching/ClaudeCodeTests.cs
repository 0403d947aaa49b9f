using System.Text.Json.Nodes;
using Mesh.Testing;
using Mesh.Tool.Launching;

namespace Mesh.Tool.Tests.Launching;

public sealed class ClaudeCodeTests
{
    private readonly Dictionary<string, string> _variables = [];

    [Theory]
    [InlineData("", 65_536, true)]
    [InlineData("", null, true)]
    [InlineData("agents", null, true)]
    [InlineData("--permission-mode plan auto", null, true)]
    [InlineData("-p -- --permission-mode auto", null, true)]
    [InlineData("--settings {}", null, true)]
    [InlineData("--permission-mode auto", null, false)]
    [InlineData("-c --permission-mode=auto", 65_536, false)]
    [InlineData("--enable-auto-mode", null, false)]
    [InlineData("""--settings={"permissions":{"defaultMode":"auto"}}""", null, false)]
    public void Auto_mode_is_off_unless_the_arguments_ask_for_it(string words, int? context, bool isOff)
    {
        var settings = JsonNode.Parse(SettingsOf(Start(context, words.Split(' ', StringSplitOptions.RemoveEmptyEntries))))!;
        Assert.Equal(isOff ? "disable" : "", $"{settings["permissions"]?["disableAutoMode"]}");
    }

    [Fact]
    public void The_settings_of_the_user_are_merged_because_only_the_last_option_counts()
    {
        var start = Start(65_536, "-p", "--settings", """{"theme": "dark", "env": {"CLAUDE_CODE_MAX_OUTPUT_TOKENS": "9"}}""", "hi");
        var (settings, variables) = (JsonNode.Parse(SettingsOf(start))!, JsonNode.Parse(SettingsOf(start))!["env"]!);
        Assert.Equal("dark 9 65536", $"{settings["theme"]} {variables["CLAUDE_CODE_MAX_OUTPUT_TOKENS"]} {variables["CLAUDE_CODE_MAX_CONTEXT_TOKENS"]}");
        Assert.Equal(["-p", "hi"], start.Arguments[2..]);
    }

    [Fact]
    public void A_settings_file_becomes_a_private_copy_whose_rules_mean_the_same_paths()
    {
        using var folder = new TemporaryFolder();
        var file = folder.Write("own.json", """{"env": {"TOKEN": "hidden"}, "permissions": {"deny": ["Read(/keys/**)", "Read(//etc)", "Bash(/bin/rm)"]}}""");
        var copy = SettingsOf(Start(null, "--settings", file));
        var (settings, mode) = (JsonNode.Parse(File.ReadAllText(copy))!, OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(copy));
        File.Delete(copy);
        Assert.Equal("hidden disable", $"{settings["env"]!["TOKEN"]} {settings["permissions"]!["disableAutoMode"]}");
        Assert.Matches($@"^Read\(//.*/{Path.GetFileName(folder.Path)}/keys/\*\*\) Read\(//etc\) Bash\(/bin/rm\)$",
            string.Join(' ', settings["permissions"]!["deny"]!.AsArray()));
        Assert.False(mode.HasFlag(UnixFileMode.OtherRead));
    }

    [Theory]
    [InlineData("mcp list")]
    [InlineData("--settings no-such-file.json")]
    public void A_subcommand_and_wrong_settings_are_passed_on_unchanged(string words) =>
        Assert.Equal(words.Split(' '), Start(null, words.Split(' ')).Arguments);

    [Fact]
    public void It_waits_an_hour_unless_the_user_says_otherwise_and_adds_no_token_note()
    {
        var variables = Start(null).Variables;
        Assert.Equal(("3600000", "3600000", "off"),
            (variables["API_TIMEOUT_MS"], variables["CLAUDE_STREAM_IDLE_TIMEOUT_MS"], variables["CLAUDE_CODE_TOTAL_TOKENS_REMINDER"]));
        _variables["API_TIMEOUT_MS"] = "7200000";
        Assert.Equal("7200000", Start(null).Variables["API_TIMEOUT_MS"]);
    }

    private static string SettingsOf(ToolStart start) =>
        start.Arguments[Assert.Single(start.Arguments.Index(), word => word.Item.StartsWith("--settings", StringComparison.Ordinal)).Index + 1];

    private ToolStart Start(int? context, params string[] further) => new ClaudeCode().StartFor(new(new("http://127.0.0.1:1"), "key", "m", context),
        further, Terminal.System with { Variable = _variables.GetValueOrDefault, VariableNames = () => _variables.Keys });
}
