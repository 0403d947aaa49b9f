using static Mesh.Documents.Tests.Extraction.Files;

namespace Mesh.Documents.Tests.Extraction.Formats;

public sealed class OfficeTextTests
{
    private static string Paragraph(string text, string style = "") => $"<w:p><w:pPr><w:pStyle w:val='{style}'/></w:pPr>{Run(text)}</w:p>";

    private static string Run(string text) => $"<w:r><w:t xml:space='preserve'>{text}</w:t></w:r>";

    [Fact]
    public void Word_has_headings_footnotes_numbered_lists_tables_and_text_boxes()
    {
        var parts = Read("travel.docx").Parts().ToList();
        Assert.Equal(["Reisen", "Reisen > Züge", "Reisen > Hotels", "Reisen > Hotels", "Reisen > Hotels"], parts.Select(part => part.Heading));
        Assert.Contains("Reisekostenerstattung", parts[0].Text);
        Assert.Equal("Züge\n\nWir fahren zweiter Klasse.[^1]\n\n[^1]: Ab vier Stunden auch erster.\n\n"
            + "1. Antrag stellen\n\n  a) im Portal\n\n  b) per Post\n\n2. Fahrkarte kaufen\n\n", parts[1].Text);
        Assert.EndsWith("| Köln |  | 95 € |\n| Zürich | Mit Frühstück | 180 € |\n\n", Assert.Single(parts, part => part.IsTable).Text);
        Assert.StartsWith("Belege bitte aufheben.\n\nFragen an Ada\n\nКомандировки", parts[4].Text);
    }

    [Fact]
    public void A_heading_is_found_in_a_translated_or_derived_style() => Assert.Equal(
        ["Eins", "Eins > Zwei"],
        Read("a.docx", Word(Paragraph("Eins", "berschrift1") + Paragraph("Zwei", "Klausel") + Paragraph("Text", "Kreis"), """
            <w:style w:styleId='berschrift1'><w:name w:val='heading 1'/></w:style>
            <w:style w:styleId='2'><w:pPr><w:outlineLvl w:val='1'/></w:pPr></w:style>
            <w:style w:styleId='Klausel'><w:basedOn w:val='2'/></w:style>
            <w:style w:styleId='Kreis'><w:basedOn w:val='Kreis'/></w:style>
            """)).Sections.Select(section => section.Heading));

    [Fact]
    public void Tracked_deletions_hidden_text_and_the_codes_of_fields_are_left_out() => Assert.Equal("Pay 30 days\n\n", Read("a.docx", Word($"""
        <w:sdt><w:sdtContent><w:p>{Run("Pay ")}<w:del><w:r><w:delText>60</w:delText></w:r></w:del><w:ins>{Run("30")}</w:ins>
        <w:moveFrom>{Run("moved")}</w:moveFrom><w:r><w:instrText>PAGE</w:instrText></w:r>
        <w:r><w:rPr><w:vanish/></w:rPr><w:t>hidden</w:t></w:r><w:hyperlink>{Run(" days")}</w:hyperlink></w:p></w:sdtContent></w:sdt>
        """)).Text);

    [Fact]
    public void Merged_cells_keep_their_columns()
    {
        string[] rows =
        [
            Cell("Land") + Cell("City") + Cell("Price"),
            Cell("DE", "<w:vMerge w:val='restart'/>") + Cell("Bonn") + Cell("120"),
            "<w:trPr><w:del/></w:trPr>" + Cell("", "<w:vMerge/>") + Cell("Deleted") + Cell("0"),
            Cell("", "<w:vMerge/>") + Cell("Köln") + Cell("95"),
            Cell("Sum", "<w:gridSpan w:val='2'/>") + Cell("215"),
        ];
        Assert.Equal("| Land | City | Price |\n| DE | Bonn | 120 |\n| DE | Köln | 95 |\n| Sum |  | 215 |\n\n",
            Read("a.docx", Word($"<w:tbl>{string.Concat(rows.Select(row => $"<w:tr>{row}</w:tr>"))}</w:tbl>")).Text);

        static string Cell(string text, string merge = "") => $"<w:tc><w:tcPr>{merge}</w:tcPr>{Paragraph(text)}</w:tc>";
    }

    [Fact]
    public void A_slide_is_a_page_with_its_title_first_and_its_groups_notes_and_tables() => Assert.Equal(
        [
            (1, "Ziele", false, "Ziele\n\nMehr Züge\n更少的航班\n\nГруппа\n\nمجموعة\n\nLangsam sprechen.\n\n\f"),
            (2, "", false, "\f"),
            (3, "Kosten", false, "Kosten\n\n"),
            (3, "Kosten", true, "| Stadt | Betrag |\n| Köln | 95 € |\n\n\f"),
        ],
        Read("plan.pptx").Parts());

    [Fact]
    public void A_sheet_is_a_heading_and_its_cells_read_as_people_see_them() => Assert.Equal(
        [
            (0, "Kosten", false, "Kosten\n\nReisekosten 2026\n\n"),
            (0, "Kosten", true, "| Stadt | Tag | Steuer | Betrag | Abfahrt |\n| München | 04.03.2026 | 19.5% | 1,234.50 € | 08:30 |\n"
                + "| 北京 |  |  | 0.3 |\n| Summe |  |  | 1,234.80 € | #DIV0 |\n\n"),
            (0, "Люди", false, "Люди\n\n"),
            (0, "Люди", true, "| Имя | Номер |\n| سلمى | 491701234567 |\n\n"),
        ],
        Read("costs.xlsx").Parts());

    [Fact]
    public void Inline_strings_are_read_and_a_date_in_the_readers_locale_is_unambiguous()
    {
        const string Space = "xmlns='http://schemas.openxmlformats.org/spreadsheetml/2006/main'";
        Assert.Contains("| Köln |  | 2026-03-04 | TRUE |\n", Read("a.xlsx", Zip("costs.xlsx",
            ("xl/styles.xml", $"<styleSheet {Space}><cellXfs><xf numFmtId='0'/><xf numFmtId='14' applyNumberFormat='1'/></cellXfs></styleSheet>"),
            ("xl/worksheets/sheet1.xml", $"<worksheet {Space}><sheetData><row r='1'><c r='A1' t='inlineStr'><is><t>Köln</t></is></c>"
                + "<c r='C1' s='1'><v>46085</v></c><c r='D1' t='b'><v>1</v></c></row></sheetData></worksheet>"))).Text);
    }
}
