namespace Mesh.Tool.Tests.Help;

public sealed class CliPageTests
{
    [Fact]
    public void The_page_of_the_command_line_is_what_the_code_says()
    {
        var page = CliPage.Write();
        if (Environment.GetEnvironmentVariable("MESH_WRITE_DOCS") is { Length: > 0 })
            File.WriteAllText(CliPage.Path, page);
        Assert.True(File.Exists(CliPage.Path) && File.ReadAllText(CliPage.Path).ReplaceLineEndings("\n") == page,
            "docs/cli.md is out of date. To write it: MESH_WRITE_DOCS=1 dotnet test tests/Mesh.Tool.Tests --filter CliPage");
    }

    [Fact]
    public void An_option_that_several_commands_have_is_described_at_each() =>
        Assert.Contains("  - `--detach` Do not wait.\n  - `--timeout=TIME` Maximum time to wait. Default: no limit.\n", CliPage.Write());
}
