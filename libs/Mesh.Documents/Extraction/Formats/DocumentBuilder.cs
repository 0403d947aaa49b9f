using System.Text;
using System.Text.RegularExpressions;
using Mesh.Contracts.Documents;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>Writes headings, paragraphs and tables as a <see cref="Document"/>, so that all formats read alike.</summary>
internal sealed partial class DocumentBuilder
{
    /// <summary>Every section and passage repeats its headings, and people also give whole paragraphs a heading's style.</summary>
    private const int MaxHeadingLength = 200;

    private const int MaxSections = 200_000, MaxRowsAboveHeader = 20;

    private readonly StringBuilder _text = new();
    private readonly List<Section> _sections = [];
    private readonly List<(int Level, string Text)> _headings = [];
    private string _heading = "";
    private int _page, _headingCharacters;

    public static string OneLine(string text) => Spaces().Replace(Invisible().Replace(text, ""), " ").Trim();

    public void Page(Action write)
    {
        _page++;
        _headings.Clear();
        _heading = "";
        Verbatim("", startsSection: true);
        write();
        Verbatim("\f");
    }

    /// <param name="written">The heading as it stands in the text, if that is more than its words.</param>
    public void Heading(int level, string text, string? written = null)
    {
        if ((text = OneLine(text)) == "" && written is null)
            return;
        _headings.RemoveAll(above => above.Level >= level);
        if (text != "")
            _headings.Add((level, text.Length <= MaxHeadingLength ? text
                : text[..(MaxHeadingLength - (char.IsLowSurrogate(text[MaxHeadingLength]) ? 1 : 0))]));
        _heading = string.Join(" > ", _headings.Select(heading => heading.Text));
        Verbatim(written ?? $"{text}\n\n", startsSection: true);
    }

    public void Paragraph(string text)
    {
        if (!string.IsNullOrWhiteSpace(text = Invisible().Replace(text.ReplaceLineEndings("\n"), "")))
            Verbatim($"{text.TrimStart('\n').TrimEnd()}\n\n");
    }

    /// <summary>Empty rows are left out. A title or a note above the header becomes a paragraph.</summary>
    public void Table(IEnumerable<IEnumerable<string>> rows)
    {
        var isFirst = true;
        foreach (var chunk in rows.Select(row => row.Select(OneLine).ToArray()).Where(row => Filled(row) > 0).Chunk(MaxRowsAboveHeader))
        {
            var most = isFirst ? chunk.Max(Filled) : 0;
            var header = Array.FindIndex(chunk, row => Filled(row) * 2 > most);
            foreach (var row in chunk[..header])
                Paragraph(Filled(row) == 1 ? string.Concat(row) : Line(row));
            foreach (var row in chunk[header..])
            {
                Verbatim(Line(row), isTable: true, startsSection: isFirst);
                isFirst = false;
            }
        }
        if (!isFirst)
            Verbatim("\n", isTable: true);

        static int Filled(string[] row) => row.Count(cell => cell != "");
        static string Line(string[] row) =>
            $"| {string.Join(" | ", row.Take(Array.FindLastIndex(row, cell => cell != "") + 1).Select(cell => cell.Replace("|", @"\|")))} |\n";
    }

    public void Verbatim(string text, bool isTable = false, bool startsSection = false)
    {
        if (_sections is [] || startsSection || (_sections[^1].IsTable != isTable && !string.IsNullOrWhiteSpace(text)))
        {
            if (_sections is [.., var last] && last.Start == _text.Length)
                _sections.RemoveAt(_sections.Count - 1);
            _sections.Add(new(_text.Length, _page, _heading, isTable));
            _headingCharacters += _heading.Length;
        }
        if (_sections.Count > MaxSections || _headingCharacters > Refusals.MaxCharacters)
            throw new DocumentException("The file has too many pages, headings and tables. Split it.");
        if (_text.Append(text).Length > Refusals.MaxCharacters)
            throw Refusals.TooLong();
    }

    public Document Build(string? warning = null) => _text.ToString() is var text && !string.IsNullOrWhiteSpace(text)
        ? new(text, _sections) { Warning = warning }
        : throw new DocumentException("The file has no text. If it has pictures of text, run text recognition (OCR) on it first.");

    [GeneratedRegex(@"\s{2,}|[^\S ]")]
    private static partial Regex Spaces();

    /// <summary>A terminal's colours, control characters, and soft hyphens, which would keep a search from finding their words.</summary>
    [GeneratedRegex(@"\e\[[\d;]*m|[\0-\x08\x0e-\x1f\x7f\xad\ufeff]")]
    private static partial Regex Invisible();
}
