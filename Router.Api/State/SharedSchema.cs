using System.Data.Common;

namespace Router.Api.State;

/// <summary>The tables of the <see cref="SharedDatabase"/>.</summary>
internal static class SharedSchema
{
    /// <summary>"mesh" in ASCII.</summary>
    private const long LockKey = 0x6D657368;

    /// <summary>A released migration never changes, and a new one only adds. So an older router can use a newer schema.</summary>
    private static readonly string[] Migrations =
    [
        """
        CREATE UNLOGGED TABLE router_notes (
            topic TEXT NOT NULL, router TEXT NOT NULL, note TEXT NOT NULL, expires TIMESTAMPTZ NOT NULL, PRIMARY KEY (topic, router))
        """,
    ];

    /// <summary>All or nothing. Routers that start together take turns.</summary>
    public static async Task MigrateAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await RunAsync($"SELECT pg_advisory_xact_lock({LockKey})");
        await RunAsync("CREATE TABLE IF NOT EXISTS mesh_migrations (version INTEGER PRIMARY KEY)");
        var version = (int)(await RunAsync("SELECT COALESCE(MAX(version), 0) FROM mesh_migrations"))!;
        for (; version < Migrations.Length; version++)
            await RunAsync($"INSERT INTO mesh_migrations VALUES ({version + 1}); {Migrations[version]}");
        await transaction.CommitAsync(cancellationToken);

        async Task<object?> RunAsync(string text)
        {
            await using var command = connection.CreateCommand();
            command.CommandText = text;
            return await command.ExecuteScalarAsync(cancellationToken);
        }
    }
}
