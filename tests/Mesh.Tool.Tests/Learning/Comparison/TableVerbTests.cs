using System.Text;
using Mesh.Learning.Comparison;
using Mesh.Serving.Grading;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Learning.Comparison;

public sealed class TableVerbTests : IDisposable
{
    private const string Verse = """{"domain": "verses", "question": "Continue the verse: In the beginning God", "accept": ["created"]}""";

    private static readonly string Models = string.Join(';', new[] { "scripture", "code", "arithmetic" }.Select(Samples.Model));
    private static readonly string[] Sums = [.. Enumerable.Range(21, 6).Select(n => $$"""{"domain": "sums", "question": "What is 17 + {{n}}?", "accept": ["{{17 + n}}"]}""")];

    private readonly TemporaryFolder _folder = new();

    private string Table => Path.Combine(_folder.Path, "table.json");

    [Fact, Trait("Suite", "Full")]
    public async Task The_experts_answer_and_the_gates_are_recorded_and_a_second_run_reads_the_cache()
    {
        var questions = Path.Combine(_folder.Path, "questions.jsonl");
        await File.WriteAllTextAsync(questions, string.Join("\r\n", [.. Sums, "", Verse]), Encoding.Unicode);
        var ran = await RunAsync(questions, Models);
        Assert.True(ran.Code == 0, ran.Error);
        var table = AnswerTable.Load(Table);
        Assert.Equal(["scripture", "code", "arithmetic"], table.Experts);
        Assert.Equal((7, "verses", "sums"), (table.Rows.Length, table.NewDomain, table.DomainOf("arithmetic")));
        Assert.All(table.Rows[..6], row => Assert.Equal((0, 1, row.Evidence.Max()), (row.Right[0], row.Right[2], row.Evidence[2])));
        Assert.Equal(table.Rows[6].Evidence.Max(), table.Rows[6].Evidence[0]);
        // Only a gate that knew an expert says something of it.
        Assert.Contains(table.Rows, row => row.Without[0].Prior[2] != 0);
        Assert.All(table.Rows, row => Assert.Equal((0, 0), (row.Without[0].Prior[0], row.Without[2].Prior[2])));

        var (first, kept) = (await File.ReadAllTextAsync(Table), Directory.GetFiles(_folder.Path, "*.replies").ToDictionary(file => file, File.GetLastWriteTimeUtc));
        Assert.Equal(0, (await RunAsync(questions, Models)).Code);
        Assert.Equal((first, 3), (await File.ReadAllTextAsync(Table), kept.Count(file => File.GetLastWriteTimeUtc(file.Key) == file.Value)));
    }

    [Theory]
    [InlineData("no JSON", "line 7")]
    [InlineData("null", "line 7")]
    [InlineData("""{"domain": "verses", "question": "Why?"}""", "line 7")]
    [InlineData("""{"domain": "verses", "question": "Why?", "accept": [null]}""", "line 7")]
    [InlineData("", "no question of the domain 'verses'")]
    public async Task Wrong_questions_are_refused(string line, string message) =>
        AssertRefused(await RunAsync(_folder.Write("q.jsonl", string.Join('\n', [.. Sums, line])), Models), message);

    [Fact]
    public async Task Missing_files_and_too_few_experts_or_questions_are_refused()
    {
        var questions = _folder.Write("q.jsonl", string.Join('\n', [.. Sums, Verse]));
        AssertRefused(await RunAsync(Path.Combine(_folder.Path, "absent", "q.jsonl"), Models), "absent");
        AssertRefused(await RunAsync(_folder.Write("few.jsonl", Verse), Models), "5 or more");
        AssertRefused(await RunAsync(questions, Samples.Model("code")), "2 to 16 experts");
        AssertRefused(await RunAsync(questions, $"{Models};{_folder.Write("broken.gguf", "no model")}"), "broken.gguf");
    }

    [Theory]
    [InlineData("It is 1,042.", true)]
    [InlineData("GIT ADD", true)]
    [InlineData("11042", false)]
    [InlineData("-1042", false)]
    [InlineData("git adds", false)]
    public void A_reply_is_right_if_it_holds_an_answer_as_a_whole_word(string reply, bool isRight) =>
        Assert.Equal(isRight, new LabelledQuestion("any", "Which?", ["1042", "git add"]).IsRight(reply));

    public void Dispose() => _folder.Dispose();

    private void AssertRefused(Ran ran, string message)
    {
        Assert.Equal((2, false), (ran.Code, File.Exists(Table)));
        Assert.Contains(message, ran.Error);
    }

    private Task<Ran> RunAsync(string questions, string models) => new CommandLine("", _folder.Path).RunAsync(
        "learn", "table", "--models", models, "--questions", questions, "--new-domain", "verses", "--out", Table, "--tokens", "16", "--cache", _folder.Path);
}
