using System.CommandLine;
using System.Text.RegularExpressions;
using Mesh.Tool.Startup;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Help;

public sealed partial class HelpTests
{
    private readonly RootCommand _root = MeshCommand.Create(Terminal.System);

    [Fact]
    public void Every_example_parses()
    {
        var examples = CliPage.Commands("mesh", _root)
            .Select(one => one.Command).OfType<Verb>().SelectMany(verb => Separator().Split(verb.Example.ReplaceLineEndings("\n").Replace("\\\n", ""))).ToArray();
        Assert.NotEmpty(examples);
        Assert.All(examples, example =>
        {
            string[] words = [.. Word().Matches(example).Select(word => string.Concat(word.Groups["part"].Captures.Select(part => part.Value))).TakeWhile(word => word != ">")];
            Assert.Equal("mesh", words[0]);
            Assert.Empty(_root.Parse(words[1..]).Errors.Select(error => error.Message));
        });
    }

    [Fact]
    public void Every_command_argument_and_option_has_one_line_of_help() => Assert.All(CliPage.Commands("mesh", _root), one =>
        Assert.All<Symbol>([one.Command, .. one.Command.Arguments, .. one.Command.Options], symbol =>
            Assert.True(symbol.Description is { Length: > 0 } text && !text.Contains('\n'), $"{one.Name}: {symbol.Name}")));

    [Fact]
    public void The_everyday_commands_come_first() =>
        Assert.Equal(["run", "pull", "list", "ps", "stop", "rm", "serve", "down"], _root.Subcommands.Take(8).Select(command => command.Name));

    [Fact]
    public async Task The_name_alone_shows_the_everyday_commands()
    {
        var ran = await new CommandLine("", "").RunAsync();
        Assert.Equal((ExitCode.Ok, ""), (ran.Code, ran.Error));
        Assert.Matches("(?s)  run .*  pull .*mesh --help", ran.Output);
        Assert.DoesNotContain("ledger", ran.Output);
    }

    [Fact]
    public async Task Help_shows_every_command_in_one_group()
    {
        var ran = await new CommandLine("", "").RunAsync("--help");
        Assert.Equal(ExitCode.Ok, ran.Code);
        Assert.Equal(
            _root.Subcommands.Select(command => command.Name).Order(),
            Regex.Matches(ran.Output, "(?m)(?<=^  )[a-z][a-z-]*").Select(name => name.Value).Order());
    }

    [Theory]
    [InlineData("learn compare --thumbs down")]
    [InlineData("learn poison --thumbs 100")]
    [InlineData("simulate swarm --agents 10")]
    public void A_renamed_option_keeps_its_old_name(string line) => Assert.Empty(_root.Parse(line).Errors);

    /// <summary>Between two commands of a shell.</summary>
    [GeneratedRegex(@"\n| && |; (?=mesh )")]
    private static partial Regex Separator();

    /// <summary>A word of a shell, with single quotes and backslashes.</summary>
    [GeneratedRegex(@"(?:'(?<part>[^']*)'|\\(?<part>.)|(?<part>[^\s'\\]+))+")]
    private static partial Regex Word();
}
