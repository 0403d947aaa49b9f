using System.Text;
using static Mesh.Documents.Tests.Extraction.Files;

namespace Mesh.Documents.Tests.Extraction.Formats;

public sealed class TextFormatsTests
{
    [Fact]
    public void Code_changes_only_in_its_line_ends()
    {
        const string Written = "# Größe 文件\n\tif (head == '%PDF-1.7')  \n\n\n";
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32 })
            foreach (var end in new[] { "\r\n", "\r" })
                Assert.Equal(
                    [(0, "", false, Written)], Read("a.py", [.. encoding.Preamble, .. encoding.GetBytes(Written.Replace("\n", end))]).Parts());
    }

    [Fact]
    public void Extracted_text_keeps_its_pages_as_a_text_file()
    {
        var pdf = Read("pages.pdf");
        Assert.Equal(pdf.Parts(), Read("pages.txt", pdf.Text).Parts());
        Assert.Equal([1, 2], Read("a.txt", "one\ftwo").Sections.Select(section => section.Page));
        Assert.Equal([1], Read("a.txt", "one\f\n").Sections.Select(section => section.Page));
    }

    [Fact]
    public void Markdown_stays_as_written_and_its_headings_and_tables_are_sections()
    {
        (int, string, bool, string Text)[] parts =
        [
            (0, "", false, "---\ntitle: a\n---\n"),
            (0, "Travel 2026", false, "# Travel *2026*\n\n```sh\n# no heading\n```\n\n"),
            (0, "Travel 2026 > Hotels", false, "Hotels\n------\n\nPrices:\n"),
            (0, "Travel 2026 > Hotels", true, "| City | Price |\n| --- | --- |\n| Köln | 95 |\n"),
            (0, "Travel 2026 > Hotels", false, "\nKeep receipts.\n"),
            (0, "Leave", false, "# Leave"),
        ];
        Assert.Equal(parts, Read("a.md", string.Concat(parts.Select(part => part.Text))).Parts());
    }

    [Theory]
    [InlineData("a.csv", "City,Note,Price\r\nKöln,\"a, b\nc|d\",95\r\n,,\r\nZürich,,180")]
    [InlineData("a.csv", "\ufeffCity;Note;Price\nKöln;a, b c|d;95\nZürich;;180\n")]
    [InlineData("a.csv", "sep=;\nCity; Note; Price;\nKöln; a, b c|d; 95;\nZürich; ; 180;\n")]
    [InlineData("a.tsv", "City\tNote\tPrice\nKöln\ta, b c|d\t95\nZürich\t\t180\n")]
    public void A_csv_file_has_a_row_in_each_line_however_it_was_saved(string name, string text) =>
        Assert.Equal([(0, "", true, "| City | Note | Price |\n| Köln | a, b c\\|d | 95 |\n| Zürich |  | 180 |\n\n")], Read(name, text).Parts());

    [Fact]
    public void Rows_above_the_header_are_no_part_of_the_table_and_keep_their_columns() => Assert.Equal(
        [(0, "", false, "Report\n\n| 2025 |  | 2026 |\n\n"), (0, "", true, "| In | Out | In | Out |\n| 1 | 2 | 3 | 4 |\n\n")],
        Read("a.csv", "Report,,,\n2025,,2026,\nIn,Out,In,Out\n1,2,3,4\n").Parts());

    [Fact]
    public void A_quote_that_swallows_rows_is_named()
    {
        Assert.Contains("line 2", Read("a.csv", "a,b\n1,\"2\n3,4\n").Warning);
        Assert.Null(Read("a.csv", "a,b\n1,24\" wide\n").Warning);
    }

    [Fact]
    public void A_page_has_its_headings_lists_and_tables_but_no_scripts() => Assert.Equal(
        [
            (0, "Travel", false, "Travel\n\nWe go by train,\n10^3 km.\n\n"),
            (0, "Travel > Hotels", false, "Hotels\n\n3. Book\n\n- early\n\n4. Pay\n\nPrices\n\n"),
            (0, "Travel > Hotels", true, "| Land | City | Price |\n| DE | Bonn | 120 |\n| DE | Köln | 95 |\n| Sum |  | 215 |\n\n"),
            (0, "Travel > Hotels", false, "  a\n   b\n\n"),
        ],
        Read("a.html", """
            <title>Manual</title><style>p { color: red }</style><body><script>let a</script><h1>Travel</h1><p>We go <b>by</b>
               train,<br> 10<sup>3</sup> km.<h2>Hotels</h2><ol start=3><li><p>Book<ul><li>early</ul><li>Pay</ol>
            <table><caption>Prices<tr><th>Land<th>City<th>Price<tr><td rowspan=2>DE<td>Bonn<td>120<tr><td>Köln<td>95<tr><td colspan=2>Sum<td>215</table>
            <pre>  a
               b</pre>
            """).Parts());

    [Fact]
    public void A_table_that_only_lays_out_a_page_keeps_its_headings() =>
        Assert.Equal([(0, "", false, "Menu\n\n"), (0, "News", false, "News\n\nText\n\n")],
            Read("a.html", "<table><td>Menu<td><h1>News</h1>Text").Parts());

    [Theory]
    [InlineData(936)]
    [InlineData(65001)]
    public void A_page_is_read_in_the_encoding_that_it_names_unless_it_was_saved_as_utf8(int codePage) =>
        Assert.Equal("中文文件\n\n", Read("a.html", Encoded("<meta charset=gbk><p>中文文件", codePage)).Text);
}
