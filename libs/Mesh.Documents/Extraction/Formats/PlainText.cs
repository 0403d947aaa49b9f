using Mesh.Contracts.Documents;
using Mesh.Platform.Files;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>Code and plain text, which stay as they are apart from their line ends.</summary>
internal static class PlainText
{
    private const int MaxPages = 100_000;

    public static Document Read(ReadOnlyMemory<byte> bytes)
    {
        var text = Decode(bytes);
        var pages = text.AsSpan().Count('\f');
        if (pages > MaxPages)
            throw new DocumentException($"The file has more than {MaxPages} pages. Split it.");
        List<Section> sections = [new(0, Math.Min(pages, 1))];
        for (var start = 0; (start = text.IndexOf('\f', start) + 1) > 0;)
            if (sections.Count < pages || !text.AsSpan(start).IsWhiteSpace())
                sections.Add(new(start, sections.Count + 1));
        return new(text, sections);
    }

    /// <summary>UTF-8, or what a byte order mark names. No code page is guessed, because a wrong guess would be silent.</summary>
    public static string Decode(ReadOnlyMemory<byte> bytes)
    {
        string text;
        try
        {
            text = TextFile.Decode(bytes.Span, "");
        }
        catch (InvalidDataException)
        {
            throw bytes.Span.Contains((byte)0) ? Binary() : Refusals.WrongEncoding();
        }
        return text.Contains('\0') ? throw Binary()
            : text.Length > Refusals.MaxCharacters ? throw Refusals.TooLong()
            : string.IsNullOrWhiteSpace(text) ? throw Refusals.Empty()
            : text.TrimStart('\ufeff');
    }

    private static DocumentException Binary() =>
        Refusals.Unsupported("binary, or in an encoding that it does not name", "If it has text, save that as PDF or as UTF-8.");
}
