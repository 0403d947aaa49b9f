using System.Buffers.Binary;
using Mesh.Contracts.Documents;
using static Mesh.Documents.Tests.Extraction.Files;

namespace Mesh.Documents.Tests.Extraction.Formats;

public sealed class FileFormatsTests
{
    public static TheoryData<string, byte[], string, string> Refused => new()
    {
        { "a.pdf", [], "invalid_file", "empty" },
        { "a.md", Encoded(" \r\n"), "invalid_file", "empty" },
        { "a.pdf", Sample("scan.pdf"), "invalid_file", "is a scan" },
        { "a.pdf", Sample("encrypted.pdf"), "invalid_file", "password" },
        { "a.docx", Sample("locked.docx"), "invalid_file", "password" },
        { "a.pdf", Sample("travel.pdf")[..20_000], "invalid_file", "damaged" },
        { "a.docx", Sample("travel.docx")[..4000], "invalid_file", "damaged" },
        { "a.docx", Word("<w:p>"), "invalid_file", "damaged" },
        { "a.docx", new byte[100], "invalid_file", "damaged" },
        { "a.docx", Word("<w:p/>"), "invalid_file", "no text" },
        { "a.txt", Encoded("Привет, как дела", 1251), "invalid_file", "encoding" },
        { "a.csv", Encoded("名前,都市", 932), "invalid_file", "encoding" },
        { "a.html", Encoded("<p>Привет, как дела", 1251), "invalid_file", "encoding" },
        { "a.md", Encoded(new string('>', 20_000)), "invalid_file", "nested too deeply" },
        { "a.doc", [0xd0, 0xcf, 0x11, 0xe0, 0xa1, 0xb1, 0x1a, 0xe1], "unsupported_file", "old format" },
        { "a.doc", Encoded(@"{\rtf1 text}"), "unsupported_file", "RTF" },
        { "a.txt", [0x89, .. "PNG\r\n"u8], "unsupported_file", "an image" },
        { "a.docx", Zip(null, ("word/a.txt", "text")), "unsupported_file", "Unpack it" },
        { "a.tgz", [0x1f, 0x8b, 8, 0], "unsupported_file", "Unpack it" },
        { "a.odt", Zip(null, ("mimetype", "application/vnd.oasis.opendocument.text")), "unsupported_file", "OpenDocument" },
        { "a", [0x7f, .. "ELF\0\0"u8], "unsupported_file", "binary" },
    };

    [Theory, MemberData(nameof(Refused), DisableDiscoveryEnumeration = true)]
    public void A_refusal_names_its_cause(string name, byte[] bytes, string code, string cause)
    {
        var refusal = Assert.Throws<DocumentException>(() => Read(name, bytes));
        Assert.Contains(cause, refusal.Message);
        Assert.Equal(code, refusal.Code);
    }

    [Theory]
    [InlineData("travel.pdf", "scan.docx")]
    [InlineData("travel.docx", "travel.txt")]
    [InlineData("costs.xlsx", "costs.csv")]
    [InlineData("plan.pptx", "plan")]
    public void The_content_decides_where_the_extension_is_wrong(string sample, string name) =>
        Assert.Equal(Read(sample).Text, Read(name, Sample(sample)).Text);

    [Fact]
    public void A_page_is_parsed_under_the_name_of_a_workbook_but_not_under_that_of_source_code()
    {
        const string Page = "<html><table><td>a<td>b</table></html>";
        Assert.Equal("| a | b |\n\n", Read("export.xls", Page).Text);
        Assert.Equal(Page, Read("index.php", Page).Text);
    }

    [Fact]
    public void An_archive_bomb_is_refused_before_it_is_unpacked()
    {
        var bytes = Sample("travel.docx");
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(bytes.AsSpan().IndexOf("PK\u0001\u0002"u8) + 24), 600 << 20);
        Assert.Contains("archive bomb", Assert.Throws<DocumentException>(() => Read("a.docx", bytes)).Message);
    }

    [Fact, Trait("Suite", "Full")]
    public void Text_has_a_limit_also_where_a_small_file_repeats_it()
    {
        var spans = $"<table><tr><td rowspan=99>{new string('a', 1_000_000)}{string.Concat(Enumerable.Repeat("<td>b<tr>", 40))}";
        Assert.Contains("32 million", Assert.Throws<DocumentException>(() => Read("a.html", spans)).Message);
        Assert.Contains("32 million", Assert.Throws<DocumentException>(() => Read("a.txt", new string('a', 32_000_001))).Message);
    }
}
