using System.Text;
using System.Text.Json.Nodes;
using CsvHelper;
using Mesh.Platform.Files;

namespace Mesh.Tool.Batches;

/// <summary>A CSV or JSON Lines file. Each use reads it again, so that no rows are held in memory.</summary>
internal sealed class RowFile
{
    public const int MaxRows = 50_000, MaxBytes = 200 << 20;
    private static readonly UTF8Encoding Strict = new(true, throwOnInvalidBytes: true);
    private readonly DateTime _written;

    public RowFile(string path, Action<string> warn)
    {
        (Name, _written) = (path, File.GetLastWriteTimeUtc(path));
        if (!File.Exists(path) || new FileInfo(path).Length is 0 or > MaxBytes || Path.GetExtension(path) is ".xlsx" or ".xls" or ".ods")
            throw ToolException.Usage(!File.Exists(path) ? $"There is no file '{path}'."
                : $"{path} must be CSV or JSON Lines, not empty, and of at most {MaxBytes >> 20} MiB.");
        try
        {
            FirstLine = File.ReadLines(path, Strict).FirstOrDefault(line => !string.IsNullOrWhiteSpace(line)) ?? "";
            Header = FirstLine.Contains('\0') ? throw new DecoderFallbackException()
                : IsJson ? [.. Read().SelectMany(row => row.Cells, (_, cell) => cell.Key).Distinct()] : ReadHeader(warn);
        }
        catch (DecoderFallbackException)
        {
            Files.Read(() => TextFile.Read(path, MaxBytes));   // refuses it, with the cause and the line
            throw ToolException.Usage($"{path} is not in UTF-8. Save it as UTF-8.");
        }
        Columns = IsJson ? Header : Unique(Header.Select((name, i) => name.Trim() is "" ? $"column_{i + 1}" : name.Trim()), []);
    }

    public string Name { get; }
    public string FirstLine { get; }
    public char Separator { get; private set; } = ',';
    public string[] Header { get; }
    public string[] Columns { get; } = [];
    public bool IsJson => FirstLine.TrimStart() is ['{', ..] or ['['] or ['[', '{', ..];
    public string Unit => IsJson ? "line" : "row";

    public static string[] Unique(IEnumerable<string> names, HashSet<string> taken) =>
        [.. names.Select(name => Enumerable.InfiniteSequence(2, 1).Select(n => $"{name}_{n}").Prepend(name).First(taken.Add))];

    /// <summary>The rows that are not blank, with their numbers in a spreadsheet or an editor.</summary>
    public IEnumerable<Row> Read() => File.GetLastWriteTimeUtc(Name) != _written
        ? throw ToolException.Refused($"{Name} was changed meanwhile. The batch has the answers to its earlier rows.")
        : (IsJson ? File.ReadLines(Name, Strict).Index().Where(line => !string.IsNullOrWhiteSpace(line.Item)).Select(Parse)
            : Records().Skip(1).Select(row => new Row(row.Number, new(Columns.Zip(row.Cells, Cell)))))
        .Select((row, i) => i < MaxRows ? row : throw ToolException.Usage($"A batch has at most {MaxRows:N0} rows. Split {Name}."));

    private string[] ReadHeader(Action<string> warn)
    {
        var header = Records().FirstOrDefault().Cells ?? [];
        var (row, width) = Records().Select(one => (one.Number, Width: Array.FindLastIndex(one.Cells, cell => cell != "") + 1))
            .Take(MaxRows + 1).DefaultIfEmpty().MaxBy(one => one.Width);
        if (width > header.Length)
            warn($"Row {row} has more cells than the header. They are kept, but check whether a text with '{Separator}' lacks its quotes.");
        return [.. header, .. Enumerable.Repeat("", Math.Max(0, width - header.Length))];
    }

    private IEnumerable<(int Number, string[] Cells)> Records()
    {
        using var reader = CsvReader.Create(new StreamReader(Name, Strict), new CsvReaderOptions
        {
            Separator = FirstLine.AsSpan().ContainsAny(",;\t|\"") ? null : '\x1f',   // in a single column, a comma is text
            HasHeader = false,
            SkipEmptyLines = false,
            TrackLineNumbers = true,
            // A quote within a cell, as in 24", can mean only itself.
            OnMalformedRecord = row => _ = row.Reason == CsvMalformedReason.StrayQuote && !row.RawRecord.Contains('\n') ? 0
                : throw ToolException.Usage($"{Name}, line {row.LineNumber}: a quote is not closed, or not written as \"\"."),
        });
        Separator = reader.Separator is '\x1f' ? ',' : reader.Separator;
        for (var number = 1; reader.Read(); number++)
            if (Enumerable.Range(0, reader.FieldCount).Select(reader.GetString).ToArray() is var cells && cells.Any(c => c.Trim() != ""))
                yield return (number, cells);
    }

    private static KeyValuePair<string, JsonNode?> Cell(string column, string text) => new(column, text);

    private Row Parse((int Index, string Text) line) => Row.Parse(line.Text) is JsonObject cells ? new(line.Index + 1, cells, line.Text)
        : throw ToolException.Usage($"{Name}, line {line.Index + 1} is not one valid JSON object.");
}
