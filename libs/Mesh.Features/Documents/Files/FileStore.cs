using Mesh.Contracts.Requests;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Documents.Files;

/// <summary>Users' files. Another user's file is not found, also for an admin. Calls throw <see cref="ApiException"/>.</summary>
public sealed class FileStore(Database database, ContentStore contents, Quotas quotas, TimeProvider time)
{
    public Task<StoredFile> AddAsync(Upload upload, string name, string purpose, TimeSpan? lifetime, CancellationToken cancellationToken) =>
        database.WriteAsync(sql => Add(sql, upload, name, purpose, lifetime, null), cancellationToken);

    public Task<StoredFile> GetAsync(Caller caller, string id, CancellationToken cancellationToken) =>
        database.ReadAsync(sql => Get(sql, caller, id), cancellationToken);

    public Task<(List<StoredFile> Items, bool HasMore)> ListAsync(Caller caller, string? purpose, Page page, CancellationToken cancellationToken) =>
        database.SearchAsync(sql => page.Read("id", rest => sql.Query(
            $"SELECT * FROM files WHERE {OwnedBy(caller)} AND {purpose ?? ""} IN ('', purpose) AND {rest}", StoredFile.Read)), cancellationToken);

    /// <summary>It also leaves every collection.</summary>
    public Task DeleteAsync(Caller caller, string id, CancellationToken cancellationToken) => database.WriteAsync(sql =>
    {
        ContentStore.Lock(sql, caller.Id);
        Delete(sql, $"id = {Get(sql, caller, id).Id}");
    }, cancellationToken);

    /// <param name="collection">The file is deleted with it.</param>
    internal StoredFile Add(Sql sql, Upload upload, string name, string purpose, TimeSpan? lifetime, string? collection)
    {
        var now = time.GetUtcNow();
        if (!upload.IsCounted)
            quotas.TakeOfUser(sql, upload.Owner, Quotas.RowBytes);
        var file = new StoredFile(Page.NewId("file-", now), upload.Owner, name, purpose, contents.Commit(sql, upload), upload.Hash, upload.Bytes,
            now.UtcTicks, (now + lifetime)?.UtcTicks ?? long.MaxValue);
        sql.Run($"""
            INSERT INTO files VALUES ({file.Id}, {file.Owner}, {name}, {purpose}, {file.Content}, {file.Hash}, {file.Bytes},
                {file.Created}, {file.Expires}, {collection})
            """);
        return file;
    }

    internal StoredFile Get(Sql sql, Caller caller, string id) =>
        sql.Query($"SELECT * FROM files WHERE id = {id} AND {OwnedBy(caller)}", StoredFile.Read) is [var file] ? file
            : throw StoredFile.NotFound(id);

    internal static void Delete(Sql sql, FormattableString where)
    {
        foreach (var content in sql.Query($"DELETE FROM files WHERE {where} RETURNING content", row => row.GetString(0)))
            ContentStore.DeleteUnused(sql, $"id = {content}");
    }

    private FormattableString OwnedBy(Caller caller) => $"owner IN ({caller.Ids}) AND expires > {time.GetUtcNow().UtcTicks}";
}
