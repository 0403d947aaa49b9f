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

    [Fact]
    public void A_plain_question_may_look_like_JSON() => Assert.Equal("[1, 2]", ExamplesFile.Read(Write("e.txt", "[1, 2]\nb\nc\nd\ne"))[0]);

    [Theory]
    [InlineData("e.txt", " \n", "is empty")]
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
