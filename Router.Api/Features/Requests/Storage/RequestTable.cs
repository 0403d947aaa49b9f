using System.Data.Common;
using System.Text.Json;
using Mesh.Contracts.Records;

namespace Router.Api.Features.Requests.Storage;

/// <summary>The records, and what each caller has used on each day. Its SQL must also run on PostgreSQL. For one thread.</summary>
/// <param name="maxRecords">Of users. Background work has a tenth of that for itself, so it pushes no user's record out.</param>
internal sealed class RequestTable(Sql sql, int maxRecords, TimeProvider time) : IDisposable
{
    public static readonly TimeSpan MaxAge = TimeSpan.FromDays(30);

    private const int MaxDays = 366, MaxDayRows = 20_000, MaxMeanBytes = 2100;

    /// <summary>Checking the size reads a whole index, so it waits for this much new JSON.</summary>
    private const int TrimBytes = 64 << 10;

    private long _untrimmed = TrimBytes;

    /// <summary>The highest number that was ever given.</summary>
    public long ReadLast() => sql.Number($"SELECT number FROM request_counter");

    /// <summary>Adds all or nothing. A record keeps its number unless that was given already.</summary>
    /// <param name="totals">They are added too, and the records that they include are not counted again.</param>
    public void Add(IEnumerable<StoredRequest> requests, StoredDays? totals = null) => sql.InTransaction(() =>
    {
        var last = ReadLast();
        foreach (var (owner, use) in totals?.Days ?? [])
            AddDay(owner, use);
        foreach (var (owner, record, counts) in requests)
        {
            last = Math.Max(last + 1, record.Number);
            Insert(owner, record with { Number = last }, counts);
            if (record.Background || record.Number <= totals?.Through)
                continue;
            var wasRead = record is { CompletionTokens: > 0 } or { Outcome: RequestOutcome.Finished or RequestOutcome.Length };
            var (prompt, cached) = wasRead ? (record.PromptTokens, record.CachedTokens) : (0, 0);
            AddDay(owner, new(DayOf(record.At), record.Key, 1, prompt, cached, record.CompletionTokens) { Door = record.Door });
        }
        sql.Run($"UPDATE request_counter SET number = {Math.Max(last, totals?.Through ?? 0)}");
    });

    public void CopyTo(RequestTable other) => other.Add(
        sql.Query($"SELECT owner, record, counts FROM requests ORDER BY number",
            row => new StoredRequest(row.GetString(0), RecordOf(row), row.IsDBNull(2) ? null : CountsOf(row.GetString(2)))),
        new(ReadLast(), sql.Query($"SELECT day, key_name, door, requests, prompt, cached, completion, owner FROM request_days",
            row => new OwnedDay(row.GetString(7), UseOf(row)))));

    /// <summary>Deletes what is too old or too much.</summary>
    public void Trim()
    {
        var now = time.GetUtcNow();
        sql.Run($"DELETE FROM requests WHERE arrived < {(now - MaxAge).UtcTicks}");
        sql.Run($"DELETE FROM request_days WHERE day <= {DayOf(now).DayNumber - MaxDays}");
        if (_untrimmed < TrimBytes)
            return;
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
        _untrimmed = 0;
    }

    public int Count(RequestFilter filter) => (int)sql.Number($"SELECT COUNT(*) FROM requests WHERE {filter.Where}");

    public List<RequestRecord> Read(RequestFilter filter, RequestOrder order, long limit, int offset, CancellationToken cancellationToken)
    {
        FormattableString columns = order switch
        {
            RequestOrder.Oldest => $"arrived, number",
            RequestOrder.Slowest => $"seconds DESC, number DESC",
            _ => (FormattableString)$"number DESC",
        };
        return sql.Query(
            $"SELECT owner, record FROM requests WHERE {filter.Where} ORDER BY {columns} LIMIT {limit} OFFSET {offset}",
            RecordOf, cancellationToken);
    }

    public List<TokenCounts> ReadCounts(RequestFilter filter, DateTimeOffset endedSince, CancellationToken cancellationToken) => sql.Query(
        $"SELECT counts FROM requests WHERE {filter.Where} AND ended >= {endedSince.UtcTicks} ORDER BY number",
        row => CountsOf(row.GetString(0)), cancellationToken);

    /// <summary>The newest first. Without an owner, a key that was made anew under its name has one row.</summary>
    public List<DayUse> ReadDays(string? owner, string? key) => sql.Query($"""
        SELECT day, key_name, door, SUM(requests), SUM(prompt), SUM(cached), SUM(completion) FROM request_days
        WHERE {new RequestFilter(Owner: owner, Key: key).Where} GROUP BY day, key_name, door ORDER BY day DESC, key_name NULLS FIRST, door
        """, UseOf);

    public void Dispose() => sql.Dispose();

    private static RequestRecord RecordOf(DbDataReader row) =>
        JsonSerializer.Deserialize(row.GetString(1), StoredJson.Default.RequestRecord)! with { Owner = row.GetString(0) };

    private static TokenCounts CountsOf(string json) => JsonSerializer.Deserialize(json, StoredJson.Default.TokenCounts)!;

    private static DayUse UseOf(DbDataReader row) =>
        new(DateOnly.FromDayNumber(row.GetInt32(0)), row[1] as string, row.GetInt64(3), row.GetInt64(4), row.GetInt64(5), row.GetInt64(6))
        { Door = row.GetBoolean(2) };

    private void Insert(string owner, RequestRecord record, TokenCounts? counts)
    {
        var json = JsonSerializer.Serialize(record, StoredJson.Default.RequestRecord);
        var countsJson = counts is null ? null : JsonSerializer.Serialize(counts, StoredJson.Default.TokenCounts);
        var bytes = json.Length + (countsJson?.Length ?? 0);
        sql.Run($"""
            INSERT INTO requests (number, id, request_id, owner, key_name, model, background, arrived, ended, seconds, bytes, record, counts)
            VALUES ({record.Number}, {record.Id}, {record.RequestId}, {owner}, {record.Key}, {record.Model.ToUpperInvariant()},
                {record.Background}, {record.At.UtcTicks}, {counts?.Ended.UtcTicks}, {record.Seconds}, {bytes}, {json}, {countsJson})
            """);
        var machines = record.Replicas.SelectMany<ReplicaWork, string?>(
            work => [work.Machine, work.HostName, .. work.Stages?.Select(stage => stage.Machine) ?? []]);
        foreach (var machine in machines.OfType<string>().Distinct())
            sql.Run($"INSERT INTO request_machines (number, machine) VALUES ({record.Number}, {machine})");
        _untrimmed += bytes;
    }

    private void AddDay(string owner, DayUse use) => sql.Run($"""
        INSERT INTO request_days AS kept (day, owner, key_name, door, requests, prompt, cached, completion) VALUES (
            {use.Day.DayNumber}, {owner}, {use.Key}, {use.Door}, {use.Requests}, {use.PromptTokens}, {use.CachedTokens}, {use.CompletionTokens})
        ON CONFLICT (day, owner) DO UPDATE SET requests = kept.requests + excluded.requests, prompt = kept.prompt + excluded.prompt,
            cached = kept.cached + excluded.cached, completion = kept.completion + excluded.completion
        """);

    private DateOnly DayOf(DateTimeOffset moment) => DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(moment, time.LocalTimeZone).DateTime);
}

internal enum RequestOrder { Newest, Oldest, Slowest }
