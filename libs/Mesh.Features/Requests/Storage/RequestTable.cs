using System.Data.Common;
using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Store;

namespace Mesh.Features.Requests.Storage;

/// <summary>The records, and what each caller has used on each day. Its SQL runs on SQLite and PostgreSQL. For one thread.</summary>
/// <param name="maxRecords">Of users. Background work has a tenth of that for itself, so it pushes no user's record out.</param>
public sealed class RequestTable(Sql sql, int maxRecords, TimeProvider time)
{
    public const int MaxRecords = 20_000;

    /// <summary>Checking the size reads a whole index, so it waits for this much new JSON.</summary>
    public const int TrimBytes = 64 << 10;

    private const int MaxDays = 366, MaxDayRows = 20_000, MaxMeanBytes = 2100;

    /// <summary>Of one statement. Each statement is a round trip to PostgreSQL, but SQLite binds many parameters slowly.</summary>
    private const int MaxRows = 16;

    /// <summary>Bytes that were added since the size was checked.</summary>
    public long Untrimmed { get; set; } = TrimBytes;

    /// <summary>The highest number that was ever given.</summary>
    public long ReadLast() => sql.Number($"SELECT number FROM request_counter");

    /// <summary>Adds all or nothing. A record keeps its number unless that was given already.</summary>
    /// <param name="totals">They are added too, and the records that they include are not counted again.</param>
    public void Add(IEnumerable<StoredRequest> requests, StoredDays? totals = null) => sql.InTransaction(() =>
    {
        var (last, numbered, days) = (ReadLast(), new List<StoredRequest>(), new List<OwnedDay>(totals?.Days ?? []));
        foreach (var (owner, record, counts) in requests)
        {
            last = Math.Max(last + 1, record.Number);
            numbered.Add(new(owner, record with { Number = last }, counts));
            if (record.Background || record.Number <= totals?.Through)
                continue;
            days.Add(new(owner, UseOf(record, 1)));
        }
        Insert(numbered);
        AddDays(days);
        sql.Run($"UPDATE request_counter SET number = {Math.Max(last, totals?.Through ?? 0)}");
    });

    public bool Has(StoredRequest request) => Count(new(request.Record.At, request.Record.At, Owner: request.Owner, Id: request.Record.Id)) > 0;

    /// <summary>Deletes what is too much, and the old days.</summary>
    public void Trim()
    {
        if (Untrimmed < TrimBytes)
            return;
        sql.Run($"DELETE FROM request_days WHERE day <= {DayOf(time.GetUtcNow()).DayNumber - MaxDays}");
        foreach (var (isBackground, max) in new[] { (false, maxRecords), (true, maxRecords / 10) })
            sql.Run($"""
                DELETE FROM requests WHERE background = {isBackground} AND number <= (SELECT MAX(number) FROM (
                    SELECT number, COUNT(*) OVER newer AS records, SUM(bytes) OVER newer AS total FROM requests
                    WHERE background = {isBackground} WINDOW newer AS (ORDER BY number DESC)) AS sizes
                WHERE records > {max} OR total > {max * MaxMeanBytes})
                """);
        sql.Run($"""
            DELETE FROM request_days WHERE (day, owner) <=
                (SELECT day, owner FROM request_days ORDER BY day DESC, owner DESC LIMIT 1 OFFSET {MaxDayRows})
            """);
        Untrimmed = 0;
    }

    public int Count(RequestFilter filter) => (int)sql.Number($"SELECT COUNT(*) FROM requests WHERE {filter.Where}");

    public List<RequestRecord> Read(RequestFilter filter, RequestOrder order, long limit, int offset)
    {
        FormattableString columns = order switch
        {
            RequestOrder.Oldest => $"arrived, number",
            RequestOrder.Slowest => $"seconds DESC, number DESC",
            RequestOrder.Stored => $"number",
            _ => (FormattableString)$"number DESC",
        };
        return sql.Query(
            $"SELECT owner, record FROM requests WHERE {filter.Where} ORDER BY {columns} LIMIT {limit} OFFSET {offset}",
            RecordOf);
    }

    /// <summary>Among users' records. With the filter's own condition for that, SQLite would sort them all.</summary>
    public DateTimeOffset? FindArrival(RequestFilter filter, int place, bool fromEnd) => sql.Query<DateTimeOffset?>($"""
        SELECT arrived FROM requests WHERE {filter.Where} AND NOT background
        ORDER BY arrived {Sql.Raw(fromEnd ? "DESC" : "ASC")} LIMIT 1 OFFSET {place - 1}
        """, row => new DateTimeOffset(row.GetInt64(0), TimeSpan.Zero)).SingleOrDefault();

    public List<TokenCounts> ReadCounts(RequestFilter filter, DateTimeOffset endedSince) => sql.Query(
        $"SELECT counts FROM requests WHERE {filter.Where} AND ended >= {endedSince.UtcTicks} ORDER BY number",
        row => CountsOf(row.GetString(0)));

