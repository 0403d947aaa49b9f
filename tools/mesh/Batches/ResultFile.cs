using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using CsvHelper;
using Mesh.Platform.Files;

namespace Mesh.Tool.Batches;

/// <summary>The input's rows with their answers. It takes the place of an earlier result only when it is whole.</summary>
internal sealed class ResultFile(string name, BatchRequests requests)
{
    private readonly string _path = Links.RealPath(Path.GetFullPath(name)), _kind = Path.GetExtension(name).ToLowerInvariant();
    private readonly string[] _added = RowFile.Unique([.. requests.Properties ?? ["answer"], "error"], [.. requests.Input.Columns]);

    public string Unfinished => $"{_path}.unfinished";

    /// <summary>Finds now what would fail after a night's work.</summary>
    public void Check()
    {
        if (_path.Equals(Links.RealPath(Path.GetFullPath(requests.Input.Name)), StringComparison.OrdinalIgnoreCase))
            throw ToolException.Usage("--out names the input. Choose another file.");
        if (_kind is not ".jsonl" && (requests.Prompt is null || _kind is not (".csv" or ".tsv")))
            throw ToolException.Usage($"--out must end with {(requests.Prompt is null ? "" : ".csv, .tsv or ")}.jsonl.");
        File.Create(Unfinished, 1, FileOptions.DeleteOnClose).Dispose();
        if (Path.Exists(_path))
            File.OpenWrite(_path).Dispose();
    }

    /// <returns>A sentence on the rows that failed; null if none did.</returns>
    public async Task<string?> WriteAsync(IAsyncEnumerable<(Row Row, JsonNode? Result)> rows)
    {
        var (input, failed, first, isJson) = (requests.Input, 0, (string?)null, _kind == ".jsonl");
        var separator = _kind == ".tsv" ? '\t' : input.Separator;
        var hint = _kind == ".csv" && input.FirstLine == $"sep={separator}" ? $"{input.FirstLine}\r\n" : "";
        // Excel needs a byte order mark. It reads tabs in a .csv, and a "sep=" line after the mark, only in UTF-16.
        var encoding = hint != "" || (_kind, separator) is (".csv", '\t') ? Encoding.Unicode : (Encoding)new UTF8Encoding(!isJson);
        using (var text = new StreamWriter(File.Create(Unfinished, 1 << 18, FileOptions.WriteThrough), encoding))
        using (var csv = CsvWriter.Create(text, new CsvWriterOptions { Separator = separator }, leaveOpen: true))
        {
            text.Write(hint);
            if (!isJson)
                csv.WriteRecord((string[])[.. input.Header, .. _added]);
            await foreach (var (row, result) in rows)
            {
                var (answer, error) = requests.Read(result);
                if (error is not null && failed++ == 0)
                    first = $"{input.Unit} {row.Number}: {error}";
                foreach (var (column, cell) in _added.Zip([.. requests.Properties?.Select(key => answer?[key]) ?? [answer], error]))
                    row.Cells[column] = cell?.DeepClone();
                if (!isJson)
                    csv.WriteRecord((string[])[.. input.Columns.Select(row.Cell), .. _added.Select(key => Safe(row.Cells[key]))]);
                else if ((requests.Prompt is null ? result : row.Cells) is { } line)
                    text.Write($"{Row.TextOf(line)}\n");
            }
        }
        File.Move(Unfinished, _path, overwrite: true);
        return first is null ? null : $"{Requests.RecordWords.Count(failed, "row")} failed, which --retry runs again. The first is {first}";
    }

    /// <summary>A spreadsheet would run such a text as a formula. The writer's own guard would change the user's cells too.</summary>
    private static string Safe(JsonNode? cell) => Row.TextOf(cell) is var text && cell?.GetValueKind() == JsonValueKind.String
        && (text is ['\t' or '\r', ..] || text.TrimStart() is ['=' or '+' or '-' or '@', ..]) ? $"'{text}" : text;
}
