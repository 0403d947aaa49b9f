using Mesh.Contracts.Documents;

namespace Mesh.Documents.Search;

/// <summary>Cuts a document into passages. None crosses a page or a heading, and a paragraph stays whole if it fits.</summary>
public static class Passages
{
    /// <summary>The most tokens of a passage, at four characters each, or about one for an ideograph.</summary>
    public const int DefaultTokens = 800;

    private const int TokenSize = 4, IdeographSize = 3;

    /// <summary>Where a text that is too long is cut, the best places first.</summary>
    private static readonly string[][] Breaks = [["\n\n", "\f"], ["\n"], [". ", "? ", "! ", "。", "？", "！", "। "], [" ", "\t", "，", "、"]];

    public static List<Passage> Of(Document document, int maxTokens = DefaultTokens)
    {
        var (passages, max) = (new List<Passage>(), maxTokens * TokenSize);
        foreach (var (i, section) in document.Sections.Index())
        {
            Section? next = i + 1 < document.Sections.Count ? document.Sections[i + 1] : null;
            var text = document.Text[section.Start..(next?.Start ?? document.Text.Length)].Trim();
            if (IsOnlyHeading(text, section.Heading) && next?.Heading.StartsWith(section.Heading, StringComparison.Ordinal) == true)
                continue;
            // Rows mean little without the names of their columns.
            var header = section.IsTable && text.IndexOf('\n') is > 0 and var end && end < max / 2 ? text[..(end + 1)] : "";
            var rest = text[header.Length..];
            var pieces = section.IsTable ? Split(rest, 1, max - header.Length) : Split(rest, 0, max);
            passages.AddRange(Join(rest, pieces, max - header.Length).Select(part => new Passage(header + part, section.Page, section.Heading)));
        }
        return passages;
    }

    private static bool IsOnlyHeading(string text, string heading) =>
        heading.Length > 0 && heading.EndsWith(text.Trim('#', '=', '-', '*', ' ', '\n'), StringComparison.Ordinal);

    /// <summary>Short pieces go on into the next, since a title or a list's item says little alone.</summary>
    private static IEnumerable<string> Join(string text, IEnumerable<Piece> pieces, int max)
    {
        var (start, end, size) = (0, 0, 0);
        foreach (var piece in pieces.Append(new(0, max, true)))
        {
            // The last piece only ends the last passage.
            if (piece.Length == 0 || size + piece.Size > max || size >= (piece.StartsParagraph ? max / 8 : max / 4))
            {
                if (text[start..end].Trim('\n', '\f').TrimEnd() is { Length: > 0 } part)
                    yield return part;
                (start, size) = (end, 0);
            }
            (end, size) = (end + piece.Length, size + piece.Size);
        }
    }

    private static IEnumerable<Piece> Split(string text, int level, int max)
    {
        var starts = true;
        foreach (var part in level < Breaks.Length ? PartsOf(text, Breaks[level]) : text.EnumerateRunes().Select(rune => $"{rune}"))
        {
            var size = part.Sum(letter => letter >= '\u2E80' ? IdeographSize : 1);
            foreach (var piece in size <= max ? [new(part.Length, size, true)] : Split(part, level + 1, max))
            {
                yield return piece with { StartsParagraph = starts && piece.StartsParagraph };
                starts = false;
            }
            starts = level == 0;
        }
    }

    /// <summary>Each part keeps the break at its end.</summary>
    private static IEnumerable<string> PartsOf(string text, string[] breaks)
    {
        var start = 0;
        for (var i = 0; i < text.Length; i++)
            foreach (var mark in breaks)
                if (i >= start && text[i] == mark[0] && text.AsSpan(i).StartsWith(mark))
                    yield return text[start..(start = i + mark.Length)];
        if (start < text.Length)
            yield return text[start..];
    }

    private readonly record struct Piece(int Length, int Size, bool StartsParagraph);
}
