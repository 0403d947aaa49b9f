using System.Text;
using Mesh.Tool;
using Mesh.Tool.Corrections;
using Mesh.Tool.Memories;

namespace Router.Api.Tests.Commands;

public sealed class MemoryCsvTests
{
    private const string Cell = "\"Zoë; \"\"5 €\"\",\r\n\r\nat most\"";

    [Theory]
    [InlineData($"\ufeffquestion,correction\r\nWho?,{Cell}\r\n", 65001)]
    [InlineData($"\ufeffId\tQuestion\tAnswer\r\n\tWho?\t{Cell}\r\n", 1200)]
    [InlineData($"sep=;\r\nCORRECTION; Question ;\r\n;;\r\n\r\n{Cell};Who?;\r\n", 1252)]
    [InlineData($"Our list, May;;\r\r#;question;answer\r1;Who?; {Cell}", 65001)]
    public void A_table_is_read_as_a_spreadsheet_saves_it(string text, int codePage) =>
        Assert.Equal([new("Who?", "Zoë; \"5 €\",\n\nat most")], Read(text, codePage));

    [Theory]
    [InlineData("Who?,Ann", "no CSV header")]
    [InlineData("question,answer\n", "no corrections")]
    [InlineData("question,answer,Answer\na,b,c", "line 1 has two columns")]
    [InlineData("question,answer\na,\"b\nc\"\nWho?,Ann, mostly", "line 4 is not a valid correction: it has 3 cells")]
    [InlineData("question,answer\na,\"b\nc,d", "line 2 is not a valid correction: a cell has no closing quote")]
    [InlineData("question,answer\na,\"b\nc,\"d\"", "line 2 is not a valid correction: a closing quote is missing")]
    [InlineData("question,answer,label\na,b,Quarantined", "quarantined text")]
    [InlineData("question,answer\nКогда?,Завтра", "not in UTF-8: line 2", 1251)]
    [InlineData("question,answer\nWofür?,Dafür", "not in UTF-8: line 2", 10000)]
    [InlineData("PK\u0003\u0004", "Save the sheet as CSV")]
    public void A_table_that_could_be_misread_is_refused_with_the_cause(string text, string words, int codePage = 65001) =>
        Assert.Contains(words, Assert.Throws<ToolException>(() => Read(text, codePage)).Message);

    private static List<NewMemory> Read(string text, int codePage)
    {
        var encoding = CodePagesEncodingProvider.Instance.GetEncoding(codePage) ?? Encoding.GetEncoding(codePage);
        return MemoryFile.Read("-", new ScriptedStreams { Pipe = new MemoryStream(encoding.GetBytes(text)) }, untrustedMachines: false);
    }
}
