using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Accounts.Keys;
using Mesh.Store;

namespace Mesh.Accounts.Users;

/// <summary>
/// Lists, exports, deletes and moves users' data, as the <see cref="Tables"/> declare it. Each <see cref="IUserData"/> adds what is not there.
/// Calls throw <see cref="StateStoreException"/>, and repeating one does no harm.
/// </summary>
public sealed class UserData(Database database, ApiKeys keys, IEnumerable<IUserData> kinds)
{
    private const int PageSize = 100;

    private static readonly Table[] Owned = [.. Tables.All.Where(table => table.Owner.Column is not null)];

    /// <summary>The lists of an export.</summary>
    public IEnumerable<string> Kinds => kinds.Select(kind => kind.Name).Union(Owned.Select(table => table.Owner.Kind).OfType<string>());

    public async Task<HashSet<string>> ListOwnersAsync(CancellationToken cancellationToken)
    {
        await FlushAsync(cancellationToken);
        var owners = await database.SearchAsync(sql => Owned.SelectMany(table => ReadOwners(sql, table)).ToHashSet(), cancellationToken);
        foreach (var kind in kinds)
            owners.UnionWith(await kind.ListOwnersAsync(cancellationToken));
        return owners;
    }

    /// <param name="ids">Of one user, the present one first.</param>
    public IAsyncEnumerable<JsonElement> ExportAsync(string kind, IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        kinds.FirstOrDefault(one => one.Name == kind)?.ExportAsync(ids, cancellationToken)
        ?? ExportAsync(Owned.First(table => table.Owner.Kind == kind), ids, cancellationToken);

    /// <returns>How many of each kind there were.</returns>
    public async Task<Dictionary<string, int>> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var counts = Kinds.ToDictionary(kind => kind, _ => 0);
        await database.EraseAsync(async () =>
        {
            await FlushAsync(cancellationToken);
            foreach (var kind in kinds)
                counts[kind.Name] += await kind.DeleteAsync(ids, cancellationToken);
            // The answers that were ended just now have left records.
            await FlushAsync(cancellationToken);
            // Children go first, so that they are counted and no transaction grows long.
            foreach (var table in Enumerable.Reverse(Owned))
                if (await table.DeleteAsync(database, OwnedBy(table, ids), cancellationToken) is var count && table.Owner.Kind is { } kind)
                    counts[kind] += count;
            await ReloadAsync(cancellationToken);
        }, cancellationToken);
        return counts;
    }

    public async Task MoveAsync(string from, string to, CancellationToken cancellationToken)
    {
        await FlushAsync(cancellationToken);
        foreach (var kind in kinds)
            await kind.MoveAsync(from, to, cancellationToken);
        foreach (var table in Owned.Where(table => table.Owner.Moves))
            await table.MoveAsync(database, from, to, cancellationToken);
        await ReloadAsync(cancellationToken);
    }

    /// <summary>It jumps from one owner to the next in an index, so the number of rows does not count.</summary>
    private static List<string> ReadOwners(Sql sql, Table table)
    {
        var (name, owner) = (table.SqlName, Sql.Raw(table.Owner.Column!));
        return sql.Query($"""
            WITH RECURSIVE found (last) AS (
                SELECT MIN({owner}) FROM {name} UNION ALL SELECT (SELECT MIN({owner}) FROM {name} WHERE {owner} > last) FROM found WHERE last IS NOT NULL)
            SELECT last FROM found WHERE last IS NOT NULL
            """, row => row.GetString(0));
    }

    private async IAsyncEnumerable<JsonElement> ExportAsync(
        Table table, IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (key, shown) = (Sql.Raw(table.Key), Sql.Raw(table.Owner.Export ?? "*"));
        var all = await database.SearchAsync(
            sql => sql.Query($"SELECT {key} FROM {table.SqlName} WHERE {OwnedBy(table, ids)} ORDER BY {key}", Row.Read), cancellationToken);
        foreach (var page in all.Select<Row, FormattableString>(row => $"({row.Values})").Chunk(PageSize))
            foreach (var row in await database.ReadAsync(
                sql => sql.Query($"SELECT {shown} FROM {table.SqlName} WHERE ({key}) IN (VALUES {page}) ORDER BY {key}", Row.Read), cancellationToken))
                if (table.Owner.Export is null || !row.Values.Contains(null))
                    yield return row.Count == 1 ? JsonElement.Parse((string)row.GetAt(0).Value!) : JsonSerializer.SerializeToElement(row);
    }

    private FormattableString OwnedBy(Table table, IReadOnlyList<string> ids) => $"{Sql.Raw(table.Owner.Column!)} IN ({keys.CallerOf(ids).Owners})";

    private Task FlushAsync(CancellationToken cancellationToken) => Task.WhenAll(kinds.Select(kind => kind.FlushAsync(cancellationToken)));

    private Task ReloadAsync(CancellationToken cancellationToken) => Task.WhenAll(kinds.Select(kind => kind.ReloadAsync(cancellationToken)));
}
