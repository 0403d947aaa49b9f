using Mesh.Tool.Launching;

namespace Mesh.Tool.Tests.Launching;

public sealed class OpenCodeServerTests
{
    private readonly Dictionary<string, string> _outputs = new() { ["--version"] = "opencode v2.2.5", ["models"] = "mesh-launch/m" };

    [Theory]
    [InlineData("", "--standalone")]
    [InlineData("-c .", "--standalone -c .")]
    [InlineData("--prompt run", "--standalone --prompt run")]
    [InlineData("run -- --standalone", "run --standalone -- --standalone")]
    [InlineData("--log-level debug run hi", "--log-level debug run --standalone hi")]
    [InlineData("mini -c", "mini --standalone -c")]
    [InlineData("run hi --standalone", "run hi --standalone")]
    [InlineData("serve", "serve")]
    public async Task Version_2_gets_a_private_server(string given, string expected)
    {
        var start = await IsolateAsync(given);
        Assert.Equal(expected, string.Join(' ', start.Arguments));
        Assert.Empty(start.Warnings);
        Assert.Single(start.Variables);
    }

    [Theory]
    [InlineData("1.19.5", "", false)]
    [InlineData("10.0.0", "", true)]
    [InlineData("opencode v0.0.0-beta-17", "  --standalone  Run with a private server", true)]
    [InlineData("", "  --pure", false)]
    public async Task The_version_decides_or_else_the_help(string version, string help, bool isPrivate)
    {
        (_outputs["--version"], _outputs["--help"]) = (version, help);
        Assert.Equal(isPrivate, (await IsolateAsync("run hi")).Arguments.Contains("--standalone"));
    }

    [Fact]
    public async Task A_command_that_may_start_the_shared_server_gets_neither_settings_nor_key()
    {
        var start = await IsolateAsync("service start");
        Assert.Equal(["service", "start"], start.Arguments);
        Assert.Empty(start.Variables);
    }

    [Fact]
    public async Task A_server_that_the_user_names_gets_a_warning()
    {
        var start = await IsolateAsync("run --server=http://desktop hi");
        Assert.DoesNotContain("--standalone", start.Arguments);
        Assert.Single(start.Warnings);
    }

    [Fact]
    public async Task It_does_not_start_if_its_files_allow_only_other_providers()
    {
        _outputs["models"] = "far/big\nmesh-launch/m";
        Assert.Contains("also allow far.", Assert.Single((await IsolateAsync("run hi")).Warnings));
        _outputs["models"] = "far/big\nfar/small";
        Assert.Contains("send your code to far.", (await Assert.ThrowsAsync<ToolException>(() => IsolateAsync(""))).Message);
    }

    private Task<ToolStart> IsolateAsync(string words) => new OpenCodeServer((asked, _) => Task.FromResult(_outputs[asked[0]]))
        .IsolateAsync(new(words.Split(' ', StringSplitOptions.RemoveEmptyEntries), new() { [OpenCode.Variable] = "{}" }));
}
