using System.Globalization;
using System.Text.Json;
using Mesh.Platform.Files;

namespace Router.Api.Features.Requests.Storage;

/// <summary>A file of records that ended on one day, one JSON object a line. It only grows, and is deleted whole.</summary>
/// <param name="Day">In UTC.</param>
/// <param name="First">The number of its first record.</param>
internal sealed record Segment(string Folder, bool IsBackground, DateOnly Day, long First)
{
    public const int MaxRecords = 500, MaxBytes = 1 << 20;

    public string FilePath { get; } = Path.Combine(
        Folder, string.Create(CultureInfo.InvariantCulture, $"{(IsBackground ? "background" : "users")}.{Day:O}.{First}.jsonl"));

    /// <returns>Null: it is some other file.</returns>
    public static Segment? Of(string path) =>
        Path.GetFileName(path).Split('.') is [("users" or "background") and var kind, var day, var first, "jsonl"]
        && DateOnly.TryParseExact(day, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date)
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new(Path.GetDirectoryName(path)!, kind == "background", date, number)
            : null;

    /// <returns>The length of the file.</returns>
    public long Append(StoredRequest request)
    {
        using var file = File.OpenHandle(FilePath, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var (length, last) = (RandomAccess.GetLength(file), new byte[1]);
        var isTorn = length > 0 && RandomAccess.Read(file, last, length - 1) == 1 && last[0] != '\n';
        byte[] line = [.. isTorn ? "\n"u8 : [], .. JsonSerializer.SerializeToUtf8Bytes(request, StoredJson.Default.StoredRequest), (byte)'\n'];
        RandomAccess.Write(file, line, length);
        return length + line.Length;
    }

    /// <summary>Skips damaged lines. A file that is gone or unreadable has no records.</summary>
    public List<StoredRequest> Read(bool withCounts) => BestEffort.Try(() =>
    {
        using var file = new FileStream(FilePath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var lines = new StreamReader(file);
        var (found, isOurs) = (new List<StoredRequest>(), file.Length <= 2 * MaxBytes);
        // A line is there twice if its first write failed at the very end.
        while (isOurs && lines.ReadLine() is { } line)
            if (Parse(line, withCounts) is { Owner: not null, Record: { Id: not null, Model: not null } record } one
                && record.Number > (found is [.., var before] ? before.Record.Number : 0))
                found.Add(one with { Record = record with { Owner = one.Owner } });
        return found;
    }) ?? [];

    private static StoredRequest? Parse(string line, bool withCounts)
    {
        try
        {
            return withCounts ? JsonSerializer.Deserialize(line, StoredJson.Default.StoredRequest)
                : JsonSerializer.Deserialize(line, StoredJson.Default.BareRequest) is { } bare ? new(bare.Owner, bare.Record) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
