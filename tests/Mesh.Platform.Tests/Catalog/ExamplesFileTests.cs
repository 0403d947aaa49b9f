using System.Text;
using Mesh.Platform.Catalog;

namespace Mesh.Platform.Tests.Catalog;

public sealed class ExamplesFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-examples-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("a?\r\n\r\n  b?\r\nc?\r\nd?\r\né?\r\n")]
    [InlineData("[\n\"a?\", \"b?\",\n{\"question\": \"c?\"}, \"d?\", \"é?\",\n]")]
    [InlineData("{\"question\": \"a?\", \"answer\": 1}\n\"b?\"\n\"c?\"\n\"d?\"\n\"é?\"\n")]
    public void Lines_and_JSON_are_read_in_any_encoding(string text) =>
        Assert.All([Encoding.UTF8, Encoding.Unicode], encoding => Assert.Equal(["a?", "b?", "c?", "d?", "é?"], ExamplesFile.Read(Write("e.txt", text, encoding))));

    [Theory]
    [InlineData("e.txt", "# Of my field\n#more\na?\n\n// later\nb, c?\n#include x?\nd \"e\"?\nf?")]
    [InlineData("e.md", "# Examples\nHere are five:\n```text\na?\nb, c?\n#include x?\nd \"e\"?\nf?\n```\nGood luck!")]
    [InlineData("e.md", "Here are five:\n\n- a?\n- b, c?\n* #include x?\n---\n4. d \"e\"?\n5) f?\nGood luck!")]
    [InlineData("e.md", "| no | Question |\n|---|:--|\n| 1 | a? |\n| 2 | b, c? |\n| 3 | #include x? |\n| 4 | d \"e\"? |\n| 5 | f? |")]
    [InlineData("e.txt", "```json\n[\"a?\", \"b, c?\",\n\"#include x?\", \"d \\\"e\\\"?\", \"f?\"]\n```")]
    [InlineData("e.csv", "question\r\na?\r\nb, c?\r\n#include x?\r\n\"d \"\"e\"\"?\"\r\nf?\r\n")]
    [InlineData("e.csv", "\"Questions\"\n\"a?\"\n\"b, c?\"\n\"#include x?\"\n\"d \"\"e\"\"?\"\n\"f?\"")]
    [InlineData("e.csv", "id,question,answer\n1,a?,x\n2,\"b,\nc?\",x\n3,#include x?,\n4,\"d \"\"e\"\"?\",x\n5,f?,x\n,,")]
    [InlineData("e.csv", "sep=;\nPrompt;Answer\na?;1,5\nb, c?;x\n\"#include x?\";x\n\"d \"\"e\"\"?\";x\nf?;x")]
    public void Headings_comments_fences_and_other_columns_are_no_questions(string name, string text) =>
        Assert.Equal(["a?", "b, c?", "#include x?", "d \"e\"?", "f?"], ExamplesFile.Read(Write(name, text)));

    [Fact]
    public void A_plain_question_may_look_like_JSON() => Assert.Equal("[1, 2]", ExamplesFile.Read(Write("e.txt", "[1, 2]\nb\nc\nd\ne"))[0]);

    [Theory]
    [InlineData("e.txt", " \n", "is empty")]
    [InlineData("e.txt", "# nothing yet", "is empty")]
    [InlineData("e.csv", "Frage;Antwort\na?;b", "none is named 'question'")]
    [InlineData("e.csv", "question,answer\na, b?,c", "has 3 fields in row 2")]
    [InlineData("e.csv", "question,answer\n\"a\"b,c", "quotation mark")]
    [InlineData("e.txt", "a\nb", "has 2 questions; it must have 5 to 20.")]
    [InlineData("e.txt", "{\"prompt\": \"a\"}", "neither a string nor an object with a 'question' (number 1)")]
    [InlineData("e.json", "[\n\"a\",\n\"b\"\n\"c\",\n\"d\"\n]", "is not a valid JSON array")]
    [InlineData("e.jsonl", "\"a\"\nb", "not valid JSON (number 2)")]
    public void A_wrong_file_is_refused_with_its_name_and_the_cause(string name, string text, string cause)
    {
        var message = Assert.Throws<CatalogException>(() => ExamplesFile.Read(Write(name, text))).Message;
        Assert.Contains(name, message);
        Assert.Contains(cause, message);
    }

    private string Write(string name, string text, Encoding? encoding = null)
    {
        File.WriteAllText(Path.Combine(_folder, name), text, encoding ?? Encoding.UTF8);
        return Path.Combine(_folder, name);
    }
}
