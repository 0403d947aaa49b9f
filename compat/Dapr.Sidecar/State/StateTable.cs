using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Dapr.Sidecar.Components;
using Dapr.Sidecar.Storage;
using Microsoft.Data.Sqlite;

namespace Dapr.Sidecar.State;

/// <summary>
/// The table that daprd's state.sqlite makes, column by column, so that either sidecar goes on with what the other wrote. A value is text where it can be, and base64 with
/// is_binary where it cannot; times are UTC texts of whole seconds, which compare as texts.
/// </summary>
internal sealed class StateTable
{
    private const string Time = "yyyy-MM-dd HH:mm:ss";
    private readonly string _create, _find, _put, _delete;

    /// <exception cref="FormatException">The component names a table that cannot be.</exception>
    public StateTable(Component component)
    {
        Name = NameOf(component, "tableName", "state");
        var metadata = NameOf(component, "metadataTableName", "metadata");
        // 1 is the level up to which daprd 1.16 migrates: it leaves such a file as it is.
        _create = $"""
            CREATE TABLE IF NOT EXISTS {metadata} (key text NOT NULL PRIMARY KEY, value text NOT NULL);
            INSERT OR IGNORE INTO {metadata} (key, value) VALUES ('migrations', '1');
            CREATE TABLE IF NOT EXISTS {Name} (
                key TEXT NOT NULL PRIMARY KEY,
                value TEXT NOT NULL,
                is_binary BOOLEAN NOT NULL,
                etag TEXT NOT NULL,
                expiration_time TIMESTAMP DEFAULT NULL,
                update_time TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
            )
            """;
        _find = $"SELECT CAST(value AS BLOB), is_binary, etag, expiration_time FROM {Name} WHERE key = $0 AND (expiration_time IS NULL OR expiration_time > CURRENT_TIMESTAMP)";
        _put = $"""
            INSERT OR REPLACE INTO {Name} (key, value, is_binary, etag, update_time, expiration_time)
            VALUES ($0, CAST($1 AS TEXT), $2, $3, CURRENT_TIMESTAMP, DATETIME(CURRENT_TIMESTAMP, $4))
            """;
        _delete = $"DELETE FROM {Name} WHERE key = $0";
    }

    public string Name { get; }

    public void Create(SqliteConnection connection) => connection.Execute(_create);

    /// <returns>Null also for what has ended.</returns>
    public StateEntry? Find(SqliteConnection connection, string key)
    {
        var found = connection.Query(_find, row => new StateEntry(Decode((byte[])row[0], row.GetBoolean(1)), row.GetString(2), row.IsDBNull(3) ? null
            : DateTimeOffset.ParseExact(row.GetString(3), Time, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal)), key);
        return found.Count > 0 ? found[0] : null;
    }

    public void Put(SqliteConnection connection, string key, byte[] value, TimeSpan? ttl)
    {
        var isText = Utf8.IsValid(value) && !value.AsSpan().Contains((byte)0);
        connection.Execute(_put, key, isText ? value : Encoding.ASCII.GetBytes(Convert.ToBase64String(value)), !isText, Guid.NewGuid().ToString(),
            ttl is { } span && span > TimeSpan.Zero ? string.Create(CultureInfo.InvariantCulture, $"+{Math.Ceiling(span.TotalSeconds)} seconds") : null);
    }

    public void Delete(SqliteConnection connection, string key) => connection.Execute(_delete, key);

    public void DeleteEnded(SqliteConnection connection) => connection.Execute($"DELETE FROM {Name} WHERE expiration_time <= CURRENT_TIMESTAMP");

    private static byte[] Decode(byte[] value, bool isBinary)
    {
        if (!isBinary)
            return value;
        Base64.DecodeFromUtf8InPlace(value, out var length);
        return value[..length];
    }

    private static string NameOf(Component component, string setting, string standard) => component.Metadata.GetValueOrDefault(setting) switch
    {
        null or "" => standard,
        var name when name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_') => name,
        var name => throw new FormatException($"The component '{component.Name}' has the {setting} '{name}'; it takes letters, digits and _."),
    };
}
