using System.Text;
using Mesh.Evaluation.Questions;
using Mesh.Serving.Grading;
using Mesh.Testing;

namespace Mesh.Tool.Tests.Texts;

/// <summary>The training script is tested on the same files.</summary>
public sealed class JsonLinesTests : IDisposable
{
    private const string Rest = """ "domain": "sums", "accept": ["2"], "answer": "2" """, One = $$"""{"question": "a,]", {{Rest}}}""", Two = $$"""{"question": "b", {{Rest}}}""";

    private readonly TemporaryFolder _folder = new();

    /// <summary>Each holds the questions "a,]" and "b".</summary>
    public static TheoryData<string> Readable =>
    [
        $"\n{One}\n \n\n{Two}  ", $"{One},\r\n{Two},\r\n", $"[{One},{Two}]", $"[\n  {One},\n  {Two},\n]\n", $"# mine\n{One}\n// more\n\uFEFF{Two}",
        $$"""{"question": "a,]", {{Rest}},}{{"\n"}}{{{"\n"}}  "Question": "b",{{"\n"}}  "domain": "sums", "accept": [2,], "answer": 2{{"\n"}}}""",
    ];

    /// <summary>A line, and what its refusal says.</summary>
    public static TheoryData<string, string> Mistakes => new()
    {
        { $$"""{"q": "a", {{Rest}}}""", "\"question\" is missing; it has \"q\", \"domain\", \"accept\", \"answer\". Write {" },
        { $$"""{"question": null, {{Rest}}}""", "\"question\" is null; it must be a string" },
        { $$"""{"question": 7, {{Rest}}}""", "\"question\" is the number 7; it must be a string" },
        { $$"""{"question": ["a"], {{Rest}}}""", "\"question\" is a list; it must be a string" },
        { $$"""{"question": " ", {{Rest}}}""", "\"question\" is empty." },
        { $$"""{"question": "\ud800", {{Rest}}}""", "\"question\" has half of a surrogate pair" },
        { $$"""{"question": "a", "question": "b", {{Rest}}}""", "\"question\" appears twice" },
        { "\"Why?\"", "it is a string; it must be an object." },
        { """{"question": "a" """, "it ends before its closing brace." },
        { """{"question": "a}""", "a string has no closing quote." },
        { "{'question': 'a'}", "invalid JSON at `'question': 'a'}`: keys and strings need straight double quotes." },
        { """{"question": "ö" "x": 1}""", "invalid JSON at `\"x\": 1}`: a comma or a closing bracket is missing" },
        { """{"question": "C:\Users"}""", "invalid JSON at `Users\"}`: write a backslash as \\\\." },
    };

    /// <summary>With the line as the third.</summary>
    public static string Around(string line) => $"{One}\n\n{line}\n{Two}\n";

    public void Dispose() => _folder.Dispose();

    [Theory, MemberData(nameof(Readable))]
    public void A_file_is_read_as_people_write_it(string text)
    {
        var path = Path.Combine(_folder.Path, "q.jsonl");
        File.WriteAllText(path, text, Encoding.Unicode);
        Assert.Equal([("a,]", "2"), ("b", "2")], QuestionFile.ForTable(path).Select(question => (question.Question, question.Accept.Single())));
    }

    [Theory, MemberData(nameof(Mistakes))]
    [InlineData("""{"domain": "d", "question": "a", "accept": []}""", "\"accept\" is an empty list")]
    [InlineData("""{"domain": "d", "question": "a", "accept": ["b", null]}""", "item 2 of \"accept\" is null")]
    public void A_refusal_names_the_file_the_line_and_the_mistake(string line, string cause)
    {
        var path = _folder.Write("q.jsonl", Around(line));
        Assert.StartsWith($"'{path}', line 3 is not a valid question: {cause}", Assert.Throws<InvalidDataException>(() => QuestionFile.ForTable(path)).Message);
    }

    [Fact]
    public void An_array_that_is_cut_off_is_not_taken_for_whole() =>
        Assert.Contains("no closing ]", Assert.Throws<InvalidDataException>(() => QuestionFile.ForTable(_folder.Write("q.jsonl", $"[{One},\n"))).Message);

    [Fact]
    public void One_accepted_answer_needs_no_list_and_its_blanks_and_accents_do_not_count() =>
        Assert.True(QuestionFile.ForTable(_folder.Write("q.jsonl", """{"domain": "d", "question": "a", "accept": "Lome\u0301 "}"""))[0].IsRight("It is Lom\u00e9."));
}
