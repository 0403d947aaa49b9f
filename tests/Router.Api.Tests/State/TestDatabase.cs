using Mesh.Store;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Router.Api.Tests.State;

/// <summary>One real PostgreSQL for the tests of its collection.</summary>
[CollectionDefinition(nameof(PostgresServer))]
public sealed class PostgresServer : IAsyncLifetime, ICollectionFixture<PostgresServer>
{
    private readonly string? _missing = StoreServer.MissingFor(StoreServer.Postgres);
    private StoreServer? _server;

    public async Task InitializeAsync()
    {
        if (_missing is not null)
            return;
        _server = await StoreServer.StartAsync(StoreServer.Postgres);
        await Eventually.HoldsAsync(async () => await TestDatabase.ValueAsync(_server.ConnectionString, "SELECT 1") is 1,
            "PostgreSQL answers", notYet: fault => fault is NpgsqlException);
    }

    public async Task DisposeAsync() => await (_server?.DisposeAsync() ?? default);

    /// <summary>Skips the test where there is no PostgreSQL.</summary>
    internal async Task<TestDatabase> CreateAsync()
    {
        Skip.If(_missing is not null, _missing);
        var name = $"test_{Guid.NewGuid():n}";
        await TestDatabase.ValueAsync(_server!.ConnectionString, $"CREATE DATABASE {name}");
        return new(_server.ConnectionString, name);
    }
}

/// <summary>An empty database of one test.</summary>
internal sealed class TestDatabase(string server, string name)
{
    public string ConnectionString => $"{server};Database={name}";

    public static async Task<object?> ValueAsync(string connectionString, string text)
    {
        await using var connection = new NpgsqlConnection($"{connectionString};Pooling=false;GSS Encryption Mode=Disable");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(text, connection);
        return await command.ExecuteScalarAsync();
    }

    public SharedDatabase Connect(ILogger<SharedDatabase>? log = null) =>
        new(ConnectionString, TimeProvider.System, log ?? NullLogger<SharedDatabase>.Instance);

    public Task<object?> ValueAsync(string text) => ValueAsync(ConnectionString, text);

    public async Task<long> CountAsync(string rows) => (long)(await ValueAsync($"SELECT COUNT(*) FROM {rows}"))!;

    /// <summary>Ends its connections, and refuses new ones.</summary>
    public async Task CloseAsync()
    {
        await ValueAsync(server, $"ALTER DATABASE {name} ALLOW_CONNECTIONS false");
        await Eventually.HoldsAsync(
            async () => await ValueAsync(server, $"SELECT COUNT(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname = '{name}'") is 0L);
    }

    public Task OpenAsync() => ValueAsync(server, $"ALTER DATABASE {name} ALLOW_CONNECTIONS true");
}
