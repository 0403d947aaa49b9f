using System.Data.Common;
using System.Net.Sockets;
using Mesh.Contracts.Settings;
using Mesh.Contracts.Timing;
using Npgsql;

namespace Router.Api.State;

/// <summary>
/// The PostgreSQL database of several routers. It is a service only with <c>Mesh__Database</c>. Safe for concurrent use.
/// Calls throw <see cref="StateStoreException"/> if it fails. That never quotes the driver, which may quote the connection string.
/// </summary>
internal sealed partial class SharedDatabase(string connectionString, TimeProvider time, ILogger<SharedDatabase> log) : BackgroundService
{
    public const string Setting = "Mesh:Database";

    private const int MaxConnections = 8, MaxRouters = 1000;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10), RetryInterval = TimeSpan.FromSeconds(2);

    private readonly DbDataSource _source = SourceOf(connectionString);

    /// <summary>Not the instance's name, which a restarted pod keeps.</summary>
    private readonly string _router = $"{Guid.NewGuid():n}";

    private volatile bool _isMigrated;
    private bool _isDown;

    public static bool IsSet(IConfiguration settings) => !string.IsNullOrWhiteSpace(settings[Setting]);

    public static void AddTo(IHostApplicationBuilder builder)
    {
        if (IsSet(builder.Configuration))
            builder.Services
                .AddSingleton(provider => ActivatorUtilities.CreateInstance<SharedDatabase>(provider, builder.Configuration[Setting]!))
                .AddHostedService(provider => provider.GetRequiredService<SharedDatabase>());
    }

    /// <summary>Lends a connection whose schema is up to date. The token that <paramref name="use"/> gets has the deadline.</summary>
    public async Task<T> UseAsync<T>(Func<DbConnection, CancellationToken, Task<T>> use, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, time, cancellationToken);
        try
        {
            await using var connection = await _source.OpenConnectionAsync(deadline.Token);
            if (!_isMigrated)
                await SharedSchema.MigrateAsync(connection, deadline.Token);
            _isMigrated = true;
            var result = await use(connection, deadline.Token);
            if (Interlocked.Exchange(ref _isDown, false))
                LogBack(log);
            return result;
        }
        catch (Exception fault) when (
            fault is DbException or TimeoutException or SocketException or IOException || (fault is OperationCanceledException && deadline.HasPassed))
        {
            // The database may have been made anew.
            if (fault is DbException { SqlState: PostgresErrorCodes.UndefinedTable })
                _isMigrated = false;
            var reason = ReasonOf(fault);
            if (!Interlocked.Exchange(ref _isDown, true))
                LogDown(log, reason);
            throw new StateStoreException($"The database of Mesh__Database is unavailable: {reason}.");
        }
    }

    /// <summary>Replaces this process's note on a topic, and deletes all expired notes. Only the database's clock counts.</summary>
    /// <returns>The other routers' notes on that topic. A router that has stopped keeps its note until that expires.</returns>
    public Task<IReadOnlyList<string>> ExchangeAsync(string topic, string json, TimeSpan lifetime, CancellationToken cancellationToken) =>
        UseAsync<IReadOnlyList<string>>(async (connection, token) =>
        {
            await using var command = connection.CreateCommand();
            // Skipping locked rows keeps two routers that delete at once from a deadlock.
            command.CommandText = $"""
                INSERT INTO router_notes VALUES (@topic, @router, @note, now() + @lifetime)
                ON CONFLICT (topic, router) DO UPDATE SET note = excluded.note, expires = excluded.expires;
                DELETE FROM router_notes WHERE (topic, router) IN
                    (SELECT topic, router FROM router_notes WHERE expires <= now() FOR UPDATE SKIP LOCKED);
                SELECT note FROM router_notes WHERE topic = @topic AND router <> @router AND expires > now()
                ORDER BY expires DESC LIMIT {MaxRouters}
                """;
            command.Parameters.AddRange(
                new NpgsqlParameter[] { new("topic", topic), new("router", _router), new("note", json), new("lifetime", lifetime) });
            await using var rows = await command.ExecuteReaderAsync(token);
            var notes = new List<string>();
            while (await rows.ReadAsync(token))
                notes.Add(rows.GetString(0));
            return notes;
        }, cancellationToken);

    public override void Dispose()
    {
        base.Dispose();
        _source.Dispose();
    }

    /// <summary>Migrates, and opens a connection before the first request needs it.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!_isMigrated)
            try
            {
                await UseAsync((_, _) => Task.FromResult(0), stoppingToken);
            }
            catch (StateStoreException)
            {
                await Task.Delay(RetryInterval, time, stoppingToken);
            }
    }

    private static NpgsqlDataSource SourceOf(string connectionString)
    {
        try
        {
            var given = new NpgsqlConnectionStringBuilder(connectionString);
            // Dapr's form, with spaces between the fields, would be read as one host.
            if (string.IsNullOrWhiteSpace(given.Host) || given.Host.Contains('='))
                throw new FormatException();
            (string Key, object Value)[] defaults =
            [
                ("Maximum Pool Size", MaxConnections), ("Timeout", 5), ("Command Timeout", (int)CallTimeout.TotalSeconds),
                ("GSS Encryption Mode", GssEncryptionMode.Disable), ("Application Name", "mesh router"),
            ];
            foreach (var (key, value) in defaults.Where(one => !given.ShouldSerialize(one.Key)))
                given[key] = value;
            // Without a name, metrics would be tagged with the connection string.
            return new NpgsqlDataSourceBuilder(given.ConnectionString) { Name = "mesh" }.Build();
        }
        catch (Exception fault) when (fault is ArgumentException or FormatException or KeyNotFoundException or NotSupportedException)
        {
            throw new SettingException("Mesh__Database must be a connection string such as Host=HOST;Username=USER;Password=PASSWORD;Database=NAME.");
        }
    }

    private static string ReasonOf(Exception fault) => fault switch
    {
        DbException { SqlState: ['2', '8', ..] } => "it refuses the user or the password",
        DbException { SqlState: PostgresErrorCodes.InvalidCatalogName } => "the server has no such database",
        DbException { SqlState: PostgresErrorCodes.InsufficientPrivilege } => "the user may not create or use the tables",
        DbException { SqlState: { } code } => $"PostgreSQL reports the error {code}",
        _ => fault.GetBaseException() switch
        {
            SocketException socket => $"it cannot be reached ({socket.SocketErrorCode})",
            TimeoutException or OperationCanceledException => "it does not answer in time",
            var other => $"the connection failed ({other.GetType().Name})",
        },
    };

    [LoggerMessage(LogLevel.Warning, "The database of Mesh__Database is unavailable: {Reason}. This router goes on with what it knows.")]
    private static partial void LogDown(ILogger log, string reason);

    [LoggerMessage(LogLevel.Information, "The database of Mesh__Database is available again.")]
    private static partial void LogBack(ILogger log);
}
