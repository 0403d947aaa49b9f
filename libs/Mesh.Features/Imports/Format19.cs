using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Mesh.Features.Requests.Storage;
using Mesh.Store;

namespace Mesh.Features.Imports;

/// <summary>The request records of data format 19: <c>days.json</c>, and segments with one <see cref="StoredRequest"/> a line.</summary>
internal static class Format19
{
    private const int MaxSegmentBytes = 2 << 20, MaxDaysBytes = 16 << 20;

    public static string[] FilesIn(string folder) =>
    [
        .. Directory.GetFiles(folder, "days.json"), .. Directory.GetFiles(folder, "users.*.jsonl").Order(StringComparer.Ordinal),
        .. Directory.GetFiles(folder, "background.*.jsonl").Order(StringComparer.Ordinal),
    ];

    /// <summary>Skips what is damaged.</summary>
    public static void Import(Sql sql, string folder, TimeProvider time)
    {
        var files = FilesIn(folder).Select(path => new FileInfo(path)).ToLookup(file => file.Extension);
        var totals = files[".json"].SingleOrDefault() is { Length: <= MaxDaysBytes } days
            ? Parse(File.ReadAllText(days.FullName), StoredJson.Default.StoredDays)
            : null;
        // Release 1.1.0 emptied the totals once it had moved the records, and then deleted these.
        if (totals is { Through: 0, Days: null } && File.Exists(Path.Combine(folder, "requests.db")))
            return;
        var requests = files[".jsonl"].Where(file => file.Length <= MaxSegmentBytes).SelectMany(file => File.ReadLines(file.FullName))
            .Select(line => Parse(line, StoredJson.Default.StoredRequest)).OfType<StoredRequest>()
            .Where(one => one is { Owner: not null, Record: { Id: not null, Model: not null, Number: > 0 } });
        sql.Lock(Tables.RequestDays.Name);
        // A line is there twice if its first write failed at the very end.
        new RequestTable(sql, RequestTable.MaxRecords, time).Add(
            requests.DistinctBy(one => one.Record.Number).OrderBy(one => one.Record.Number),
            new(totals?.Through ?? 0, totals?.Days?.FindAll(day => day is { Owner: not null, Use: not null })));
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
