using System.Text.Json.Nodes;
using Mesh.Testing;
using Mesh.Tool.Launching;
using Mesh.Tool.Startup;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Launching;

public sealed class CodingToolTests
{
    private static readonly LaunchTarget Target = new(new("http://me:secret@127.0.0.1:1/ai/"), "secret", "a\"\\\n🙂{env:HOME}", 65_536);
    private readonly Dictionary<string, string> _variables = [];

    [Theory]
    [InlineData("claude -p hi", "-- claude  -p hi")]
    [InlineData("--url u codex --data=d big --api-key k exec --url x -h", "--url u --data=d --api-key k -- codex big exec --url x -h")]
    [InlineData("claude --model big --url u -- -p", "--model big --url u -- claude  -- -p")]
    [InlineData("-m=big claude hi", "-m=big -- claude  hi")]
    [InlineData("codex exec --help", "-- codex exec --help")]
    [InlineData("claude -- --url -- x", "-- claude  -- --url -- x")]
    public void Own_options_end_where_the_arguments_of_the_tool_begin(string given, string expected) =>
        Assert.Equal(expected.Split(' '), LaunchWords.Separate(["launch", .. given.Split(' ')], MeshCommand.Create(Terminal.System))[1..]);

    [Theory]
    [InlineData("launch", ExitCode.Usage, "claude, codex, opencode")]
    [InlineData("launch vim", ExitCode.Usage, "Unknown tool 'vim'")]
    [InlineData("launch opencode", ExitCode.Refused, "npm install -g @opencode/cli")]
    [InlineData("launch codex", ExitCode.Refused, "npm install -g @openai/codex")]
    public async Task Without_the_tool_nothing_starts(string line, int code, string message)
    {
        using var data = new TemporaryFolder();
        var ran = await new CommandLine("", data.Path).RunAsync(line.Split(' '));
        Assert.True(ran.Code == code && ran.Error.Contains(message), $"{ran}");
        Assert.Empty(Directory.GetFileSystemEntries(data.Path));
    }

    [Theory]
    [InlineData("claude")]
    [InlineData("codex")]
    [InlineData("opencode")]
    public void A_tool_gets_the_address_and_context_and_no_secret_in_its_arguments(string tool)
    {
        _variables["NO_PROXY"] = "intranet";
        var start = Start(tool);
        var all = string.Join(' ', start.Variables.Values.Concat(start.Arguments));
        Assert.All(["http://127.0.0.1:1/ai", "65536", "secret", "intranet,127.0.0.1"], part => Assert.Contains(part, all));
        Assert.DoesNotContain("secret", string.Concat(start.Arguments));
    }

    [Fact]
    public void Codex_gets_TOML_beside_the_settings_of_the_user()
    {
        var arguments = Start("codex", "exec", "-c", "a=1", "hi").Arguments;
        Assert.Equal(["exec", "-c", """ model="a\"\\\u000A🙂{env:HOME}" """.Trim()], arguments[..3]);
        Assert.Equal(["-c", "a=1", "hi"], arguments[^3..]);
    }

    [Fact]
    public void Opencode_keeps_the_settings_of_the_user_and_expands_nothing_in_a_name()
    {
        _variables["OPENCODE_CONFIG_CONTENT"] = """{"model": "far/big", "agent": {"build": {"permission": "ask"}}}""";
        var json = Start("opencode").Variables["OPENCODE_CONFIG_CONTENT"]!;
        Assert.DoesNotContain("{env:", json);
        var agent = JsonNode.Parse(json)!["agent"]!["build"]!;
        Assert.Equal(($"mesh-launch/{Target.Model}", "ask"), ($"{agent["model"]}", $"{agent["permission"]}"));
    }

    [Theory]
    [InlineData(32_768, true, 0)]
    [InlineData(32_767, true, 1)]
    [InlineData(null, false, 2)]
    public void A_model_gets_a_warning_for_each_thing_that_it_lacks(int? context, bool hasTools, int count) =>
        Assert.Equal(count, (Target with { Context = context, HasTools = hasTools }).WarningsFor(new Codex()).Count());

    [Fact]
    public void An_unused_GPU_is_named() =>
        Assert.Equal(["It runs on the CPU."], (Target with { UnusedGpu = "It runs on the CPU." }).WarningsFor(new Codex()));

    [Theory]
    [InlineData("claude", "-p hi --model=big", "big", "-p hi")]
    [InlineData("claude", "-c --model sonnet[1m]", null, "-c")]
    [InlineData("claude", "-p -- --model big", null, "-p -- --model big")]
    [InlineData("claude", "mcp add tool python -m server", null, "mcp add tool python -m server")]
    [InlineData("codex", "exec -m small --model big hi", "big", "exec hi")]
    [InlineData("opencode", "run -m mesh-launch/ada/big hi", "ada/big", "run hi")]
    public void The_option_of_a_tool_names_a_model_of_the_mesh(string name, string given, string? model, string others)
    {
        var tool = CodingTool.Named(name);
        var taken = tool.TakeModel(given.Split(' '));
        Assert.Equal((model, others), (taken.Value is null ? null : tool.ModelOf(taken.Value), string.Join(' ', taken.Others)));
    }

    private ToolStart Start(string tool, params string[] further) => CodingTool.Named(tool)
        .StartFor(Target, further, Terminal.System with { Variable = _variables.GetValueOrDefault, VariableNames = () => _variables.Keys });
}
