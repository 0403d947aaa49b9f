using Mesh.Testing.Released;

namespace Router.Api.Tests.Released;

public sealed class LineComparisonTests
{
    private const string Help = """
        Usage:
          mesh vote <id> [<notes>...] [command] [options]

        Options:
          --as, --key <name>  Who signs.
          --mix <product|sum>  How to mix.
          --json  Prints JSON.

        Commands:
          undo <id>  Takes it back.
        """;

    [Theory]
    [InlineData("undo <id>", "redo <id>", "mesh vote undo: removed")]
    [InlineData("--json", "--yaml", "mesh vote --json: removed")]
    [InlineData("--as, ", "", "mesh vote --as: removed")]
    [InlineData(" [<notes>...]", "", "mesh vote $2: removed")]
    [InlineData("[<notes>...]", "<notes>...", "mesh vote $2: became required")]
    [InlineData("...", "", "mesh vote $2: no longer takes several values")]
    [InlineData("sum>", "sum> (REQUIRED)", "mesh vote --mix: became required")]
    [InlineData("Options:", "Options:\n  --why <text> (REQUIRED)", "mesh vote --why: became required")]
    [InlineData("product", "max", "mesh vote --mix: narrowed from <product|sum> to <max|sum>")]
    [InlineData("--json", "--json <file>", "mesh vote --json: narrowed from flag to <value>")]
    public void A_break_of_a_command_is_named(string released, string today, string message) => Assert.Equal([message], Breaks(released, today));

    [Theory]
    [InlineData("Who signs.", "The member who signs.")]
    [InlineData("<name>", "<name|file>")]
    [InlineData("product", "max|product")]
    [InlineData("Options:", "Options:\n  --why <text>")]
    [InlineData("vote <id>", "vote [<id>]")]
    public void Help_may_be_reworded_and_extended(string released, string today) => Assert.Empty(Breaks(released, today));

    [Theory]
    [InlineData("Mesh__Port", "Mesh__HttpPort", "Mesh__Port: removed")]
    [InlineData("mesh.tokens = Counter", "mesh.tokens = Gauge", "mesh.tokens: changed from 'Counter' to 'Gauge'")]
    [InlineData("mesh Usage = 2 # Wrong arguments.", "mesh Usage = 64", "mesh Usage: changed from '2' to '64'")]
    public void A_removed_name_or_a_changed_value_is_named(string released, string today, string message) => Assert.Equal([message], Baseline.Breaks(released, today));

    [Fact]
    public void Names_may_be_added_and_comments_reworded() => Assert.Empty(Baseline.Breaks("mesh Ok = 0 # Done.", "mesh Ok = 0 # Success.\nmesh Busy = 6"));

    private static IEnumerable<string> Breaks(string released, string today)
    {
        Assert.Contains(released, Help);
        return CommandSurface.Breaks(Lines(Help), Lines(Help.Replace(released, today)));

        static string Lines(string help) => string.Join('\n', [.. CommandSurface.Read("mesh vote", help), .. CommandSurface.Commands(help).Select(name => $"mesh vote {name}")]);
    }
}
