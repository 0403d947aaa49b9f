using System.Security.Cryptography;
using System.Text.Json;

namespace Mesh.Store;

/// <summary>The feed of changes: which rows of a cached table each of its last versions has touched.</summary>
internal static class Changes
{
    private const int MaxVersions = 1000;

    public static long ReadVersion(Sql sql, Table table) => sql.Number($"SELECT MAX(version) FROM changes WHERE topic = {table.Name}");

    /// <returns>Null: the feed does not have that version, so anything may have changed.</returns>
    public static (long Version, string[] Ids)? ReadAfter(Sql sql, Table table, long version) => sql.Query(
        $"SELECT version, ids FROM changes WHERE topic = {table.Name} AND version >= {version} ORDER BY version",
        row => (Version: row.GetInt64(0), Ids: row.GetString(1))) is [var first, ..] all && first.Version == version
        ? (all[^1].Version, [.. all.Skip(1).SelectMany(change => JsonSerializer.Deserialize<string[]>(change.Ids)!).Distinct()])
        : null;

    /// <summary>Call it with the table's lock.</summary>
    public static void Add(Sql sql, Table table, long version, IEnumerable<string> ids) => sql.Run($"""
        INSERT INTO changes VALUES ({table.Name}, {version}, {JsonSerializer.Serialize(ids)});
        DELETE FROM changes WHERE topic = {table.Name} AND version <=
            (SELECT version FROM changes WHERE topic = {table.Name} ORDER BY version DESC LIMIT 1 OFFSET {MaxVersions})
        """);

    /// <summary>For a change that passes the cache by. Every router then reads the whole table.</summary>
    public static void Reset(Sql sql, Table table)
    {
        if (!table.IsCached)
            return;
        sql.Lock(table.Name);
        // With a random step, a database that was made anew is unlikely to repeat a version.
        var version = ReadVersion(sql, table) + 1 + RandomNumberGenerator.GetInt32(1 << 10);
        sql.Run($"DELETE FROM changes WHERE topic = {table.Name}");
        Add(sql, table, version, []);
    }
}
