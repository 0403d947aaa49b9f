using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Parsing;

public sealed class WrongArgumentsTests
{
    private readonly CommandLine _cli = new("http://127.0.0.1:1", "nowhere");

    [Theory]
    [InlineData("propose ensemble --kk 3 --reason x", "Unknown option '--kk'. Did you mean --k?")]
    [InlineData("propose ensemble --evidence-wieght 3", "Unknown option '--evidence-wieght'. Did you mean --evidence-weight?")]
    [InlineData("statsu", "Unknown command 'statsu'. Did you mean status?")]
    [InlineData("phase 1 2", "Unexpected argument '2'.")]
    [InlineData("propose ensemble --k three", "--k: 'three' is not a whole number.")]
    [InlineData("eval --part none", "--part: 'none' is not one of HeldOut, Train, All.")]
    [InlineData("eval --window 3", "--window must be 16 or more.")]
    [InlineData("propose ensemble --gate magic", "Argument 'magic' not recognized. Must be one of: 'uniform' 'evidence' 'learned'")]
    [InlineData("propose ensemble --k 3 --deadline 1,5h", "'1,5h' is not a valid duration: write 1.5h.")]
    [InlineData("propose admit-expert a --model /m --adapter /a=0,5", "'/a=0,5' is not a valid adapter (PATH or PATH=0.5): '0,5' is not a number: write 0.5.")]
    public async Task The_line_that_is_wrong_is_shown_and_no_page_of_help(string arguments, string message)
    {
        var ran = await _cli.RunAsync(arguments.Split(' '));
        Assert.Equal((ExitCode.Usage, ""), (ran.Code, ran.Output));
        var lines = ran.Error.Trim().Split('\n');
        Assert.Equal(message, lines[0].Trim());
        Assert.Contains("--help", Assert.Single(lines[1..]));
    }

    /// <summary>Read as a separator of thousands, the comma would make 7 of 0,7.</summary>
    [Theory]
    [InlineData("propose ensemble --evidence-decay")]
    [InlineData("propose ensemble --evidence-weight")]
    [InlineData("propose ensemble --deadline-factor")]
    [InlineData("propose ensemble --minimum-deadline-ms")]
    [InlineData("propose ensemble --negligible-weight")]
    [InlineData("propose ensemble --hysteresis")]
    [InlineData("simulate priors --seconds")]
    [InlineData("simulate windows --seconds")]
    public async Task A_decimal_comma_is_never_lost(string command)
    {
        var ran = await _cli.RunAsync([.. command.Split(' '), "0,7"]);
        Assert.Equal(ExitCode.Usage, ran.Code);
        Assert.Contains("'0,7' is not a number: write 0.7.", ran.Error);
    }

    [Fact]
    public async Task Who_names_no_command_sees_them_all() => Assert.Contains("rate-limit", (await _cli.RunAsync("propose")).Output);
}