    /// <summary>The newest first. Without an owner, a key that was made anew under its name has one row.</summary>
    public List<DayUse> ReadDays(string? owner, string? key) => sql.Query($"""
        SELECT day, key_name, door, SUM(requests), SUM(prompt), SUM(cached), SUM(completion) FROM request_days
        WHERE {new RequestFilter(Owner: owner, Key: key).Where} GROUP BY day, key_name, door ORDER BY day DESC, key_name NULLS FIRST, door
        """, UseOf);

    /// <summary>Deletes the home's record with this <see cref="RequestRecord.DoorId"/>, and takes it out of its day.</summary>
    public void DeleteTakenOver(string owner, string doorId) => sql.InTransaction(() =>
    {
        var pattern = $"%\"door_id\":\"{doorId}\"%";
        AddDays(sql.Query(
            $"DELETE FROM requests WHERE owner = {owner} AND background = {false} AND record LIKE {pattern} RETURNING owner, record",
            row => new OwnedDay(owner, UseOf(RecordOf(row), -1))));
    });

    private static RequestRecord RecordOf(DbDataReader row) =>
        JsonSerializer.Deserialize(row.GetString(1), StoredJson.Default.RequestRecord)! with { Owner = row.GetString(0) };

    private static TokenCounts CountsOf(string json) => JsonSerializer.Deserialize(json, StoredJson.Default.TokenCounts)!;

    private static DayUse UseOf(DbDataReader row) =>
        new(DateOnly.FromDayNumber(row.GetInt32(0)), row[1] as string, row.GetInt64(3), row.GetInt64(4), row.GetInt64(5), row.GetInt64(6))
        { Door = row.GetBoolean(2) };

    /// <param name="sign">-1 takes it back.</param>
    private DayUse UseOf(RequestRecord record, int sign)
    {
        var wasRead = record is { CompletionTokens: > 0 } or { Outcome: RequestOutcome.Finished or RequestOutcome.Length };
        var (prompt, cached) = wasRead ? (record.PromptTokens, record.CachedTokens) : (0, 0);
        return new(DayOf(record.At), record.Key, sign, sign * prompt, sign * cached, sign * record.CompletionTokens) { Door = record.Door };
    }

    private static IEnumerable<FormattableString> MachinesOf(RequestRecord record) => record.Replicas
        .SelectMany<ReplicaWork, string?>(work => [work.Machine, work.HostName, .. work.Stages?.Select(stage => stage.Machine) ?? []])
        .OfType<string>().Distinct().Select<string, FormattableString>(machine => $"({record.Number}, {machine})");

    private void Insert(List<StoredRequest> requests)
    {
        foreach (var rows in requests.Select(RowOf).Chunk(MaxRows))
            sql.Run($"""
                INSERT INTO requests (number, id, request_id, owner, key_name, model, background, arrived, ended, seconds, bytes, record, counts)
                VALUES {rows}
                """);
        foreach (var rows in requests.SelectMany(one => MachinesOf(one.Record)).Chunk(MaxRows))
            sql.Run($"INSERT INTO request_machines (number, machine) VALUES {rows}");
    }

    private FormattableString RowOf(StoredRequest request)
    {
        var (owner, record, counts) = request;
        var json = JsonSerializer.Serialize(record, StoredJson.Default.RequestRecord);
        var countsJson = counts is null ? null : JsonSerializer.Serialize(counts, StoredJson.Default.TokenCounts);
        var bytes = json.Length + (countsJson?.Length ?? 0);
        Untrimmed += bytes;
        return $"""
            ({record.Number}, {record.Id}, {record.RequestId}, {owner}, {record.Key}, {RequestFilter.ColumnOf(record.Model)},
                {record.Background}, {record.At.UtcTicks}, {counts?.Ended.UtcTicks}, {record.TotalSeconds}, {bytes}, {json}, {countsJson})
            """;
    }

    /// <summary>PostgreSQL changes a row only once in a statement, so each day is summed first.</summary>
    private void AddDays(List<OwnedDay> days) => Tables.RequestDays.Insert(sql, days.GroupBy(day => (day.Use.Day, day.Owner), day => day.Use,
        (key, uses) => new Row
        {
            ["day"] = key.Day.DayNumber,
            ["owner"] = key.Owner,
            ["key_name"] = uses.First().Key,
            ["door"] = uses.First().Door,
            ["requests"] = uses.Sum(use => use.Requests),
            ["prompt"] = uses.Sum(use => use.PromptTokens),
            ["cached"] = uses.Sum(use => use.CachedTokens),
            ["completion"] = uses.Sum(use => use.CompletionTokens),
        }));

    private DateOnly DayOf(DateTimeOffset moment) => DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(moment, time.LocalTimeZone).DateTime);
}

public enum RequestOrder { Newest, Oldest, Slowest, Stored }
