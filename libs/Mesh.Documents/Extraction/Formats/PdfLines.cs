using System.Text.RegularExpressions;
using Mesh.Documents.Unicode;
using UglyToad.PdfPig.Content;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>A line of a paragraph or of a table's cell.</summary>
/// <param name="Y">Of its baseline. It grows down the page.</param>
/// <param name="Size">Of its font. Distances are multiples of it.</param>
internal sealed record PdfLine(string Text, double Left, double Right, double Y, double Size)
{
    public double Width => Right - Left;

    public double Overlap(PdfLine other) => Math.Min(Right, other.Right) - Math.Max(Left, other.Left);
}

/// <summary>Joins a page's letters to lines, in the order in which they are drawn.</summary>
internal static partial class PdfLines
{
    private const double WordGap = 0.15, CellGap = 1, StretchedGap = 1.6, BaselineShift = 0.6;

    private static readonly Lazy<Dictionary<int, string>> PlainForms = new(() => Forms.Read().Plain);

    public static IEnumerable<PdfLine> Of(IEnumerable<Letter> letters)
    {
        var (glyphs, orientation) = (new List<PdfLine>(), TextOrientation.Horizontal);
        foreach (var letter in letters.Where(letter => letter.Value != ""))
        {
            var glyph = GlyphOf(letter);
            if (glyphs is [.., var last] && (letter.TextOrientation != orientation
                || Math.Abs(glyph.Y - last.Y) > BaselineShift * Math.Max(glyph.Size, last.Size)))
            {
                foreach (var line in Split(glyphs))
                    yield return line;
                glyphs = [];
            }
            glyphs.Add(glyph);
            orientation = letter.TextOrientation;
        }
        foreach (var line in Split(glyphs))
            yield return line;
    }

    /// <summary>Turned so that its baseline is level.</summary>
    private static PdfLine GlyphOf(Letter letter)
    {
        var (start, end) = (letter.StartBaseLine, letter.EndBaseLine);
        var length = double.Hypot(end.X - start.X, end.Y - start.Y);
        var (cos, sin) = letter.TextOrientation == TextOrientation.Horizontal || length == 0
            ? (1, 0) : ((end.X - start.X) / length, (end.Y - start.Y) / length);
        var text = letter.Value.AsSpan().ContainsAnyInRange('\u2e80', '\uffff')
            ? string.Concat(letter.Value.Select(sign => PlainForms.Value.GetValueOrDefault(sign) ?? $"{sign}")) : letter.Value;
        var left = start.X * cos + start.Y * sin;
        return new(text, left, left + length, start.X * sin - start.Y * cos, Math.Max(letter.PointSize, length / 2 / text.Length));
    }

    /// <summary>Splits the glyphs of one baseline at wide gaps.</summary>
    private static IEnumerable<PdfLine> Split(List<PdfLine> glyphs)
    {
        var (runs, right, hasSpace) = (new List<List<PdfLine>>(), double.NegativeInfinity, false);
        foreach (var glyph in glyphs.OrderBy(glyph => glyph.Left))
        {
            if (string.IsNullOrWhiteSpace(glyph.Text))
            {
                hasSpace = true;
                continue;
            }
            // Some programs draw a letter twice to make it bold.
            if (runs is [.., [.., var last]] && last.Text == glyph.Text && last.Overlap(glyph) > 0.7 * last.Width)
                continue;
            var gap = (glyph.Left - right) / glyph.Size;
            if (runs is [] || (gap > (hasSpace ? StretchedGap : CellGap) && !(runs[^1].Count < 6 && Marker().IsMatch(TextOf(runs[^1])))))
                runs.Add([]);
            else if (hasSpace || gap > (IsUnspaced(glyph.Text[0]) || IsUnspaced(runs[^1][^1].Text[^1]) ? 3 * WordGap : WordGap))
                runs[^1].Add(glyph with { Text = " " });
            else if (runs[^1][^1] is var before && char.IsDigit(glyph.Text[0]) && glyph.Size < 0.9 * before.Size
                && before.Y - glyph.Y > 0.2 * before.Size)
                runs[^1].Add(glyph with { Text = "^" });   // or a footnote's mark would turn 10 into 101
            runs[^1].Add(glyph);
            (right, hasSpace) = (Math.Max(right, glyph.Right), false);
        }
        if (IsRightToLeft(glyphs))
            runs.Reverse();
        return runs.Select(run => run.MaxBy(glyph => glyph.Size)! with
        { Left = run[0].Left, Right = run.Max(glyph => glyph.Right), Text = InReadingOrder(run) });
    }

    /// <summary>Of a script that has no spaces between its words: Thai, Lao, Chinese and Japanese.</summary>
    public static bool IsUnspaced(char sign) =>
        sign is (>= '\u0e00' and <= '\u0eff') or (>= '\u3000' and <= '\u9fff') or (>= '\uff00' and <= '\uff60');

    /// <summary>A PDF stores what is seen from left to right. This turns Arabic and Hebrew around, but not numbers or Latin words.</summary>
    private static string InReadingOrder(List<PdfLine> run)
    {
        if (!run.Exists(glyph => Direction(glyph) == 'R'))
            return TextOf(run);
        var isRightToLeft = IsRightToLeft(run);
        if (isRightToLeft)
            run.Reverse();
        foreach (Match island in (isRightToLeft ? LeftToRight() : RightToLeft()).Matches(string.Concat(run.Select(Direction))))
            run.Reverse(island.Index, island.Length);
        return TextOf(run);
    }

    private static string TextOf(List<PdfLine> run) => string.Concat(run.Select(glyph => glyph.Text));

    private static bool IsRightToLeft(List<PdfLine> glyphs) => glyphs.Sum(glyph => Direction(glyph) switch { 'R' => 1, 'L' => -1, _ => 0 }) > 0;

    private static char Direction(PdfLine glyph) => glyph.Text[0] switch
    {
        var sign when char.IsDigit(sign) => 'N',
        '.' or ',' or ':' or '/' or '-' or '\u066b' or '\u066c' => '.',
        >= '\u0590' and <= '\u08ff' => 'R',
        var sign => char.IsLetter(sign) ? 'L' : ' ',
    };

    [GeneratedRegex(@"(N[^RL]*)?L([^R]*L)?|N(\.?N)*")]
    private static partial Regex LeftToRight();

    [GeneratedRegex("R([^LN]*R)?")]
    private static partial Regex RightToLeft();

    /// <summary>A bullet or a list's number, at the start of a line.</summary>
    [GeneratedRegex(@"^([•◦▪●○■–*\p{Co}-]|\(?(\d{1,3}|[a-z])[.)])( |$)")]
    public static partial Regex Marker();
}
