using System.Xml.Linq;
using Mesh.Simulation.Reports;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Simulate;

public sealed class SwarmVerbTests
{
    [Theory]
    [InlineData("--learners", "50"), InlineData("--questions", "0"), InlineData("--questions", "101"), InlineData("--life", "0"), InlineData("--svg", "no-such-folder/growth.svg")]
    public async Task What_is_out_of_range_is_refused_before_the_run(string option, string value)
    {
        var ran = await RunAsync(option, value);
        Assert.Equal((2, ""), (ran.Code, ran.Output));
        Assert.Contains(value, ran.Error);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task It_prints_the_tables_and_draws_six_charts()
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "growth.svg");
        var ran = await RunAsync("--learners", "10", "--questions", "1", "--life", "5", "--svg", file);
        Assert.Equal(0, ran.Code);
        Assert.Contains("question: calls", ran.Output);
        Assert.Contains("1.25e18", ran.Output);
        Assert.Equal(6, XDocument.Load(file).Root!.Elements().Count(element => element.Name.LocalName == "g"));
    }

    [Theory]
    [InlineData(0, "0 B"), InlineData(999_999, "1 MB"), InlineData(4.096e18, "4.1 EB"), InlineData(5.7e21, "5700 EB")]
    public void Sizes_have_three_digits_and_a_decimal_prefix(double bytes, string text) => Assert.Equal(text, SwarmTables.Si(bytes, "B"));

    [Theory]
    [InlineData(0.00125, "1.25 ms"), InlineData(125, "125 s"), InlineData(1.25e6, "14.5 days"), InlineData(1.25e12, "39,600 years")]
    public void Times_have_a_unit_that_fits(double seconds, string text) => Assert.Equal(text, SwarmTables.Time(seconds));

    private static Task<Ran> RunAsync(params string[] arguments) => new CommandLine("http://127.0.0.1:1", "").RunAsync(["simulate", "swarm", .. arguments]);
}
