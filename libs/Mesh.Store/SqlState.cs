using System.Text.Json;

namespace Mesh.Store;

/// <summary>Small values that belong to no user, such as sessions and the keys that routers share, in the table <c>entries</c>.</summary>
public sealed class SqlState(Database database, FormerState former, TimeProvider time) : IStateStore
{
    private long Now => time.GetUtcNow().UtcTicks;

    public async Task<(T? Value, string Tag)> ReadAsync<T>(string key, CancellationToken cancellationToken) where T : class
    {
        await former.WaitForMoveAsync(cancellationToken);
        var found = await database.ReadAsync(sql => sql.Query($"SELECT body, tag FROM entries WHERE name = {key} AND expires > {Now}",
            row => (JsonSerializer.Deserialize<T>(row.GetString(0), Database.Json), row.GetString(1))), cancellationToken);
        return found is [var one] ? one : (IsSession(key) ? await former.ReadAsync<T>(key, cancellationToken) : null, "");
    }

    public Task<bool> TryWriteAsync<T>(string key, T value, string tag, CancellationToken cancellationToken) where T : class =>
        database.WriteAsync(sql => Write(sql, key, value, long.MaxValue, $"entries.tag = {tag} OR entries.expires <= {Now}"), cancellationToken);

    /// <summary>Writes a value that expires.</summary>
    public async Task PutAsync<T>(string key, T value, TimeSpan life, CancellationToken cancellationToken) where T : class
    {
        // It would be read again once this value has expired.
        if (IsSession(key))
            await former.DeleteAsync(key, cancellationToken);
        await database.WriteAsync(sql => Write(sql, key, value, Now + life.Ticks, $"TRUE"), cancellationToken);
    }

    /// <summary>Dapr cannot list these, so they were not moved.</summary>
    private static bool IsSession(string key) =>
        key.StartsWith("sign-in-", StringComparison.Ordinal) || key.StartsWith("owner-session-", StringComparison.Ordinal);

    private static bool Write<T>(Sql sql, string key, T value, long expires, FormattableString condition) => sql.Run($"""
        INSERT INTO entries VALUES ({key}, {Guid.NewGuid().ToString("n")}, {expires}, {JsonSerializer.Serialize(value, Database.Json)})
        ON CONFLICT (name) DO UPDATE SET tag = excluded.tag, expires = excluded.expires, body = excluded.body WHERE {condition}
        """) > 0;
}
