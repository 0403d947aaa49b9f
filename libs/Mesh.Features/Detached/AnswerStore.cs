using System.Data.Common;
using System.Text.Json;
using Mesh.Store;

namespace Mesh.Features.Detached;

/// <summary>What a router has to store of one of its answers. Writing it again does no harm, also with more events.</summary>
/// <param name="IsNew">No batch of it is known to be stored.</param>
/// <param name="Start">The number of the page's first event.</param>
/// <param name="Bytes">Of all its events.</param>
public sealed record AnswerBatch(string Id, string Owner, DateTimeOffset Began, bool IsNew, int Start, EventPage Page, long Bytes)
{
    public string? Completion { get; init; }

    /// <summary>It only claims the answer, and has neither its events nor its end.</summary>
    public bool IsInMemory { get; init; }
}

/// <summary>The events and claims of all routers' detached answers. Safe for concurrent use. Calls throw <see cref="StateStoreException"/>.</summary>
public sealed class AnswerStore(Database database, AnswerLimits limits, TimeProvider time)
{
    private const int BatchesAtOnce = 32;

    public bool IsShared => database.IsShared;

    private long Now => time.GetUtcNow().UtcTicks;

    /// <summary>Stores the batches, and renews their claims.</summary>
    /// <returns>For each, the end that its router must obey: it was cancelled, deleted or given up. Null: there is none.</returns>
    public Task<AnswerEnd?[]> WriteAsync(IReadOnlyList<AnswerBatch> batches, CancellationToken cancellationToken) => database.WriteAsync(sql =>
    {
        AnswerEnd?[] orders = [.. batches.Select(batch => Write(sql, batch))];
        foreach (var owner in batches.Where(batch => batch.Page.End is not null).Select(batch => batch.Owner).Distinct())
            Evict(sql, $"owner = {owner}", limits.MaxUserBytes, limits.MaxUserAnswers);
        return orders;
    }, cancellationToken);

    /// <summary>Null: these owners have none with this id.</summary>
    public async Task<AnswerState?> FindAsync(string id, IReadOnlyList<string> owners, CancellationToken cancellationToken)
    {
        var (now, expiry) = (Now, Now - limits.ClaimLifetime.Ticks);
        var (state, claimed) = await database.ReadAsync(Read, cancellationToken);
        if (state is not { End: null } || claimed >= expiry)
            return state;
        // An expired claim is written down, so that the answer stays failed if its router comes back.
        await RunAsync($"{Ending(id, AnswerEnd.Lost)} AND claimed < {expiry}", cancellationToken);
        return (await database.ReadAsync(Read, cancellationToken)).State;

        (AnswerState? State, long Claimed) Read(Sql sql) => sql.Query(
            $"""
            SELECT status, error, events, claimed, in_memory FROM answers
            WHERE id = {id} AND owner IN ({owners}) AND claimed >= {now - limits.Retention.Ticks}
            """,
            row => (new AnswerState(id, row.GetInt32(2), EndOf(row), row.GetBoolean(4)), row.GetInt64(3))).FirstOrDefault();
    }

    /// <summary>The next events from number <paramref name="start"/> on. Null as in <see cref="FindAsync"/>.</summary>
    public async Task<EventPage?> ReadAsync(string id, IReadOnlyList<string> owners, int start, CancellationToken cancellationToken)
    {
        if (await FindAsync(id, owners, cancellationToken) is not { } state)
            return null;
        var batches = await database.ReadAsync(sql => sql.Query(
            $"SELECT start, events FROM answer_batches WHERE answer = {id} AND stop > {start} ORDER BY start LIMIT {BatchesAtOnce}",
            row => (Start: row.GetInt32(0), Events: row.GetString(1))), cancellationToken);
        byte[][] events = [.. batches.SelectMany(batch => EventText.Unpack(batch.Events).Skip(start - batch.Start))];
        return new(events, (long)start + events.Length >= state.Events ? state.End : null);
    }

    /// <summary>Its router finds that with its next batch.</summary>
    public Task AskToCancelAsync(string id, CancellationToken cancellationToken) =>
        RunAsync($"UPDATE answers SET cancel = {true} WHERE id = {id}", cancellationToken);

    /// <summary>Ends it in place of its router, unless it has ended.</summary>
    public Task EndAsync(string id, AnswerEnd end, CancellationToken cancellationToken) => RunAsync(Ending(id, end), cancellationToken);

    public Task DeleteAsync(string id, CancellationToken cancellationToken) => RunAsync($"DELETE FROM answers WHERE id = {id}", cancellationToken);

