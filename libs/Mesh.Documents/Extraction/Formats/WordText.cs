using DocumentFormat.OpenXml;
using DocumentFormat.OpenXml.Packaging;
using DocumentFormat.OpenXml.Wordprocessing;
using Document = Mesh.Contracts.Documents.Document;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>A Word file, with its tracked changes accepted.</summary>
internal sealed class WordText(MainDocumentPart main)
{
    private const int BodyLevel = 9;

    private readonly DocumentBuilder _document = new();
    private readonly WordStyles _styles = new(main);
    private readonly ILookup<(bool IsEndnote, long? Id), FootnoteEndnoteType> _notes =
        new OpenXmlElement?[] { main.FootnotesPart?.Footnotes, main.EndnotesPart?.Endnotes }
        .SelectMany(notes => notes?.Elements<FootnoteEndnoteType>() ?? []).ToLookup(note => (note is Endnote, note.Id?.Value));

    /// <summary>Notes and text boxes follow the paragraph or the table that has them, so that they share its passage.</summary>
    private readonly List<(string Label, OpenXmlElement Content)> _pending = [];
    private int _noteCount;

    public static Document Read(Stream file)
    {
        using var package = WordprocessingDocument.Open(file, isEditable: false);
        var main = package.MainDocumentPart!;
        var word = new WordText(main);
        OpenXmlElement[] margins = [.. main.HeaderParts.Select(part => part.Header!), .. main.FooterParts.Select(part => part.Footer!)];
        foreach (var text in margins.Select(margin => word.TextOf(margin, isFlat: true)).Where(text => text.Any(char.IsLetter)).Distinct())
            word._document.Paragraph(text);
        word.Write(main.Document!.Body!);
        return word._document.Build(
            main.AlternativeFormatImportParts.Any() ? "An embedded document was left out. Save the file anew in Word." : null);
    }

    private void Write(OpenXmlElement container)
    {
        foreach (var block in Within<OpenXmlElement>(container, element => element is Paragraph or Table))
        {
            if (block is Paragraph paragraph && _styles.OutlineLevelOf(paragraph) is < BodyLevel and var level)
                _document.Heading(level, TextOf(block));
            else if (block is Paragraph)
                _document.Paragraph(TextOf(block));
            // A table of one column is a frame around text.
            else if (Within<TableRow>(block).Any(row => Within<TableCell>(row).Skip(1).Any()))
                _document.Table(RowsOf(block));
            else
                Write(block);
            var pending = _pending.ToArray();
            _pending.Clear();
            foreach (var (label, content) in pending)
                if (label == "")
                    Write(content);
                else
                    _document.Paragraph($"{label} {TextOf(content, isFlat: true).Trim()}");
        }
    }

    /// <summary>A cell that spans rows is repeated in each, so that every row can be read alone.</summary>
    private IEnumerable<List<string>> RowsOf(OpenXmlElement table)
    {
        List<string> above = [];
        foreach (var row in Within<TableRow>(table).Where(row => row.TableRowProperties?.GetFirstChild<Deleted>() is null))
        {
            List<string> cells = [.. Enumerable.Repeat("", row.TableRowProperties?.GetFirstChild<GridBefore>()?.Val?.Value ?? 0)];
            foreach (var cell in Within<TableCell>(row))
            {
                var continues = cell.TableCellProperties?.VerticalMerge is { } merge && merge.Val?.Value != MergedCellValues.Restart;
                cells.Add(continues ? above.ElementAtOrDefault(cells.Count) ?? "" : TextOf(cell, isFlat: true));
                cells.AddRange(Enumerable.Repeat("", Math.Max(0, (cell.TableCellProperties?.GridSpan?.Val?.Value ?? 1) - 1)));
            }
            yield return above = cells;
        }
    }

    /// <param name="isFlat">Text boxes stay in place.</param>
    private string TextOf(OpenXmlElement element, bool isFlat = false)
    {
        switch (element)
        {
            // The fallback repeats a text box for older programs.
            case DeletedRun or MoveFromRun or AlternateContentFallback or ParagraphProperties or RubyContent:
            case Run { RunProperties.Vanish: { } hidden } when hidden.Val?.Value != false:
                return "";
            case Text or DocumentFormat.OpenXml.Math.Text:
                return element.InnerText;
            // Otherwise ten to the power of three would read 103.
            case Run { RunProperties.VerticalTextAlignment.Val.InnerText: "superscript", InnerText: [>= '0' and <= '9', ..] }:
                return $"^{element.InnerText}";
            case TabChar or PositionalTab:
                return "\t";
            case Break or CarriageReturn:
                return "\n";
            case NoBreakHyphen:
                return "-";
            case FootnoteEndnoteReferenceType reference:
                var label = $"[^{++_noteCount}]";
                _pending.AddRange(_notes[(reference is EndnoteReference, reference.Id?.Value)].Select(note => ($"{label}:", (OpenXmlElement)note)));
                return label;
            case TextBoxContent when !isFlat:
                _pending.Add(("", element));
                return "";
        }
        var text = string.Concat(element.Elements().Select(child => TextOf(child, isFlat)));
        return element is Paragraph paragraph && !string.IsNullOrWhiteSpace(text) ? $"{_styles.NextMarker(paragraph)}{text}\n" : text;
    }

    /// <summary>The outermost ones. Content controls and other wrappers may lie between.</summary>
    private static IEnumerable<T> Within<T>(OpenXmlElement parent, Predicate<T>? isWanted = null) where T : OpenXmlElement =>
        parent.Elements().Where(child => child is not AlternateContentFallback)
            .SelectMany(child => child is T found && isWanted?.Invoke(found) != false ? [found] : Within(child, isWanted));
}
