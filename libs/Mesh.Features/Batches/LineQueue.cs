using Mesh.Contracts.Requests;
using Mesh.Features.Documents.Files;
using Mesh.Store;

namespace Mesh.Features.Batches;

/// <summary>How an attempt has ended.</summary>
/// <param name="Result">Null: the line is to run again.</param>
/// <param name="Obstacle">Keeps the whole batch from running for now.</param>
internal sealed record Attempt(BatchLine Line, LineResult? Result = null, ApiException? Obstacle = null);

/// <summary>
/// The lines of batches, where any router leases them. A line's <c>due</c> is 0 until its first lease, then the time from which another
/// router may take it, and NULL once it has its result. So new lines run in the order of their keys, and those that came back run last.
/// </summary>
internal sealed class LineQueue(BatchStore store, Quotas quotas, TimeProvider time)
{
    public static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(2), MaxPause = TimeSpan.FromSeconds(30);

    /// <summary>Even a spent budget is tried again soon, because an admin may raise it.</summary>
    public static Batch Pause(Batch batch, ApiException obstacle, long now) =>
        batch.Pause(obstacle.Message, now + Math.Clamp(obstacle.RetryAfter?.Ticks ?? 0, MinPause.Ticks, MaxPause.Ticks));

    /// <summary>Stores results, renews leases and takes new lines, in one transaction. A batch that has closed takes no result.</summary>
    /// <returns>The batch is null if it is gone.</returns>
    public async Task<(Batch? Batch, List<BatchLine> Lines)> ExchangeAsync(
        string id, List<Attempt> ended, IEnumerable<int> renewed, int wanted, CancellationToken cancellationToken)
    {
        List<BatchLine> taken = [];
        var after = await store.ChangeAsync(id, (sql, batch) =>
        {
            if (batch.Status != BatchStatus.InProgress)
                return batch;
            var now = time.GetUtcNow().UtcTicks;
            batch = ended.Aggregate(batch, (so, one) => Store(sql, so, one, now));
            if (batch.Done == batch.Total || now >= batch.Deadline)
                return batch.Close(BatchStatus.Finalizing, now);
            Schedule(sql, id, renewed, now + LeaseTime.Ticks);
            if (wanted <= 0 || batch.Due > now)
                return batch;
            try
            {
                quotas.TakeOfUser(sql, batch.Owner, 0);
            }
            catch (ApiException full)
            {
                return batch.Pause(full.Message, now + MaxPause.Ticks);
            }
            taken = sql.Query($"""
                SELECT place, custom_id, model, body, attempts FROM batch_lines WHERE batch = {id} AND due <= {now}
                ORDER BY due, sort_key, place LIMIT {wanted}
                """, row => new BatchLine(id, row.GetInt32(0), row.GetString(1), row.GetString(2), row.GetString(3), row.GetInt32(4)));
            Schedule(sql, id, taken.Select(line => line.Place), now + LeaseTime.Ticks);
            return batch;
        }, cancellationToken);
        return (after, taken);
    }

    /// <summary>For a lone router that has just started: nobody else can hold them.</summary>
    public Task EndLeasesAsync(string id, CancellationToken cancellationToken) => store.ChangeAsync(id, (sql, batch) =>
    {
        sql.Run($"UPDATE batch_lines SET due = 0 WHERE batch = {id} AND due > {time.GetUtcNow().UtcTicks}");
        return batch;
    }, cancellationToken);

    /// <summary>One line at a time: for a list of places, SQLite would read the whole index of due lines.</summary>
    internal static FormattableString Unanswered(string id, int place) => $"batch = {id} AND place = {place} AND due IS NOT NULL";

    private static void Schedule(Sql sql, string id, IEnumerable<int> places, long due)
    {
        foreach (var place in places)
            sql.Run($"UPDATE batch_lines SET due = {due} WHERE {Unanswered(id, place)}");
    }

    private static Batch Store(Sql sql, Batch batch, Attempt attempt, long now)
    {
        var (line, result, obstacle) = attempt;
        var open = Unanswered(batch.Id, line.Place);
        if (result is null)
        {
            // The batch's other models need not wait for this one.
            if (obstacle?.Code == ApiErrors.NoneReady && batch.Paused is null)
                sql.Run($"UPDATE batch_lines SET due = {now} WHERE batch = {batch.Id} AND due = 0 AND model = {line.Model}");
            sql.Run($"UPDATE batch_lines SET due = {now}, attempts = {line.Attempts} WHERE {open}");
            return obstacle is null ? batch : Pause(batch, obstacle, now);
        }
        // Another router may have been faster, after this one's lease had run out.
        if (sql.Run($"UPDATE batch_lines SET due = NULL, body = '', failed = {result.HasFailed}, result = {result.Json} WHERE {open}") == 0)
            return batch;
        return (batch with
        {
            Completed = batch.Completed + (result.HasFailed ? 0 : 1),
            Failed = batch.Failed + (result.HasFailed ? 1 : 0),
            Usage = batch.Usage + result.Usage,
            Bytes = batch.Bytes + result.Json.Length - line.Body.Length,
            Paused = batch.Due > now ? batch.Paused : null,
        }).WithPace(now);
    }
}
