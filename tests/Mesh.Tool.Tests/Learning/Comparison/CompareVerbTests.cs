using Mesh.Learning.Comparison;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Learning.Comparison;

public sealed class CompareVerbTests : IDisposable
{
    private static readonly GateScores ForPoet = new([0, 0], [0.2f, 0]);

    private readonly TemporaryFolder _folder = new();

    [Fact]
    [Trait("Suite", "Full")]
    public async Task Every_method_gets_a_row_and_the_regression_wins_where_the_gate_is_wrong()
    {
        var ran = await RunAsync(Table(), "--noise", "0", "--answers", "12", "--seeds", "5");
        Assert.True(ran.Code == 0, ran.Error);
        var rows = Rows(ran).Select(line => line.Split('|', StringSplitOptions.TrimEntries)[1..]).Skip(2).ToDictionary(cells => cells[0]);
        Assert.Equal(["trained gate", "regression", "nearest memories", "swarm", "swarm with memories", "evidence alone", "regression on evidence"], rows.Keys);
        Assert.Contains("adder leads in sums", ran.Output);
        Assert.Equal(("0.0 ± 0.0", "+100.0 ± 0.0", "100.0 ± 0.0"), (rows["trained gate"][6], rows["regression"][4], rows["regression"][6]));
        Assert.Matches(@"A decision of the regression among 2 experts takes \d+\.\d us", ran.Output);
    }

    [Fact]
    public async Task The_same_arguments_give_the_same_tables()
    {
        string[] arguments = ["--quick", "--tied", "--answers", "8", "--seeds", "5"];
        var rows = Rows(await RunAsync(Table(), arguments));
        Assert.Equal(3 * (2 + 4), rows.Length);
        Assert.Equal(rows, Rows(await RunAsync(Table(), arguments)));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_reader_adds_a_row_and_a_second_run_reads_the_cache()
    {
        string[] arguments = ["--quick", "--noise", "0", "--answers", "12", "--seeds", "5", "--reader", Samples.Model("arithmetic"), "--cache", _folder.Path];
        var ran = await RunAsync(Table(), arguments);
        Assert.True(ran.Code == 0, ran.Error);
        Assert.Contains(Rows(ran), row => row.Contains("regression with reader"));
        var kept = Assert.Single(Directory.GetFiles(_folder.Path, "*.states"));
        var written = File.GetLastWriteTimeUtc(kept);
        Assert.Equal(Rows(ran), Rows(await RunAsync(Table(), arguments)));
        Assert.Equal(written, File.GetLastWriteTimeUtc(kept));
    }

    [Theory]
    [InlineData("--reader", "absent.gguf", "absent.gguf")]
    [InlineData("--noise", "101", "0 to 100")]
    [InlineData("--seeds", "1", "5 to 1000")]
    [InlineData("--answers", "-1", "0 or more")]
    [InlineData("--answers", "2000000000", "too few")]
    [InlineData("--ratings", "7", "--ratings")]
    [InlineData("--new-expert", "nobody", "It has poet, adder")]
    public async Task Wrong_arguments_are_refused(string option, string value, string message) => AssertRefused(await RunAsync(Table(), option, value), message);

    [Theory]
    [InlineData("null", "empty")]
    [InlineData("{\"experts\": [", "not a valid answer table")]
    [InlineData("""{"experts": ["a", "a"], "newDomain": "d", "rows": []}""", "different experts")]
    [InlineData("""{"experts": ["a", "b"], "newDomain": "d", "rows": []}""", "no rows")]
    [InlineData("""{"experts": ["a", "b"], "newDomain": "d", "rows": [null]}""", "'rows[0]' is null")]
    [InlineData("""{"experts": ["a", "b"], "newDomain": "d", "rows": [{"domain": "d", "question": "q", "right": [1], "evidence": [0, 0], "without": []}]}""", "Row 1")]
    public async Task A_wrong_table_is_refused(string json, string message) => AssertRefused(await RunAsync(_folder.Write("wrong.json", json)), message);

    [Fact]
    public async Task A_missing_table_is_refused() => AssertRefused(await RunAsync(Path.Combine(_folder.Path, "absent.json")), "absent.json");

    public void Dispose() => _folder.Dispose();

    private static string[] Rows(Ran ran) => [.. ran.Output.Split('\n').Where(line => line.StartsWith('|'))];

    private static void AssertRefused(Ran ran, string message)
    {
        Assert.Equal((2, ""), (ran.Code, ran.Output));
        Assert.Contains(message, ran.Error);
    }

    /// <summary>The gates lean to the poet everywhere, and only the adder can add.</summary>
    private string Table()
    {
        var path = Path.Combine(_folder.Path, "table.json");
        new AnswerTable(["poet", "adder"], "verses", [.. Enumerable.Range(0, 40).Select(i => i < 30
            ? new AnswerRow("sums", $"What is 17 + {i}?", [0, 1], ForPoet.Score, [ForPoet, ForPoet])
            : new AnswerRow("verses", $"Continue verse {i}", [1, 0], ForPoet.Score, [ForPoet, ForPoet]))]).Save(path);
        return path;
    }

    private Task<Ran> RunAsync(string table, params string[] more) => new CommandLine("", _folder.Path).RunAsync(["learn", "compare", "--table", table, .. more]);
}
