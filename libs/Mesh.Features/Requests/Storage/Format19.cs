using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Mesh.Platform.Files;

namespace Mesh.Features.Requests.Storage;

/// <summary>Migrates the files of data format 19: <c>days.json</c>, and segments with one <see cref="StoredRequest"/> a line.</summary>
public static class Format19
{
    private const int MaxSegmentBytes = 2 << 20, MaxDaysBytes = 16 << 20;

    /// <summary>With this as its totals, an older release leaves the folder alone.</summary>
    private static ReadOnlySpan<byte> Migrated => """{"version":2}"""u8;

    public static bool IsIn(string folder) => Directory.EnumerateFiles(folder, "*.jsonl").Any()
        || (new FileInfo(Path.Combine(folder, "days.json")) is { Exists: true } days && days.Length != Migrated.Length);

    /// <summary>Skips what is damaged. After a crash it can be repeated, because only a table that never had a record is filled.</summary>
    public static void MoveTo(RequestTable table, string folder)
    {
        var daysPath = Path.Combine(folder, "days.json");
        string[] segments = [.. Directory.GetFiles(folder, "users.*.jsonl"), .. Directory.GetFiles(folder, "background.*.jsonl")];
        var days = new FileInfo(daysPath) is { Exists: true, Length: <= MaxDaysBytes } ? File.ReadAllText(daysPath) : "{}";
        if (table.ReadLast() == 0)
        {
            var totals = Parse(days, StoredJson.Default.StoredDays);
            var requests = segments.Where(path => new FileInfo(path).Length <= MaxSegmentBytes).SelectMany(File.ReadLines)
                .Select(line => Parse(line, StoredJson.Default.StoredRequest)).OfType<StoredRequest>()
                .Where(one => one is { Owner: not null, Record: { Id: not null, Model: not null, Number: > 0 } });
            // A line is there twice if its first write failed at the very end.
            table.Add(
                requests.DistinctBy(one => one.Record.Number).OrderBy(one => one.Record.Number),
                new(totals?.Through ?? 0, totals?.Days?.FindAll(day => day is { Owner: not null, Use: not null })));
        }
        if (!System.Text.Ascii.Equals(Migrated, days))
            DurableFile.Write(daysPath, Migrated.ToArray());
        Array.ForEach(segments, File.Delete);
    }

    private static T? Parse<T>(string json, JsonTypeInfo<T> type) where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(json, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
