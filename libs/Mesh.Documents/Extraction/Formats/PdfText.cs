using System.Globalization;
using Mesh.Contracts.Documents;
using UglyToad.PdfPig;
using UglyToad.PdfPig.AcroForms;
using UglyToad.PdfPig.AcroForms.Fields;
using UglyToad.PdfPig.Content;
using UglyToad.PdfPig.Exceptions;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>A PDF, page by page. A page that cannot be read is named, and the others go on.</summary>
internal static class PdfText
{
    private const int MaxPagesNamed = 10;

    /// <summary>Scanners stamp a page with a date or their own name.</summary>
    private const int MaxStampLetters = 50;

    /// <summary>A page with more shapes than this may have letters that were turned into outlines.</summary>
    private const int MaxPlainPaths = 50;

    private enum Loss { Scan, Fonts, Damage }

    public static Document Read(byte[] bytes)
    {
        using var pdf = Open(bytes);
        var (document, lost, hasText) = (new DocumentBuilder(), new List<(int Page, Loss Cause)>(), false);
        var fields = (pdf.TryGetForm(out var form) ? form.GetFields() : []).ToLookup(field => field.PageNumber ?? 1);
        for (var number = 1; number <= pdf.NumberOfPages; number++)
            document.Page(() =>
            {
                var page = PageOf(pdf, number);
                var loss = page is null ? Loss.Damage : LossOf(page);
                if (loss is { } cause)
                    lost.Add((number, cause));
                if (loss is null or Loss.Scan)
                    PdfLayout.Write(PdfLines.Of(page!.Letters), document);
                hasText |= loss is null && page!.Letters.Count > 0;
                document.Paragraph(string.Join('\n', fields[number].Select(Filled).OfType<string>().Distinct()));
            });
        if (!hasText && lost is [var first, ..])
            throw first.Cause switch
            {
                Loss.Scan => new DocumentException("The PDF is a scan. Run text recognition (OCR) on it first."),
                Loss.Fonts => new DocumentException("The PDF's fonts do not name their letters. Run text recognition (OCR) on it first."),
                _ => Refusals.Damaged(),
            };
        return document.Build(lost is [] ? null : string.Join(' ', lost.GroupBy(one => one.Cause, one => one.Page).Select(Warning)));
    }

    private static PdfDocument Open(byte[] bytes)
    {
        try
        {
            return PdfDocument.Open(bytes, new ParsingOptions { UseActualText = true });
        }
        catch (PdfDocumentEncryptedException)
        {
            throw Refusals.Locked();
        }
    }

    private static Page? PageOf(PdfDocument pdf, int number)
    {
        try
        {
            return pdf.GetPage(number);
        }
        catch (Exception)
        {
            return null;
        }
    }

    private static Loss? LossOf(Page page)
    {
        var letters = page.Letters.Where(letter => !string.IsNullOrWhiteSpace(letter.Value)).ToList();
        if (letters.Count == 0 ? page.NumberOfImages > 0 || page.Paths.Count > MaxPlainPaths
            : letters.Count <= MaxStampLetters && page.GetImages().Any(image => image.BoundingBox.Area > page.Width * page.Height * 0.8))
            return Loss.Scan;
        var unknown = letters.Count(letter =>
            letter.Value[0] == '\ufffd' || char.GetUnicodeCategory(letter.Value[0]) is UnicodeCategory.Control or UnicodeCategory.PrivateUse);
        return unknown * 4 > letters.Count ? Loss.Fonts : null;
    }

    /// <summary>What was typed into a form is not part of the page's text.</summary>
    private static string? Filled(AcroFieldBase field) => field switch
    {
        AcroTextField text when !text.Flags.HasFlag(AcroTextFieldFlags.Password) => text.Value,
        AcroComboBoxField box => string.Join(", ", box.SelectedOptions),
        AcroListBoxField list => string.Join(", ", list.SelectedOptions),
        AcroCheckboxField { IsChecked: true } check => check.CurrentValue.Data,
        AcroRadioButtonField { IsSelected: true } radio => radio.CurrentValue.Data,
        _ => null,
    } is { Length: > 0 } value ? $"{field.Information.AlternateName ?? field.Information.PartialName}: {value}" : null;

    private static string Warning(IGrouping<Loss, int> pages)
    {
        var more = pages.Count() - MaxPagesNamed;
        var cause = pages.Key switch { Loss.Scan => "are scans or pictures", Loss.Fonts => "have unreadable fonts", _ => "are damaged" };
        return $"Pages that {cause} were not read: {string.Join(", ", pages.Take(MaxPagesNamed))}{(more > 0 ? $" and {more} more" : "")}.";
    }
}
