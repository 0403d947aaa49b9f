using Mesh.Documents.Extraction.Formats;
using UglyToad.PdfPig.Content;
using UglyToad.PdfPig.Fonts.Standard14Fonts;
using UglyToad.PdfPig.Writer;
using static Mesh.Documents.Tests.Extraction.Files;

namespace Mesh.Documents.Tests.Extraction.Formats;

public sealed class PdfTextTests
{
    /// <summary>Each text at its place, in this order. Lines count down the page.</summary>
    private static string Draw(params IEnumerable<(string Text, int Left, double Line)> texts)
    {
        using var pdf = new PdfDocumentBuilder();
        var (page, font) = (pdf.AddPage(PageSize.A4), pdf.AddStandard14Font(Standard14Font.Helvetica));
        foreach (var (text, left, line) in texts)
            page.AddText(text, 10, new(left, 800 - 12 * line), font);
        return Read("a.pdf", pdf.Build()).Text.TrimEnd();
    }

    [Fact]
    public void A_pdf_has_paragraphs_whole_words_and_a_row_in_each_line()
    {
        var parts = Read("travel.pdf").Parts().ToList();
        Assert.StartsWith("Reisen\n\nWer für die Firma reist, findet hier alle Regeln für die Buchung, die Abrechnung und für die pflichtgemäße "
            + "Reisekostenerstattung. Sie gelten ab Januar.\n\nZüge\n\nWir fahren zweiter Klasse.^1\n\n", parts[0].Text);
        Assert.Equal((1, "", true, "| Stadt | Hinweis | Betrag |\n"
            + "| München | Nur mit Beleg und nach Freigabe durch die zuständige Leitung der Abteilung | 120 € |\n"
            + "| Köln |  | 95 € |\n| Zürich | Mit Frühstück | 180 € |\n\n"), parts[1]);
    }

    [Fact]
    public void Russian_chinese_and_arabic_are_read_in_their_own_order() => Assert.Equal(
        (2, "", false, "Командировки оплачиваются в течение десяти дней.\n\n"
            + "出差人员应当在返回后十个工作日内提交报销申请，并附上全部发票和行程单。部门负责人审核之后，财务部门在五个工作日内付款。\n\n"
            + "تدفع الشركة 120 يورو لكل ليلة في فندق Grand Hotel خلال السفر.\n\n\f"),
        Read("travel.pdf").Parts().Last());

    [Fact]
    public void Two_columns_are_read_one_after_the_other() => Assert.Equal(
        ["Rules", .. Enumerable.Range(1, 11).Select(i => $"Rule {i} says that every traveller keeps the receipts of the journey "
            + "and hands them to the office within ten working days of coming home."), "The end.", "\f"],
        Read("columns.pdf").Text.Split("\n\n"));

    [Fact]
    public void So_are_columns_that_are_drawn_line_by_line()
    {
        var lines = Enumerable.Range(10, 24).Select(i => $"this is the line number {i} of one long text").ToList();
        Assert.Equal(string.Join(' ', lines),
            Draw(Enumerable.Range(0, 12).SelectMany(i => new[] { (lines[i], 50, (double)i), (lines[i + 12], 300, i) })));
    }

    [Fact]
    public void A_hyphen_at_the_end_of_a_line_goes_unless_a_name_follows() =>
        Assert.Equal("reimbursement in Baden-Baden", Draw(("reim-", 50, 0), ("bursement in Baden-", 50, 1), ("Baden", 50, 2)));

    [Fact]
    public void Short_lines_and_lists_keep_their_ends() =>
        Assert.Equal("Ada\nMain Street\n1. Book\n2. Pay",
            Draw(("Ada", 50, 0), ("Main Street", 50, 1), ("1.", 50, 2), ("Book", 80, 2), ("2.", 50, 3), ("Pay", 80, 3)));

    [Fact]
    public void A_first_cell_of_several_lines_stays_in_its_row() => Assert.Equal("| Item | Price |\n| A room with a view | 95 |", Draw(
        ("Item", 50, 0), ("Price", 200, 0), ("A room", 50, 2), ("with a", 50, 3), ("view", 50, 4), ("95", 200, 3)));

    [Fact]
    public void Ligatures_and_other_presentation_forms_become_plain_letters()
    {
        using var pdf = UglyToad.PdfPig.PdfDocument.Open(Sample("columns.pdf"));
        var one = pdf.GetPage(1).Letters[0];
        Assert.Equal(["fi", "日", "ب"], "\ufb01\u2f47\ufe91".Select(sign => Assert.Single(PdfLines.Of([new Letter($"{sign}", one.BoundingBox,
            one.GlyphRectangleLoose, one.StartBaseLine, one.EndBaseLine, one.Width, one.FontSize, one.FontDetails, one.RenderingMode,
            one.StrokeColor, one.FillColor, one.PointSize, one.TextSequence)])).Text));
    }

    [Theory]
    [InlineData("pages.pdf")]
    [InlineData("owner.pdf")]
    public void Empty_pages_count_and_forms_are_read_also_under_an_owners_password(string sample)
    {
        var document = Read(sample);
        Assert.Equal("Grüße from page one\nSecond line\n\n\f\f日本語の文書\n中文文件\n한국어\n\nName: Ada\n\n\f", document.Text);
        Assert.Equal([1, 2, 3], document.Sections.Select(section => section.Page));
    }

    [Fact]
    public void Scanned_pages_among_others_are_named()
    {
        var document = Read("a.pdf", PdfMerger.Merge([Sample("scan.pdf"), Sample("columns.pdf"), Sample("scan.pdf")]));
        Assert.Equal("Pages that are scans or pictures were not read: 1, 3.", document.Warning);
        Assert.Equal(2, document.Parts().Single(part => part.Text.Contains("Rule 11")).Page);
    }
}
