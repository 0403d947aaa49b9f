using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using CsvHelper;
using Mesh.Platform.Entries;

namespace Mesh.Tool.Texts;

/// <summary>Questions in a table, as spreadsheets save it. A row becomes the entry that JSON Lines would have, so both are checked alike.</summary>
internal static partial class CsvEntries
{
    /// <summary>A title, notes or Excel's "sep=" line may stand above the header.</summary>
    private const int MaxRowsAbove = 20;

    /// <summary>Whether the text is not meant as JSON.</summary>
    public static bool IsTable(string text)
    {
        foreach (var line in text.AsSpan().EnumerateLines())
            if (line.Trim().TrimStart('\ufeff') is [not ('#' or '/'), ..] first)
                return first[0] is not ('[' or '{');
        return false;
    }

    /// <summary>Excel's plain "CSV" is in the system's code page. Null if the bytes are no table, or do not look like Windows-1252.</summary>
    public static string? FromWindows1252(byte[] bytes) =>
        CodePagesEncodingProvider.Instance.GetEncoding(1252)!.GetString(bytes).Replace("\r\n", "\n").Replace('\r', '\n') is var text
        && IsTable(text) && !OtherEncoding().IsMatch(text) ? text : null;

    /// <exception cref="InvalidDataException">The message names the file, the line and what is wrong.</exception>
    public static IEnumerable<JsonLine> Read(string text, string name, EntryForm form)
    {
        var (separator, start, header) = FindHeader(text, name, form);
        string[] columns = ["question", .. form.Answers, "label"];
        if (Array.Find(columns, column => header.Count(column.Equals) > 1) is { } twice)
            throw new InvalidDataException($"'{name}', line {start} has two columns named \"{twice}\". Rename one.");
        foreach (var (line, cells, fault) in RowsOf(text, separator).Where(row => row.Line > start && !row.Cells.Select(NameOf).SequenceEqual(header)))
        {
            var place = $"'{name}', line {line} is not a valid {form.Kind}";
            if (fault is not null)
                throw new InvalidDataException($"{place}: {fault}");
            if (cells.Skip(header.Length).Any(cell => cell.Length > 0))
                throw new InvalidDataException($"{place}: it has {cells.Length} cells, and the header has {header.Length}. Put quotes around a text that contains the separator.");
            var entry = new JsonObject();
            foreach (var (i, column) in header.Index().Where(one => columns.Contains(one.Item)))
                entry[column] = column == "label" ? NameOf(cells.ElementAtOrDefault(i) ?? "") : cells.ElementAtOrDefault(i) ?? "";
            yield return new(JsonElement.Parse(entry.ToJsonString()), place, form.Header);
        }
    }

    /// <summary>The header tells the separator. Counting would not, because sentences are full of commas.</summary>
    private static (char Separator, long Line, string[] Names) FindHeader(string text, string name, EntryForm form)
    {
        foreach (var separator in text is ['s', 'e', 'p', '=', > '"' and <= '~' and var named, '\n', ..] ? $"{named},;\t|" : ",;\t|")
            foreach (var row in RowsOf(text, separator).Take(MaxRowsAbove + 1))
                if (Array.ConvertAll(row.Cells, NameOf) is var names && names.Contains("question") && names.Any(form.Answers.Contains))
                    return (separator, row.Line, names);
        throw new InvalidDataException($"'{name}' is not JSON Lines, and has no CSV header with the columns \"question\" and "
            + $"\"{form.Answers[0]}\" (or \"{form.Answers[1]}\"). Name them in line 1: {form.Header}");
    }

    private static string NameOf(string cell) => cell.Trim('\ufeff').ToLowerInvariant();

    /// <summary>The rows that are not blank.</summary>
    private static IEnumerable<(long Line, string[] Cells, string? Fault)> RowsOf(string text, char separator)
    {
        var faults = new Dictionary<long, string?>();
        using var reader = CsvReader.Create(new StringReader(text), new CsvReaderOptions
        {
            Separator = separator,
            HasHeader = false,
            TrimWhitespace = true,
            TrackLineNumbers = true,
            OnMalformedRecord = row => faults[row.LineNumber] = row.Reason switch
            {
                // As in: a 24" screen. It can mean only itself.
                CsvMalformedReason.StrayQuote when !row.RawRecord.Contains('\n') => null,
                CsvMalformedReason.UnterminatedQuote => "a cell has no closing quote.",
                _ => "a closing quote is missing, or a quote in a cell is not written as \"\".",
            },
        });
        while (Next())
            if (Enumerable.Range(0, reader.FieldCount).Select(i => reader.GetString(i).Trim()).ToArray() is var cells && cells.Any(cell => cell.Length > 0))
                yield return (reader.LineNumber, cells, faults.GetValueOrDefault(reader.LineNumber));

        bool Next()
        {
            try
            {
                return reader.Read();
            }
            catch (CsvFormatException fault)
            {
                throw new InvalidDataException($"The table cannot be read at line {fault.LineNumber}: {fault.Message}", fault);
            }
        }
    }

    /// <summary>Control characters, whole words of accents (another script), pieces of UTF-8, and signs or capitals in a word (DOS, Mac, Central Europe).</summary>
    [GeneratedRegex(@"[\0\x80-\x9f]|[\xa1-\xff-[«»¿¡]]{4}|^ï»¿|[ÂÃ][\x80-\xbf]|â€|[a-z][ŠŽŸŒƒˆ˜]|[a-z][‚„†‡‰¢£¤¥³¹¿][a-z]")]
    private static partial Regex OtherEncoding();
}
