using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using AngleSharp.Dom;
using AngleSharp.Html.Dom;
using AngleSharp.Html.Parser;
using Document = Mesh.Contracts.Documents.Document;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>A web page. The parser has no loader, so it fetches nothing.</summary>
internal sealed partial class HtmlText
{
    private const int MaxColumnSpan = 100;

    private readonly DocumentBuilder _document = new();
    private readonly StringBuilder _paragraph = new();
    private string _marker = "";

    public static Document Read(byte[] bytes)
    {
        // Editors save UTF-8 and leave an older declaration in place. Other pages must name their encoding.
        var isUtf8 = Utf8.IsValid(bytes);
        using var page = isUtf8 ? new HtmlParser().ParseDocument(PlainText.Decode(bytes)) : new HtmlParser().ParseDocument(new MemoryStream(bytes));
        var html = new HtmlText();
        if (page.QuerySelector("h1") is null)
            html._document.Heading(0, page.Title ?? "");
        html.Write(page.DocumentElement, isFlat: false);
        html.EndParagraph();
        var document = html._document.Build();
        return isUtf8 || !document.Text.Contains('\ufffd') ? document : throw Refusals.WrongEncoding();
    }

    /// <param name="isFlat">It is part of a cell or a heading, which is one line.</param>
    private void Write(INode node, bool isFlat)
    {
        switch (node)
        {
            case IText text:
                var words = Spaces().Replace(text.Data, " ");
                _paragraph.Append(_paragraph.Length == 0 || _paragraph[^1] is ' ' or '\n' ? words.TrimStart(' ') : words);
                break;
            case not IElement or IElement { LocalName: "head" or "script" or "style" or "noscript" or "template" or "svg" or "iframe" or "rp" or "rt" }:
                break;
            case IHtmlBreakRowElement:
                _paragraph.Append('\n');
                break;
            case IHtmlImageElement { AlternativeText: { Length: > 0 } description }:
                _paragraph.Append($" {description} ");
                break;
            case IElement element when Block().IsMatch(element.LocalName) && !isFlat:
                EndParagraph();
                WriteBlock(element);
                EndParagraph();
                break;
            case IElement element:
                // Otherwise ten to the power of three would read 103.
                var (before, after) = Block().IsMatch(element.LocalName) ? ("\n", "\n") : (element.LocalName == "sup" ? "^" : "", "");
                _paragraph.Append(before);
                WriteChildren(element, isFlat);
                _paragraph.Append(after);
                break;
        }
    }

    private void WriteBlock(IElement element)
    {
        switch (element)
        {
            case IHtmlHeadingElement:
                _document.Heading(element.LocalName[1] - '0', Flatten(element).Trim('¶', '\n'));
                break;
            case IHtmlPreElement:
                _document.Paragraph(element.TextContent);
                break;
            // A table around headings or other tables only lays the page out.
            case IHtmlTableElement table when table.QuerySelector("table, td h1, td h2, td h3") is null
                && table.Rows.Any(row => row.Cells.Length > 1):
                _document.Paragraph(table.Caption is { } caption ? Flatten(caption) : "");
                _document.Table(RowsOf(table));
                break;
            case IHtmlOrderedListElement or IHtmlUnorderedListElement:
                var number = int.TryParse(element.GetAttribute("start"), out var start) ? start : 1;
                foreach (var item in element.ChildNodes)
                {
                    _marker = item is not IHtmlListItemElement ? "" : element is IHtmlOrderedListElement ? $"{number++}. " : "- ";
                    Write(item, isFlat: false);
                }
                _marker = "";
                break;
            default:
                WriteChildren(element, isFlat: false);
                break;
        }
    }

    /// <summary>A cell that spans rows is repeated in each, so that every row can be read alone.</summary>
    private IEnumerable<List<string>> RowsOf(IHtmlTableElement table)
    {
        var spans = new Dictionary<int, (int LastRow, string Text)>();
        foreach (var (index, row) in table.Rows.Index())
        {
            var cells = new List<string>();
            foreach (var cell in row.Cells)
            {
                AddSpans();
                for (var i = 0; i < Math.Clamp(cell.ColumnSpan, 1, MaxColumnSpan); i++)
                {
                    cells.Add(i == 0 ? Flatten(cell) : "");
                    spans[cells.Count - 1] = (index + cell.RowSpan - 1, cells[^1]);
                }
            }
            AddSpans();
            yield return cells;

            void AddSpans()
            {
                while (spans.TryGetValue(cells.Count, out var span) && span.LastRow >= index)
                    cells.Add(span.Text);
            }
        }
    }

    private void WriteChildren(INode node, bool isFlat)
    {
        foreach (var child in node.ChildNodes)
            Write(child, isFlat);
    }

    private string Flatten(IElement element)
    {
        WriteChildren(element, isFlat: true);
        var text = _paragraph.ToString();
        _paragraph.Clear();
        return text;
    }

    private void EndParagraph()
    {
        if (_paragraph.ToString().Trim() is not "" and var text)
        {
            _document.Paragraph(_marker + text);
            _marker = "";
        }
        _paragraph.Clear();
    }

    [GeneratedRegex(@"[ \t\n\r\f]+")]
    private static partial Regex Spaces();

    [GeneratedRegex("^(p|div|h[1-6r]|pre|table|caption|t[rdh]|[oud]l|li|d[dt]|blockquote|section|article|aside|nav|main|header|footer|"
        + "figure|figcaption|address|details|summary|form|fieldset|legend|option|center)$")]
    private static partial Regex Block();
}
