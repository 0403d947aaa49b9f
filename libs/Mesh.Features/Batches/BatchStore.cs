using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Features.Documents.Files;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Batches;

/// <summary>Users' batches. Each step of a batch's life is one transaction, so any router can go on after any other.</summary>
public sealed class BatchStore(Database database, FileStore files, Quotas quotas, TimeProvider time)
{
    private const int MaxUnfinished = 100, MaxUntold = 100;

    /// <summary>This router has made or cancelled a batch.</summary>
    public event Action? Changed;

    /// <summary>This router has ended one.</summary>
    public event Action? Ended;

    /// <exception cref="ApiException">The file is wrong, or the caller has too much.</exception>
    public async Task<Batch> CreateAsync(
        Caller caller, BatchSender sender, string endpoint, string fileId, string metadata, TimeSpan lifetime, CancellationToken cancellationToken)
    {
        var made = await database.WriteAsync(sql =>
        {
            ContentStore.Lock(sql, caller.Id);
            var (file, now) = (files.Get(sql, caller, fileId), time.GetUtcNow());
            if (file.Purpose != "batch")
                throw ApiErrors.Invalid("input_file_id", $"Invalid 'input_file_id': its purpose is '{file.Purpose}'. Upload it for 'batch'.");
            if (sql.Number($"SELECT COUNT(*) FROM batches WHERE owner IN ({caller.Ids}) AND due IS NOT NULL") >= MaxUnfinished)
                throw ApiErrors.Busy($"You have {MaxUnfinished} unfinished batches. Wait for one, or cancel it.", TimeSpan.FromMinutes(1));
            quotas.TakeOfUser(sql, caller.Id, file.Bytes + Quotas.RowBytes);
            var batch = new Batch(Page.NewId("batch_", now), sender, endpoint, file.Id, file.Name, metadata, lifetime, now.UtcTicks)
            {
                Owner = caller.Id,
                Bytes = file.Bytes,
            };
            sql.Run($"INSERT INTO batches VALUES ({batch.Id}, {batch.Owner}, 0, 0, FALSE, 0, '')");
            return Save(sql, batch);
        }, cancellationToken);
        Changed?.Invoke();
        return made;
    }

    /// <exception cref="ApiException">404, also for another user's.</exception>
    public async Task<Batch> GetAsync(Caller caller, string id, CancellationToken cancellationToken) =>
        await database.ReadAsync(sql => Query(sql, $"id = {id} AND owner IN ({caller.Ids})"), cancellationToken) is [var batch] ? batch
            : throw Batch.NotFound();

    /// <param name="caller">Null: of all users.</param>
    public Task<(List<Batch> Items, bool HasMore)> ListAsync(Caller? caller, Page page, CancellationToken cancellationToken) =>
        database.SearchAsync(sql => page.Read("id", rest => caller is null ? Query(sql, rest) : Query(sql, $"owner IN ({caller.Ids}) AND {rest}")),
            cancellationToken);

    /// <param name="caller">Null for an admin, who may cancel any.</param>
    /// <exception cref="ApiException">404, or 409 if it has come to another end.</exception>
    public async Task<Batch> CancelAsync(Caller? caller, string id, CancellationToken cancellationToken)
    {
        var cancelled = await ChangeAsync(id, (_, batch) => batch switch
        {
            _ when caller?.Ids.Contains(batch.Owner) == false => throw Batch.NotFound(),
            { IsOpen: true } => batch.Close(BatchStatus.Cancelling, time.GetUtcNow().UtcTicks),
            { Status: BatchStatus.Cancelling or BatchStatus.Cancelled } => batch,
            _ => throw new HttpException(StatusCodes.Status409Conflict, $"Cannot cancel a batch that is '{batch.Status}'.", "batch_ended"),
        }, cancellationToken);
        Changed?.Invoke();
        return cancelled ?? throw Batch.NotFound();
    }

    /// <summary>Those that have ended, oldest first.</summary>
    public Task<List<Batch>> ListUntoldAsync(CancellationToken cancellationToken) =>
        database.ReadAsync(sql => Query(sql, $"untold ORDER BY id LIMIT {MaxUntold}"), cancellationToken);

    public Task MarkToldAsync(string id, CancellationToken cancellationToken) =>
        ChangeAsync(id, (_, batch) => batch with { IsTold = true }, cancellationToken);

    /// <summary>Oldest first.</summary>
    internal async Task<List<Batch>> ListUnfinishedAsync(CancellationToken cancellationToken) =>
        [.. (await database.ReadAsync(sql => Query(sql, $"due IS NOT NULL"), cancellationToken)).OrderBy(batch => batch.Id, StringComparer.Ordinal)];

    /// <summary>The one way to change a batch or its lines. Changes of one batch take turns, also among routers.</summary>
    /// <returns>Null: it is gone, with its user.</returns>
    internal async Task<Batch?> ChangeAsync(string id, Func<Sql, Batch, Batch> change, CancellationToken cancellationToken)
    {
        var (before, after) = await database.WriteAsync<(Batch?, Batch?)>(sql =>
        {
            sql.Lock(id);
            return Query(sql, $"id = {id}") is [var old] && change(sql, old) is var changed ? (old, changed == old ? old : Save(sql, changed)) : default;
        }, cancellationToken);
        if (before?.Ended != after?.Ended)
            Ended?.Invoke();
        return after;
    }

    private static Batch Save(Sql sql, Batch batch)
    {
        sql.Run($"""
            UPDATE batches SET due = {batch.Due}, bytes = {batch.Bytes}, untold = {batch is { Ended: not null, IsTold: false }},
                expires = {batch.Ended + Batch.Retention.Ticks ?? long.MaxValue}, record = {JsonSerializer.Serialize(batch, Database.Json)}
            WHERE id = {batch.Id}
            """);
        return batch;
    }

    private static List<Batch> Query(Sql sql, FormattableString where) => sql.Query($"SELECT owner, record FROM batches WHERE {where}",
        row => JsonSerializer.Deserialize<Batch>(row.GetString(1), Database.Json)! with { Owner = row.GetString(0) });
}
