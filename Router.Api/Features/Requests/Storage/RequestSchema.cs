namespace Router.Api.Features.Requests.Storage;

/// <summary>Times are .NET's ticks in UTC, a day is its <see cref="DateOnly.DayNumber"/>, and a model is in upper case.</summary>
internal static class RequestSchema
{
    /// <summary>A released migration never changes, and a new one only adds.</summary>
    private static readonly FormattableString[] Migrations =
    [
        $"""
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
        """,
    ];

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
