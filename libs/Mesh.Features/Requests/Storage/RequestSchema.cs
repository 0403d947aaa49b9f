using System.Runtime.CompilerServices;
using Mesh.Store;

namespace Mesh.Features.Requests.Storage;

/// <summary>The tables of one router's SQLite file.</summary>
public static class RequestSchema
{
    /// <summary>A released migration never changes, and a new one only adds.</summary>
    private static readonly FormattableString[] Migrations = [FormattableStringFactory.Create(SharedSchema.Requests)];

    /// <exception cref="IOException">A newer release wrote the database. It is not changed.</exception>
    public static void Migrate(Sql sql) => sql.InTransaction(() =>
    {
        sql.Run($"CREATE TABLE IF NOT EXISTS migrations (version BIGINT PRIMARY KEY CHECK (version > 0))");
        var version = sql.Number($"SELECT MAX(version) FROM migrations");
        if (version > Migrations.Length)
            throw new IOException($"A newer release wrote the database: its schema is {version}, not {Migrations.Length}. Upgrade this router.");
        for (; version < Migrations.Length; version++)
            sql.Run($"INSERT INTO migrations VALUES ({version + 1}); {Migrations[version]}");
    });
}
