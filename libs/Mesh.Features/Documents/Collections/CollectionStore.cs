using Mesh.Contracts.Requests;
using Mesh.Features.Documents.Files;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Documents.Collections;

/// <summary>Collections, and the one rule of who may read them. Calls throw <see cref="ApiException"/>.</summary>
public sealed class CollectionStore(Database database, ContentStore contents, DocumentLimits limits, TimeProvider time)
{
    /// <summary>A search notes its time only so often, so that searches write next to nothing.</summary>
    private static readonly TimeSpan UseInterval = TimeSpan.FromHours(1);

    private static readonly Table Entries = Tables.Documents.Single(table => table.Name == "collection_files");

    /// <summary>A collection's files have changed at this router.</summary>
    public event Action? Changed;

    /// <summary>With the id of a collection that this router has deleted.</summary>
    public event Action<string>? Deleted;

    /// <param name="fill">Runs in the same transaction, with the new id.</param>
    public async Task<Collection> CreateAsync(
        Caller caller, CollectionSettings settings, Action<Sql, string> fill, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var id = Page.NewId("vs_", now);
        var made = await database.WriteAsync(sql =>
        {
            ContentStore.Lock(sql, caller.Id);
            if (sql.Number($"SELECT COUNT(*) FROM collections WHERE owner IN ({caller.Ids})") >= limits.Collections)
                throw ApiErrors.Invalid(null, $"You can have {limits.Collections} collections. Delete some first.", "quota_exceeded");
            sql.Run($"INSERT INTO collections VALUES ({id}, {caller.Id}, '', NULL, '', FALSE, {now.UtcTicks}, 0, NULL, 0)");
            Set(sql, id, settings);
            fill(sql, id);
            return Get(sql, caller, id);
        }, cancellationToken);
        Changed?.Invoke();
        return made;
    }

    public Task<Collection> GetAsync(Caller caller, string id, CancellationToken cancellationToken) =>
        ReadAsync(caller, id, (_, collection) => collection, cancellationToken);

    public Task<(List<Collection> Items, bool HasMore)> ListAsync(Caller caller, Page page, CancellationToken cancellationToken) =>
        database.SearchAsync(sql => page.Read("c.id", rest => Query(sql, $"{ReadableBy(caller)} AND {rest}")), cancellationToken);

    public Task<Collection> UpdateAsync(
        Caller caller, string id, Func<CollectionSettings, CollectionSettings> change, CancellationToken cancellationToken) =>
        ChangeAsync(caller, id, (sql, collection) =>
        {
            Set(sql, id, change(collection.Settings));
            return Get(sql, caller, id);
        }, cancellationToken);

    /// <summary>Replaces those who may read it.</summary>
    public Task<Collection> ShareAsync(
        Caller caller, string id, bool isForEverybody, IReadOnlyList<(string Id, string Name)> users, CancellationToken cancellationToken) =>
        ChangeAsync(caller, id, (sql, _) =>
        {
            sql.Run($"UPDATE collections SET everybody = {isForEverybody} WHERE id = {id}; DELETE FROM collection_shares WHERE collection = {id}");
            foreach (var user in users.DistinctBy(user => user.Id))
                sql.Run($"INSERT INTO collection_shares VALUES ({id}, {user.Id}, {user.Name})");
            return Get(sql, caller, id);
        }, cancellationToken);

    public Task<List<(string Id, string Name)>> ListReadersAsync(string id, CancellationToken cancellationToken) => database.ReadAsync(sql => sql.Query(
        $"SELECT owner, name FROM collection_shares WHERE collection = {id} ORDER BY name", row => (row.GetString(0), row.GetString(1))),
        cancellationToken);

    /// <summary>It expires first, so it is gone at once, and the housekeeping ends what a kill interrupts.</summary>
    public async Task DeleteAsync(Caller caller, string id, CancellationToken cancellationToken)
    {
        await ChangeAsync(caller, id, (sql, _) => sql.Run($"""
            UPDATE collections SET expires = 0 WHERE id = {id}; UPDATE files SET expires = 0 WHERE collection = {id}
            """), cancellationToken);
        Deleted?.Invoke(id);
        await Entries.DeleteAsync(database, $"collection = {id}", cancellationToken);
        await database.WriteAsync(sql => sql.Run($"DELETE FROM collections WHERE id = {id}"), cancellationToken);
        await contents.SweepAsync(caller.Id, cancellationToken);
    }

    /// <summary>Puts off its expiry. A search does not fail if that cannot be written.</summary>
    internal async Task NoteUseAsync(Collection collection, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow().UtcTicks;
        if (now - collection.Used > UseInterval.Ticks)
            await database.WriteAsync(sql => { sql.Run($"UPDATE collections SET {UsedAt(now)} WHERE id = {collection.Id} AND expires > {now}"); },
                cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    internal Task<T> ReadAsync<T>(Caller caller, string id, Func<Sql, Collection, T> read, CancellationToken cancellationToken) =>
        database.ReadAsync(sql => read(sql, Get(sql, caller, id)), cancellationToken);

    /// <summary>One transaction of the collection's owner.</summary>
    internal async Task<T> ChangeAsync<T>(Caller caller, string id, Func<Sql, Collection, T> change, CancellationToken cancellationToken)
    {
        var result = await database.WriteAsync(sql =>
        {
            ContentStore.Lock(sql, caller.Id);
            return change(sql, RequireOwner(caller, Get(sql, caller, id)));
        }, cancellationToken);
        Changed?.Invoke();
        return result;
    }

    public static Collection RequireOwner(Caller caller, Collection collection) => caller.Ids.Contains(collection.Owner) ? collection
        : throw new HttpException(
            StatusCodes.Status403Forbidden, $"Only its owner, {collection.OwnerName}, can change this collection.", "collection_read_only");

    /// <summary>The condition for the collection <c>c</c>. Everybody is every user, but no guest, and nobody at an untrusted machine.</summary>
    internal FormattableString ReadableBy(Caller caller) => $"""
        c.expires > {time.GetUtcNow().UtcTicks} AND (c.owner IN ({caller.Ids}) OR (c.everybody AND {!caller.IsGuest && !caller.IsUntrustedMachine})
            OR c.id IN (SELECT collection FROM collection_shares WHERE owner IN ({caller.Ids})))
        """;

    private static FormattableString UsedAt(long now) =>
        $"used = {now}, expires = COALESCE({now} + idle_days * {TimeSpan.TicksPerDay}, {long.MaxValue})";

    private static List<Collection> Query(Sql sql, FormattableString where) =>
        sql.Query($"SELECT {Sql.Raw(Collection.Columns)} FROM collections c WHERE {where}", Collection.Read);

    private Collection Get(Sql sql, Caller caller, string id) => Query(sql, $"c.id = {id} AND {ReadableBy(caller)}") is [var found] ? found
        : throw ApiErrors.NotFound($"You have no collection with the id '{StoredFile.Shown(id)}', and none is shared with you.",
            "vector_store_id", "vector_store_not_found");

    private void Set(Sql sql, string id, CollectionSettings settings) => sql.Run($"""
        UPDATE collections SET name = {settings.Name}, description = {settings.Description}, metadata = {settings.Metadata},
            idle_days = NULLIF({settings.IdleDays ?? 0}, 0) WHERE id = {id};
        UPDATE collections SET {UsedAt(time.GetUtcNow().UtcTicks)} WHERE id = {id}
        """);
}
