using DocumentFormat.OpenXml;
using DocumentFormat.OpenXml.Packaging;
using DocumentFormat.OpenXml.Presentation;
using Mesh.Contracts.Documents;
using Drawing = DocumentFormat.OpenXml.Drawing;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>A PowerPoint file. Each slide is a page, with its title as the heading and the speaker's notes at its end.</summary>
internal static class SlideText
{
    public static Document Read(Stream file)
    {
        using var package = PresentationDocument.Open(file, isEditable: false);
        var (main, document) = (package.PresentationPart!, new DocumentBuilder());
        foreach (var id in main.Presentation!.SlideIdList?.Elements<SlideId>() ?? [])
            document.Page(() => Write(document, (SlidePart)main.GetPartById(id.RelationshipId!)));
        return document.Build();
    }

    private static void Write(DocumentBuilder document, SlidePart slide)
    {
        var shapes = ShapesOf(slide.Slide).ToList();
        var title = shapes.Find(shape => RoleOf(shape) is "title" or "ctrTitle");
        document.Heading(1, TextOf(title));
        foreach (var shape in shapes.Where(shape => shape != title))
            if (shape is Drawing.Table table)
                document.Table(RowsOf(table));
            else
                document.Paragraph(TextOf(shape));
        foreach (var smartArt in slide.DiagramDataParts)
            document.Paragraph(TextOf(smartArt.DataModelRoot));
        foreach (var note in ShapesOf(slide.NotesSlidePart?.NotesSlide))
            document.Paragraph(TextOf(note));
    }

    /// <summary>A cell that spans rows is repeated in each, so that every row can be read alone.</summary>
    private static IEnumerable<string[]> RowsOf(Drawing.Table table)
    {
        string[] above = [];
        foreach (var row in table.Elements<Drawing.TableRow>())
            yield return above =
                [.. row.Elements<Drawing.TableCell>().Select((cell, i) => cell.VerticalMerge?.Value == true
                    ? above.ElementAtOrDefault(i) ?? "" : TextOf(cell))];
    }

    private static IEnumerable<OpenXmlElement> ShapesOf(OpenXmlElement? slide) => (slide?.Descendants() ?? [])
        .Where(element => element is Shape or Drawing.Table && RoleOf(element) is not ("sldNum" or "dt")
        && !element.Ancestors<AlternateContentFallback>().Any());

    private static string? RoleOf(OpenXmlElement element) =>
        (element as Shape)?.NonVisualShapeProperties?.ApplicationNonVisualDrawingProperties?.PlaceholderShape?.Type?.InnerText;

    private static string TextOf(OpenXmlElement? element) => string.Concat((element?.Descendants() ?? []).Select(part => part switch
    {
        Drawing.Paragraph { InnerText: not "" } or Drawing.Break => "\n",
        Drawing.Text or { LocalName: "t", HasChildren: false } => part.InnerText,
        _ => "",
    }));
}
