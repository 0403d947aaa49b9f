using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Platform.Files;

namespace Router.Api.Features.Requests.Storage;

internal sealed record OwnedDay(string Owner, DayUse Use);

/// <param name="Through">The last record that is counted. Later ones are counted again from their segments.</param>
internal sealed record StoredDays(int Version, long Through, OwnedDay[]? Days);

/// <summary>What each caller has used on each day of the last year, without background work. For one thread.</summary>
internal sealed class DayTotals(string path, TimeProvider time)
{
    private const int Format = 1, MaxDays = 366, MaxRows = 20_000, MaxBytes = 16 << 20;

    private readonly Dictionary<(string Owner, DateOnly Day), DayUse> _days = [];

    /// <summary>The newest first.</summary>
    public OwnedDay[] Read()
    {
        var oldest = DayOf(time.GetUtcNow()).AddDays(1 - MaxDays);
        var recent = _days.Where(one => one.Key.Day >= oldest).OrderByDescending(one => one.Key.Day);
        return [.. recent.Select(one => new OwnedDay(one.Key.Owner, one.Value))];
    }

    public void Add(StoredRequest request)
    {
        var (record, day) = (request.Record, DayOf(request.Record.At));
        if (record.Background)
            return;
        var sum = _days.GetValueOrDefault((request.Owner, day)) ?? new(day, record.Key, 0, 0, 0, 0) { Door = record.Door };
        var wasRead = record is { CompletionTokens: > 0 } or { Outcome: RequestOutcome.Finished or RequestOutcome.Length };
        _days[(request.Owner, day)] = sum with
        {
            Requests = sum.Requests + 1,
            PromptTokens = sum.PromptTokens + (wasRead ? record.PromptTokens : 0),
            CachedTokens = sum.CachedTokens + (wasRead ? record.CachedTokens : 0),
            CompletionTokens = sum.CompletionTokens + record.CompletionTokens,
        };
        if (_days.Count > MaxRows)
            _days.Remove(_days.Keys.MinBy(key => key.Day));
    }

    /// <returns>See <see cref="StoredDays.Through"/>. 0 for a missing or damaged file, and null for one of a newer release.</returns>
    public long? Load()
    {
        try
        {
            using var json = JsonDocument.Parse(File.Exists(path) ? TextFile.Read(path, MaxBytes) : "{}");
            if (json.RootElement.TryGetProperty("version", out var version) && version.GetDouble() > Format)
                return null;
            var stored = json.Deserialize(StoredJson.Default.StoredDays)!;
            foreach (var (owner, use) in (stored.Days ?? []).Where(day => day is { Owner: not null, Use: not null }).Take(MaxRows))
                _days[(owner, use.Day)] = use;
            return stored.Through;
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException or InvalidDataException)
        {
            return 0;
        }
    }

    public void Save(long through) =>
        DurableFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(new(Format, through, Read()), StoredJson.Default.StoredDays));

    private DateOnly DayOf(DateTimeOffset moment) => DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(moment, time.LocalTimeZone).DateTime);
}
