using System.CommandLine.Help;
using System.Text.RegularExpressions;
using Mesh.Tool.Startup;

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
            "docs/reference/cli.md is out of date. To write it: MESH_WRITE_DOCS=1 dotnet test tests/Mesh.Tool.Tests --filter CliPage");
    }

    [Fact]
    public void Every_option_stands_at_its_command_or_in_a_group_that_the_command_names()
    {
        var entries = CliPage.Write().Split("\n- ");
        Assert.All(CliPage.Commands("", MeshCommand.Create(Terminal.System)), one =>
        {
            var entry = WithGroups(entries.FirstOrDefault(entry => Regex.IsMatch(entry, $@"^\*\*`{one.Name.Trim()}([`|]| [^a-z])")) ?? "");
            var options = one.Command.Options.Where(option => option is not HelpOption && !option.Hidden);
            Assert.All(options.SelectMany(option => option.Aliases.Append(option.Name)), name => Assert.Matches($@"[`|\[]{name}[`|=\]]", entry));
        });

        string WithGroups(string entry) => entry + string.Concat(Regex.Matches(entry, @"(?<= )`\[\w+]`")
            .Select(tag => WithGroups(entries.Single(group => group.StartsWith(tag.Value, StringComparison.Ordinal)))));
    }

    [Fact]
    public void Every_option_that_the_hosts_read_is_listed()
    {
        var serve = CliPage.Write().Split("\n- ").Single(entry => entry.StartsWith("**`serve`", StringComparison.Ordinal));
        var read = Regex.Matches(CliPage.Source("libs/Mesh.Hosting/Starting/StartArguments.cs"), "(?<=\")--?[a-z][a-z-]*(?=\")");
        Assert.Contains(read, option => option.Value == "--lan");
        Assert.All(read, option => Assert.Matches($@"[ `]{option.Value}\b", serve));
    }
}
