using System.Data.Common;

namespace Mesh.Store;

/// <summary>The tables of the <see cref="SharedDatabase"/>.</summary>
public static class SharedSchema
{
    /// <summary>
    /// Also the first migration of a lone router's SQLite file.
    /// Times are .NET's ticks in UTC, a day is its <see cref="DateOnly.DayNumber"/>, and a model is in upper case.
    /// </summary>
    public const string Requests = """
        CREATE TABLE requests (
            number BIGINT PRIMARY KEY, id TEXT NOT NULL, request_id TEXT, owner TEXT NOT NULL, key_name TEXT, model TEXT NOT NULL,
            background BOOLEAN NOT NULL, arrived BIGINT NOT NULL, ended BIGINT, seconds DOUBLE PRECISION NOT NULL,
            bytes INTEGER NOT NULL, record TEXT NOT NULL, counts TEXT);
        CREATE INDEX requests_by_id ON requests (id);
        CREATE INDEX requests_by_request_id ON requests (request_id);
        CREATE INDEX requests_by_owner ON requests (owner, background, number);
        CREATE INDEX requests_by_arrival ON requests (arrived);
        CREATE INDEX requests_by_kind ON requests (background, number, bytes, seconds, ended, key_name, model);
        CREATE TABLE request_machines (
            number BIGINT NOT NULL REFERENCES requests ON DELETE CASCADE, machine TEXT NOT NULL, PRIMARY KEY (number, machine));
        CREATE TABLE request_days (
            day INTEGER NOT NULL, owner TEXT NOT NULL, key_name TEXT, door BOOLEAN NOT NULL, requests BIGINT NOT NULL,
            prompt BIGINT NOT NULL, cached BIGINT NOT NULL, completion BIGINT NOT NULL, PRIMARY KEY (day, owner));
        CREATE TABLE request_counter (number BIGINT NOT NULL);
        INSERT INTO request_counter VALUES (0)
        """;

    /// <summary>Also the first migration of a lone router's file of usage. Times and days are as in <see cref="Requests"/>.</summary>
    public const string Usage = """
        CREATE TABLE usage_counters (
            day INTEGER NOT NULL, owner TEXT NOT NULL, key_name TEXT NOT NULL, model TEXT NOT NULL,
            requests BIGINT NOT NULL, prompt BIGINT NOT NULL, completion BIGINT NOT NULL, PRIMARY KEY (day, owner, key_name, model));
        CREATE TABLE usage_reservations (
            router TEXT NOT NULL, owner TEXT NOT NULL, tokens BIGINT NOT NULL, expires BIGINT NOT NULL, PRIMARY KEY (router, owner));
        CREATE TABLE usage_writers (router TEXT PRIMARY KEY, batch BIGINT NOT NULL, expires BIGINT NOT NULL);
        CREATE TABLE usage_lock (turn BIGINT NOT NULL);
        INSERT INTO usage_lock VALUES (0)
        """;

    /// <summary>Also the first migration of a lone router's file of users. Times are as in <see cref="Requests"/>.</summary>
    public const string Users = """
        CREATE TABLE user_joins (id TEXT PRIMARY KEY, target TEXT NOT NULL);
        CREATE TABLE user_sign_ins (id TEXT PRIMARY KEY, name TEXT NOT NULL, seen BIGINT NOT NULL);
        CREATE TABLE user_responses (id TEXT PRIMARY KEY, owner TEXT NOT NULL, expires BIGINT NOT NULL);
        CREATE INDEX user_responses_by_owner ON user_responses (owner, id);
        CREATE INDEX user_responses_by_expiry ON user_responses (expires);
        CREATE TABLE user_lock (turn BIGINT NOT NULL);
        INSERT INTO user_lock VALUES (0)
        """;

    /// <summary>"mesh" in ASCII.</summary>
    private const long LockKey = 0x6D657368;

    /// <summary>A released migration never changes, and a new one only adds. So an older router can use a newer schema.</summary>
    private static readonly string[] Migrations =
    [
        """
        CREATE UNLOGGED TABLE router_notes (
            topic TEXT NOT NULL, router TEXT NOT NULL, note TEXT NOT NULL, expires TIMESTAMPTZ NOT NULL, PRIMARY KEY (topic, router))
        """,
        Requests,
        """
        CREATE TABLE request_imports (hash TEXT PRIMARY KEY);
        CREATE TABLE router_journal (number BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, topic TEXT NOT NULL, entry TEXT NOT NULL);
        CREATE INDEX router_journal_by_topic ON router_journal (topic, number);
        CREATE TABLE ratings (
            number BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, hash TEXT NOT NULL UNIQUE, person TEXT NOT NULL, key_fingerprint TEXT,
            answer TEXT NOT NULL, rated BIGINT NOT NULL, bytes INTEGER NOT NULL, line TEXT NOT NULL)
        """,
        Usage,
        Users,
        ChatSchema.First,
        AnswerSchema.Tables,
        CallSchema.Tables,
        AnswerSchema.Completions,
    ];

    /// <summary>All or nothing. Routers that start together take turns.</summary>
    public static async Task MigrateAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        await RunAsync($"SET LOCAL idle_in_transaction_session_timeout = '20s'; SELECT pg_advisory_xact_lock({LockKey})");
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