    /// <param name="ids">Their own, or those of their completions.</param>
    public Task DeleteAsync(IReadOnlyList<string> owners, IEnumerable<string> ids, CancellationToken cancellationToken) => database.WriteAsync(sql =>
    {
        foreach (var some in ids.Chunk(500))
            sql.Run($"DELETE FROM answers WHERE owner IN ({owners}) AND (id IN ({some}) OR completion IN ({some}))");
    }, cancellationToken);

    /// <summary>The oldest first.</summary>
    public Task<List<(string Id, DateTimeOffset Began)>> ListAsync(IReadOnlyList<string> owners, CancellationToken cancellationToken) =>
        database.ReadAsync(sql => sql.Query(
            $"SELECT id, began FROM answers WHERE owner IN ({owners}) ORDER BY began, id",
            row => (row.GetString(0), new DateTimeOffset(row.GetInt64(1), TimeSpan.Zero))), cancellationToken);

    /// <summary>Deletes what has expired, and the oldest answers of a store that is too large.</summary>
    public Task SweepAsync(CancellationToken cancellationToken) => database.WriteAsync(sql =>
    {
        sql.Run($"DELETE FROM answers WHERE claimed < {Now - limits.Retention.Ticks}");
        Evict(sql, $"1 = 1", limits.MaxStoreBytes, limits.MaxStoreAnswers);
    }, cancellationToken);

    private static FormattableString Ending(string id, AnswerEnd end) =>
        $"UPDATE answers SET status = {end.Status}, error = {ErrorOf(end)} WHERE id = {id} AND status = {AnswerEnd.Running}";

    private static string ErrorOf(AnswerEnd? end) => JsonSerializer.Serialize(end?.Error, JsonSerializerOptions.Web);

    private static AnswerEnd? EndOf(DbDataReader row) => row.GetString(0) is not AnswerEnd.Running and var status
        ? new(status, JsonSerializer.Deserialize<AnswerError>(row.GetString(1), JsonSerializerOptions.Web))
        : null;

    private AnswerEnd? Write(Sql sql, AnswerBatch batch)
    {
        var (id, end, stop) = (batch.Id, batch.Page.End, batch.Start + batch.Page.Events.Count);
        if (batch.IsNew)
            sql.Run($"""
                INSERT INTO answers VALUES (
                    {id}, {batch.Owner}, {AnswerEnd.Running}, {ErrorOf(null)}, {false}, {batch.Began.UtcTicks}, {Now}, 0, 0, NULL, {batch.IsInMemory})
                ON CONFLICT (id) DO NOTHING
                """);
        var claimed = sql.Query($"""
            UPDATE answers SET status = {end?.Status ?? AnswerEnd.Running}, error = {ErrorOf(end)}, claimed = {Now}, events = {stop},
                bytes = {batch.Bytes}, completion = {batch.Completion}
            WHERE id = {id} AND status = {AnswerEnd.Running} RETURNING cancel
            """, row => row.GetBoolean(0));
        if (claimed is not [var isCancelAsked])
            return sql.Query($"SELECT status, error FROM answers WHERE id = {id}", EndOf).FirstOrDefault() ?? AnswerEnd.Cancelled;
        if (stop > batch.Start)
            sql.Run($"""
                INSERT INTO answer_batches VALUES ({id}, {batch.Start}, {stop}, {EventText.Pack(batch.Page.Events)})
                ON CONFLICT (answer, start) DO UPDATE SET stop = excluded.stop, events = excluded.events
                """);
        return isCancelAsked ? AnswerEnd.Cancelled : null;
    }

    /// <summary>Keeps the newest that fit, and all that run.</summary>
    private void Evict(Sql sql, FormattableString among, long maxBytes, int maxCount) => sql.Run($"""
        DELETE FROM answers WHERE id IN (
            SELECT id FROM (
                SELECT id, status, claimed, SUM(bytes) OVER newest AS total, ROW_NUMBER() OVER newest AS place FROM answers WHERE {among}
                WINDOW newest AS (ORDER BY claimed DESC, id)) AS ranked
            WHERE (total > {maxBytes} OR place > {maxCount}) AND (status <> {AnswerEnd.Running} OR claimed < {Now - limits.ClaimLifetime.Ticks}))
        """);

    private Task<int> RunAsync(FormattableString text, CancellationToken cancellationToken) =>
        database.WriteAsync(sql => sql.Run(text), cancellationToken);
}
