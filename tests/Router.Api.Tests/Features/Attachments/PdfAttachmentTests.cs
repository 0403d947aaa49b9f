using System.Net.Http.Json;
using static Router.Api.Tests.Features.Attachments.FileRequests;

namespace Router.Api.Tests.Features.Attachments;

/// <summary>A child process reads these.</summary>
[Trait("Suite", "Full")]
public sealed class PdfAttachmentTests
{
    private const string Picture = "595 0 0 842 0 0 cm BI /W 1 /H 1 /CS /G /BPC 8 /F /AHx ID 80> EI";
    private const string Font = "/Resources << /Font << /F << /Type /Font /Subtype /Type1 /BaseFont /Helvetica >> >> >>";

    [Fact]
    public async Task A_PDF_without_a_name_in_a_result_keeps_its_page_numbers_and_tells_of_its_scanned_page()
    {
        await using var router = await RouterHost.StartAsync();
        var pdf = new { type = "document", source = new { type = "base64", media_type = "application/pdf", data = Pdf("One", null, "Three") } };
        var answer = await router.AskAsync(
            Messages, Body(Messages, User(new { type = "tool_result", tool_use_id = "1", content = new[] { pdf } })));
        Assert.Matches(@"(?s)\[Page 1\]\nOne.*\[Page 3\]\nThree", router.LastPrompt());
        Assert.Matches("^document: .*scans.*2", Assert.Single(answer.Note("file_warnings")));
    }

    [Fact]
    public async Task A_scan_is_refused_in_the_question_and_is_a_warning_later()
    {
        await using var router = await RouterHost.StartAsync();
        var asked = User(Encoded(Chat, "a.pdf", Pdf([null])));
        var error = await RouterHost.ErrorAsync(await router.Client.PostAsJsonAsync(Chat, Body(Chat, asked)), 400);
        Assert.Matches("'a.pdf'.*scan", error.GetProperty("message").GetString());
        Assert.Matches("^a.pdf: .*scan", Assert.Single((await router.AskAsync(Chat, Body(Chat, asked, Yes, User("And?")))).Note("file_warnings")));
    }

    /// <param name="pages">Null is a picture.</param>
    private static string Pdf(params string?[] pages)
    {
        var kids = string.Join(' ', pages.Select((_, i) => $"{3 + 2 * i} 0 R"));
        List<string> objects = ["<< /Type /Catalog /Pages 2 0 R >>", $"<< /Type /Pages /Count {pages.Length} /Kids [{kids}] >>"];
        foreach (var content in pages.Select(text => text is null ? Picture : $"BT /F 12 Tf 50 400 Td ({text}) Tj ET"))
        {
            objects.Add($"<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] {Font} /Contents {objects.Count + 2} 0 R >>");
            objects.Add($"<< /Length {content.Length} >>\nstream\n{content}\nendstream");
        }
        var (pdf, table) = ("%PDF-1.4\n", $"xref\n0 {objects.Count + 1}\n0000000000 65535 f \n");
        foreach (var (i, one) in objects.Index())
            (table, pdf) = ($"{table}{pdf.Length:D10} 00000 n \n", $"{pdf}{i + 1} 0 obj\n{one}\nendobj\n");
        return Base64($"{pdf}{table}trailer\n<< /Size {objects.Count + 1} /Root 1 0 R >>\nstartxref\n{pdf.Length}\n%%EOF\n");
    }
}
