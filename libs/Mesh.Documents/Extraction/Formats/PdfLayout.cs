using System.Text;
using System.Text.RegularExpressions;
using Cell = System.Collections.Generic.List<Mesh.Documents.Extraction.Formats.PdfLine>;
using Row = System.Collections.Generic.List<System.Collections.Generic.List<Mesh.Documents.Extraction.Formats.PdfLine>>;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>
/// Finds a page's paragraphs and tables. Programs draw text in its reading order: column after column, and a table cell after cell.
/// PdfPig's own layout analysis ignores that order, and so reads a table by its columns.
/// </summary>
internal static partial class PdfLayout
{
    /// <summary>More lines beside each other are the columns of a page.</summary>
    private const int MaxCellLines = 10;

    private const double TightSpacing = 1.35, CellSpacing = 1.7, WidestSpacing = 2.1, ParagraphGap = 1.15, FullLine = 0.8, MinColumnWidth = 12;

    public static void Write(IEnumerable<PdfLine> lines, DocumentBuilder document)
    {
        var rows = new List<Row>();
        foreach (var line in lines)
            Add(rows, line);
        for (int start = 0, end; start < rows.Count; start = end)
        {
            var isTable = rows[start].Count > 1;
            end = rows.FindIndex(start, row => row.Count > 1 != isTable) is >= 0 and var next ? next : rows.Count;
            if (!isTable)
                WriteParagraphs([.. rows[start..end].Select(row => row[0][0])], document);
            else if (AreColumns(rows[start..end]))
                WriteParagraphs([.. Enumerable.Range(0, rows[start].Count).SelectMany(i => rows[start..end].SelectMany(row => row[i]))], document);
            else if (end - start > 1)
                document.Table(Aligned(rows[start..end]));
            else   // a running head, a numbered heading, or two short columns
                document.Paragraph(string.Join(' ', rows[start].Select(Join)));
        }
    }

    /// <summary>A line of running text is a row with one cell.</summary>
    private static void Add(List<Row> rows, PdfLine line)
    {
        if (rows is [.., [.., var before, var cell] row])
        {
            var isClear = before.TrueForAll(other => other.Overlap(line) <= 0);
            if (isClear && cell[^1].Overlap(line) > 0 && Spacing(cell[^1], line) is > 0 and < CellSpacing)
                cell.Add(line);
            else if (row.SelectMany(lines => lines).ToList() is var all && all.TrueForAll(other => other.Overlap(line) <= 0) && IsLevel(all, line))
                row.Add([line]);
            else
                rows.Add([[line]]);
            return;
        }
        // The lines so far turn out to be a first cell if this one stands beside them.
        Cell first = [];
        while (first.Count <= MaxCellLines && rows.ElementAtOrDefault(rows.Count - first.Count - 1) is [[var other]] && other.Overlap(line) <= 0
            && (first is [] || (Spacing(other, first[0]) > 0 && (Spacing(other, line) < 0.5 || IsWrapped(other, first[0])))))
            first.Insert(0, other);
        var isCell = first.Count is > 0 and <= MaxCellLines && IsLevel(first, line);
        if (isCell)
            rows.RemoveRange(rows.Count - first.Count, first.Count);
        rows.Add(isCell ? [first, [line]] : [[line]]);
    }

    private static double Spacing(PdfLine above, PdfLine below) => (below.Y - above.Y) / below.Size;

    private static bool IsWrapped(PdfLine above, PdfLine below) =>
        Spacing(above, below) < TightSpacing && Math.Abs(above.Size - below.Size) + Math.Abs(above.Left - below.Left) < 1;

    /// <summary>A few programs draw a page's columns line by line. Unlike a table's cells, nearly all those lines are equally long.</summary>
    private static bool AreColumns(List<Row> rows) => rows.Count > MaxCellLines && rows.TrueForAll(row => row.Count == rows[0].Count)
        && rows.Count(row => row.Exists(cell => cell.Count > 1)) <= 1
        && Enumerable.Range(0, rows[0].Count).All(i => rows.Max(row => row[i][0].Width) is var width
        && rows.Average(row => IsFull(row[i][0], width) ? 1 : 0) > 0.7);

    private static bool IsFull(PdfLine line, double width) => line.Width > Math.Max(FullLine * width, MinColumnWidth * line.Size);

    private static bool IsLevel(Cell lines, PdfLine line) =>
        lines.Exists(other => Spacing(other, line) < 0.8) && lines.Exists(other => Spacing(other, line) > -MaxCellLines / 2);

    /// <summary>An empty cell draws nothing, so the cells of a shorter row take the columns that they stand in.</summary>
    private static IEnumerable<string[]> Aligned(List<Row> rows)
    {
        var columns = rows.MaxBy(row => row.Count)!;
        foreach (var row in rows)
        {
            var (cells, column) = (Enumerable.Repeat("", columns.Count).ToArray(), -1);
            foreach (var (i, cell) in row.Index())
            {
                column = Enumerable.Range(column + 1, columns.Count - row.Count + i - column).MaxBy(place => columns[place][0].Overlap(cell[0]));
                cells[column] = Join(cell);
            }
            yield return cells;
        }
    }

    private static void WriteParagraphs(List<PdfLine> lines, DocumentBuilder document)
    {
        var spacings = lines.Zip(lines.Skip(1), Spacing).ToList();
        // The lower quartile, since short paragraphs may outnumber wrapped lines, and a listing may be set tighter than the text.
        var usual = spacings.Where(spacing => spacing is > 0.9 and < WidestSpacing).Order().ToList() is [_, ..] near
            ? near[near.Count / 4] : TightSpacing;
        for (int start = 0, end = 1; end <= lines.Count; end++)
            if (end == lines.Count || Math.Abs(lines[end].Size / lines[end - 1].Size - 1) > 0.1 || spacings[end - 1] > usual * ParagraphGap
                || (spacings[end - 1] < 0 && !char.IsLower(lines[end].Text[0])))   // a sentence may go on in the next column
            {
                document.Paragraph(Join(lines[start..end]));
                start = end;
            }
    }

    /// <summary>A line that was full goes on in the next. Others keep their end, as in an address or a list.</summary>
    private static string Join(Cell lines)
    {
        var (text, width) = (new StringBuilder(lines[0].Text), lines.Max(line => line.Width));
        foreach (var (last, line) in lines.Zip(lines.Skip(1)))
        {
            if (Hyphenated().IsMatch(last.Text))
                text.Length -= char.IsLower(line.Text[0]) ? 1 : 0;
            else if (!IsFull(last, width) || PdfLines.Marker().IsMatch(line.Text))
                text.Append('\n');
            else if (!PdfLines.IsUnspaced(last.Text[^1]) && !PdfLines.IsUnspaced(line.Text[0]))
                text.Append(' ');
            text.Append(line.Text);
        }
        return text.ToString();
    }

    [GeneratedRegex(@"\p{L}[-\xad\u2010]$", RegexOptions.RightToLeft)]
    private static partial Regex Hyphenated();
}
