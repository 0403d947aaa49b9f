using System.Text.Json;
using Mesh.Pools.Experts;
using Microsoft.Data.Sqlite;

namespace Mesh.Hosting.Backups;

/// <summary>The sidecar's SQLite files, read without the sidecar.</summary>
internal static class StateFile
{
    public const string Folder = "dapr", State = "state.db";

    /// <summary>The router's file of tool calls before format 48.</summary>
    public const string FormerCalls = "nodes/calls.db";

    private const string ExpertsKey = "router||experts", LedgerKey = "governance||ledger/head";

    /// <summary>The ledger comes last: a workflow that is behind it repeats its steps, but one that is ahead would skip them.</summary>
    public static readonly string[] InCopyOrder = ["sidecar.db", "workflows.db", State];

    /// <summary>The database as it was at one moment, even while another process writes.</summary>
    public static void Copy(string from, string to) => Use(from, source => Use(to, copy =>
    {
        source.BackupDatabase(copy);
        return true;
    }));

    /// <summary>For a copy of <see cref="FormerCalls"/>. One that cannot be changed is deleted, so no call waits in either case.</summary>
    public static void ForgetApprovals(string path)
    {
        if (!File.Exists(path))
            return;
        try
        {
            Use(path, connection =>
            {
                using var command = new SqliteCommand("DELETE FROM tool_calls WHERE digest <> ''; VACUUM", connection);
                return command.ExecuteNonQuery();
            });
        }
        catch (IOException)
        {
            File.Delete(path);
        }
        File.Delete($"{path}-journal");
    }

    public static bool HasLedger(string path) => Read(path, LedgerKey) is not null;

    public static StoredExperts ReadExperts(string path) =>
        JsonSerializer.Deserialize<StoredExperts>(Read(path, ExpertsKey) ?? "{}", JsonSerializerOptions.Web) ?? new();

    /// <summary>Replaces the stored list, if there is one.</summary>
    public static void WriteExperts(string path, StoredExperts experts) => Use(path, connection =>
    {
        using var command = new SqliteCommand("UPDATE state SET value = $value, is_binary = 0 WHERE key = $key", connection);
        command.Parameters.AddWithValue("$key", ExpertsKey);
        command.Parameters.AddWithValue("$value", JsonSerializer.Serialize(experts, JsonSerializerOptions.Web));
        return command.ExecuteNonQuery();
    });

    private static string? Read(string path, string key) => Use(path, connection =>
    {
        using var command = new SqliteCommand("SELECT value, is_binary FROM state WHERE key = $key", connection);
        command.Parameters.AddWithValue("$key", key);
        using var row = command.ExecuteReader();
        return !row.Read() ? null
            : row.GetBoolean(1) ? System.Text.Encoding.UTF8.GetString(Convert.FromBase64String(row.GetString(0))) : row.GetString(0);
    });

    private static T Use<T>(string path, Func<SqliteConnection, T> use)
    {
        try
        {
            using var connection = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString());
            connection.Open();
            using var wait = new SqliteCommand("PRAGMA busy_timeout=30000", connection);
            wait.ExecuteNonQuery();
            return use(connection);
        }
        catch (SqliteException fault)
        {
            throw new IOException($"The database {Path.GetFileName(path)} cannot be used: {fault.Message}", fault);
        }
    }
}
