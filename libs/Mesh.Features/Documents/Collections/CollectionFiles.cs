using Mesh.Contracts.Requests;
using Mesh.Documents.Search;
using Mesh.Features.Documents.Files;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Documents.Collections;

/// <summary>The files of collections. An added file is only noted as due, for the indexer. Calls throw <see cref="ApiException"/>.</summary>
public sealed class CollectionFiles(Database database, CollectionStore collections, FileStore files, Quotas quotas, TimeProvider time)
{
    /// <summary>A search follows a collection by the sum of its files' stamps. A file without passages has 0.</summary>
    internal static int NewStamp() => Random.Shared.Next(1, int.MaxValue);

    /// <summary>Adds all or none. A file that is there already gets the new attributes, and is read again if that has failed.</summary>
    /// <param name="batch">The id under which they can be listed and cancelled together.</param>
    public Task AddAsync(Caller caller, string collection, IReadOnlyList<Addition> additions, string? batch, CancellationToken cancellationToken) =>
        collections.ChangeAsync(caller, collection, (sql, _) => Add(sql, caller, collection, additions, batch), cancellationToken);

    /// <inheritdoc cref="AddAsync"/>
    public int Add(Sql sql, Caller caller, string collection, IReadOnlyList<Addition> additions, string? batch)
    {
        foreach (var addition in additions)
        {
            var file = files.Get(sql, caller, addition.FileId);
            // A file that came with another collection must now outlive that.
            sql.Run($"UPDATE files SET collection = NULL WHERE id = {file.Id} AND collection <> {collection}");
            var same = Query(sql, $"e.collection = {collection} AND e.file = {file.Id}").SingleOrDefault();
            if (same is { Status: FileStatus.Completed or FileStatus.InProgress } && same.MaxTokens == addition.MaxTokens)
            {
                SetAttributes(sql, collection, file.Id, addition.Attributes);
                sql.Run($"UPDATE collection_files SET batch = COALESCE({batch}, batch) WHERE collection = {collection} AND file = {file.Id}");
                continue;
            }
            var now = time.GetUtcNow();
            quotas.TakeOfUser(sql, caller.Id, Quotas.RowBytes);
            sql.Run($"""
                DELETE FROM collection_files WHERE collection = {collection} AND file = {file.Id};
                INSERT INTO collection_files (id, owner, collection, file, name, batch, attributes, max_tokens, created, status, due)
                VALUES ({Page.NewId("", now)}, {caller.Id}, {collection}, {file.Id}, {file.Name}, {batch}, {addition.Attributes}, {addition.MaxTokens},
                    {now.UtcTicks}, {FileStatus.InProgress}, 0)
                """);
        }
        return additions.Count;
    }

    /// <summary>Makes a file that belongs to the collection, in place of those with its name.</summary>
    public Task<CollectionFile> PutAsync(Caller caller, string collection, string name, Upload upload, CancellationToken cancellationToken) =>
        collections.ChangeAsync(caller, collection, (sql, _) =>
        {
            var named = Query(sql, $"e.collection = {collection} AND e.name = {name}");
            var same = named.Find(old => old.Hash == upload.Hash);
            foreach (var old in named.Where(old => old != same))
                Remove(sql, collection, old.FileId);
            var id = same?.FileId ?? files.Add(sql, upload, name, "assistants", null, collection).Id;
            var attributes = named.FirstOrDefault()?.Attributes.GetRawText() ?? "{}";
            Add(sql, caller, collection, [new(id, attributes, same?.MaxTokens ?? Passages.DefaultTokens)], null);
            return Get(sql, collection, id);
        }, cancellationToken);

    public Task<CollectionFile> GetAsync(Caller caller, string collection, string file, CancellationToken cancellationToken) =>
        collections.ReadAsync(caller, collection, (sql, _) => Get(sql, collection, file), cancellationToken);

    /// <summary>Its passages, in their order.</summary>
    public Task<List<string>> ReadTextAsync(Caller caller, string collection, string file, CancellationToken cancellationToken) =>
        collections.ReadAsync(caller, collection, (sql, _) => sql.Query($"""
            SELECT p.body FROM collection_files e JOIN passages p ON p.entry = e.id
            WHERE e.collection = {collection} AND e.file = {Get(sql, collection, file).FileId} AND p.place < e.passages ORDER BY p.place
            """, row => row.GetString(0)), cancellationToken);

    public Task<(List<CollectionFile> Items, bool HasMore)> ListAsync(
        Caller caller, string collection, string? batch, string? status, Page page, CancellationToken cancellationToken) =>
        collections.ReadAsync(caller, collection, (sql, _) => page.Read("e.file", rest => Query(sql,
            $"e.collection = {collection} AND {batch ?? ""} IN ('', e.batch) AND {status ?? ""} IN ('', e.status) AND {rest}")), cancellationToken);

    /// <summary>The caller has been checked.</summary>
    public Task<List<FileSums>> SumAsync(string collection, string? batch, string? embedder, CancellationToken cancellationToken) =>
        database.ReadAsync(sql => sql.Query($"""
            SELECT status, COUNT(*), CAST(SUM(bytes) AS BIGINT), SUM(passages), SUM(CASE WHEN embedder = {embedder ?? "none"} THEN embedded ELSE 0 END),
                MIN(created)
            FROM collection_files WHERE collection = {collection} AND {batch ?? ""} IN ('', batch) GROUP BY status
            """, row => new FileSums(row.GetString(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4), row.GetInt64(5))),
            cancellationToken);

    public Task<CollectionFile> SetAttributesAsync(
        Caller caller, string collection, string file, string attributes, CancellationToken cancellationToken) =>
        collections.ChangeAsync(caller, collection, (sql, _) =>
        {
            SetAttributes(sql, collection, file, attributes);
            return Get(sql, collection, file);
        }, cancellationToken);

    public Task RemoveAsync(Caller caller, string collection, string file, CancellationToken cancellationToken) =>
        collections.ChangeAsync(caller, collection, (sql, _) => Remove(sql, collection, Get(sql, collection, file).FileId), cancellationToken);

    /// <summary>Ends the files of a batch that have not been read yet.</summary>
    public Task CancelAsync(Caller caller, string collection, string batch, CancellationToken cancellationToken) =>
        collections.ChangeAsync(caller, collection, (sql, _) => sql.Run($"""
            UPDATE collection_files SET status = {FileStatus.Cancelled}, due = NULL
            WHERE collection = {collection} AND batch = {batch} AND status = {FileStatus.InProgress} AND passages = 0
            """), cancellationToken);

    private static void SetAttributes(Sql sql, string collection, string file, string attributes) => sql.Run($"""
        UPDATE collection_files SET attributes = {attributes}, stamp = CASE WHEN stamp = 0 THEN 0 ELSE {NewStamp()} END
        WHERE collection = {collection} AND file = {file}
        """);

    private static int Remove(Sql sql, string collection, string file)
    {
        FileStore.Delete(sql, $"id = {file} AND collection = {collection}");
        return sql.Run($"DELETE FROM collection_files WHERE collection = {collection} AND file = {file}");
    }

    private CollectionFile Get(Sql sql, string collection, string file) =>
        Query(sql, $"e.collection = {collection} AND e.file = {file}") is [var found]
        ? found : throw ApiErrors.NotFound($"The collection has no file with the id '{StoredFile.Shown(file)}'.", "file_id", "file_not_found");

    private List<CollectionFile> Query(Sql sql, FormattableString where) =>
        sql.Query($"{Sql.Raw(CollectionFile.Select)} WHERE f.expires > {time.GetUtcNow().UtcTicks} AND {where}", CollectionFile.Read);
}
