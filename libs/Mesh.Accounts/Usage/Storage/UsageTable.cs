using Mesh.Store;

namespace Mesh.Accounts.Usage.Storage;

/// <param name="Day">Its <see cref="DateOnly.DayNumber"/>, in UTC.</param>
/// <param name="Key">Empty without a key.</param>
public readonly record struct Counter(int Day, string User, string Key, string Model);

public readonly record struct Counts(long Requests, long Prompt, long Completion)
{
    public long Tokens => Prompt + Completion;

    public static Counts operator +(Counts a, Counts b) => new(a.Requests + b.Requests, a.Prompt + b.Prompt, a.Completion + b.Completion);

    public static Counts operator -(Counts a, Counts b) => new(a.Requests - b.Requests, a.Prompt - b.Prompt, a.Completion - b.Completion);
}

/// <summary>What a router adds to the counters. It is sent until it is acknowledged, and its number makes it count once.</summary>
public sealed record UsageBatch(long Number, Dictionary<Counter, Counts> Counts);

/// <summary>What a router asks for of a user's budget, in tokens.</summary>
/// <param name="Running">What its running requests may still use.</param>
/// <param name="Kept">What it may give to new requests before it has the reply.</param>
/// <param name="WantsMore">The user has asked lately.</param>
public sealed record Claim(string User, long Limit, long Running, long Kept, bool WantsMore);

/// <summary>A user's tokens of today.</summary>
/// <param name="Others">Reserved by the other routers.</param>
/// <param name="Running">See <see cref="Claim.Running"/>.</param>
/// <param name="Granted">Reserved for this router's next requests.</param>
public readonly record struct Standing(long Spent, long Others = 0, long Running = 0, long Granted = 0);

/// <summary>Null matches all.</summary>
public sealed record UsageFilter(DateOnly From, DateOnly To, string? User = null, string? Key = null, string? Model = null);

/// <summary>The queries on the tables of usage.</summary>
public sealed class UsageTable(Sql sql)
{
    public const int MaxDays = 400, MaxRows = 200_000;

    /// <summary>A router that was killed holds its reservations for so long.</summary>
    public static readonly TimeSpan ReservationLifetime = TimeSpan.FromSeconds(30);

    private const int RowsPerInsert = 100;

    private static readonly TimeSpan WriterLifetime = TimeSpan.FromDays(7);

    public static int DayOf(DateTimeOffset time) => DateOnly.FromDateTime(time.UtcDateTime).DayNumber;

    /// <summary>
    /// Adds the batch and replaces the router's reservations, in one transaction. A router is granted half of what is free,
    /// so that it needs no call for its next requests, and something is left for the others.
    /// </summary>
    /// <returns>By user.</returns>
    public Dictionary<string, Standing> Exchange(string router, UsageBatch? batch, IReadOnlyList<Claim> claims, DateTimeOffset now)
    {
        Dictionary<string, Standing> standings = [];
        sql.InTransaction(() =>
        {
            sql.Lock(Tables.Usage.Name);
            sql.Run($"DELETE FROM usage_reservations WHERE router = {router} OR expires <= {now.UtcTicks}");
            if (batch is not null && sql.Number($"SELECT MAX(batch) FROM usage_writers WHERE router = {router}") < batch.Number)
                Add(router, batch, now);
            standings = ReadStandings(router, now);
            foreach (var (user, limit, running, kept, wantsMore) in claims)
            {
                var known = standings.GetValueOrDefault(user);
                var granted = Math.Max(kept, wantsMore ? (limit - known.Spent - known.Others - running) / 2 : 0);
                standings[user] = known with { Running = running, Granted = granted };
            }
            foreach (var some in claims.Select(claim => claim.User).Chunk(RowsPerInsert))
                sql.Run($"INSERT INTO usage_reservations VALUES {some.Select(RowOf)}");
        });
        return standings;

        FormattableString RowOf(string user) =>
            $"({router}, {user}, {standings[user].Running + standings[user].Granted}, {(now + ReservationLifetime).UtcTicks})";
    }

    /// <summary>One statement, so it sees another router's exchange whole or not at all.</summary>
    public Dictionary<string, Standing> ReadStandings(string router, DateTimeOffset now) => sql.Query($"""
        SELECT owner, CAST(SUM(spent) AS BIGINT), CAST(SUM(reserved) AS BIGINT) FROM (
            SELECT owner, prompt + completion AS spent, 0 AS reserved FROM usage_counters WHERE day = {DayOf(now)}
            UNION ALL SELECT owner, 0, tokens FROM usage_reservations WHERE router <> {router} AND expires > {now.UtcTicks}) AS parts
        GROUP BY owner
        """, row => (row.GetString(0), new Standing(row.GetInt64(1), row.GetInt64(2)))).ToDictionary();

    public List<UsageRow> Read(UsageFilter filter)
    {
        FormattableString where = $"day >= {filter.From.DayNumber} AND day <= {filter.To.DayNumber}";
        if (filter.User is not null)
            where = $"{where} AND owner = {filter.User}";
        if (filter.Key is not null)
            where = $"{where} AND key_name = {filter.Key}";
        if (filter.Model is not null)
            where = $"{where} AND model = {filter.Model}";
        var rows = sql.Query(
            $"SELECT day, key_name, model, requests, prompt, completion, owner FROM usage_counters WHERE {where}",
            row => new UsageRow(DateOnly.FromDayNumber(row.GetInt32(0)), row.GetString(1) is [_, ..] key ? key : null, row.GetString(2),
                row.GetInt64(3), row.GetInt64(4), row.GetInt64(5), row.GetString(6)));
        // The two databases sort text differently.
        return [.. rows.OrderBy(row => row.Day).ThenBy(row => row.Key, StringComparer.Ordinal)
            .ThenBy(row => row.Model, StringComparer.Ordinal).ThenBy(row => row.User, StringComparer.Ordinal)];
    }

    /// <summary>Deletes whole days, the oldest first. Today stays, since budgets depend on it.</summary>
    public void Trim(DateTimeOffset now, int maxRows = MaxRows)
    {
        sql.Lock(Tables.Usage.Name);
        var beyond = sql.Number($"SELECT CAST(MAX(day) AS BIGINT) FROM (SELECT day FROM usage_counters ORDER BY day DESC LIMIT 1 OFFSET {maxRows}) AS oldest");
        sql.Run($"DELETE FROM usage_counters WHERE day <= {Math.Clamp(beyond, DayOf(now) - MaxDays, DayOf(now) - 1)}");
    }

    private void Add(string router, UsageBatch batch, DateTimeOffset now)
    {
        sql.Run($"""
            INSERT INTO usage_writers VALUES ({router}, {batch.Number}, {(now + WriterLifetime).UtcTicks})
            ON CONFLICT (router) DO UPDATE SET batch = excluded.batch, expires = excluded.expires
            """);
        Tables.Usage.Insert(sql, batch.Counts.Select(one => new Row
        {
            ["day"] = one.Key.Day,
            ["owner"] = one.Key.User,
            ["key_name"] = one.Key.Key,
            ["model"] = one.Key.Model,
            ["requests"] = one.Value.Requests,
            ["prompt"] = one.Value.Prompt,
            ["completion"] = one.Value.Completion,
        }));
    }
}
