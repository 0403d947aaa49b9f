using Mesh.Evaluation.Perplexity;
using Mesh.Evaluation.Questions;
using Mesh.Platform.Entries;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Texts;

public sealed class NamesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(" sums\u00a0\u200b", "sums")]
    [InlineData("long \u00a0sums", "long sums")]
    [InlineData("e\u0302\u0323", "\u1ec7")]
    [InlineData("\u212b", "\u00c5")]
    [InlineData("\u1112\u1161\u11ab", "\ud55c")]
    [InlineData("\u304b\u3099", "\u304c")]
    [InlineData("\u0958", "\u0915\u093c")]
    [InlineData("a\u0305\u0301", "a\u0305\u0301")]
    public void A_name_is_trimmed_and_composed(string written, string name) => Assert.Equal(name, Names.Of(written));

    [Fact]
    public void Domains_that_look_the_same_are_one_in_every_kind_of_file()
    {
        var path = Write("caf\u00e9", "cafe\u0301", "caf\u00e9 ");
        string[] domains =
            [.. EvalTexts.Read(path).Select(t => t.Domain), .. QuestionFile.ForTable(path).Select(q => q.Domain), .. QuestionFile.ForGate(path).Select(q => q.Domain)];
        Assert.Equal(["caf\u00e9"], domains.Distinct());
    }

    [Theory]
    [InlineData("eval answers --questions FILE")]
    [InlineData("eval --texts FILE --models MODELS")]
    [InlineData("train gate --questions FILE --models MODELS --reader unix --out OUT")]
    public async Task Domains_that_differ_only_by_case_get_a_warning(string command)
    {
        var values = new Dictionary<string, string>
        {
            ["FILE"] = Write("Unix", "unix"),
            ["MODELS"] = $"{Samples.Model("unix")};{Samples.Model("arithmetic")}",
            ["OUT"] = Path.Combine(_folder.Path, "gate.json"),
        };
        var ran = await new CommandLine("no address", _folder.Path).RunAsync([.. command.Split(' ').Select(word => values.GetValueOrDefault(word, word))]);
        Assert.Matches("Warning: '[Uu]nix' and '[Uu]nix' differ only by case", ran.Error);
    }

    private string Write(params string[] domains) =>
        _folder.Write("a.jsonl", string.Join('\n', domains.Select(domain => $$"""{"domain": "{{domain}}", "text": "a", "question": "a", "accept": ["b"]}""")));
}
