using System.Data.Common;
using System.Net.Sockets;
using Mesh.Contracts.Settings;
using Mesh.Contracts.Timing;
using Npgsql;

namespace Mesh.Store;

/// <summary>
/// The PostgreSQL database of several routers. It is a service only with <c>Mesh__Database</c>. Safe for concurrent use.
/// Calls throw <see cref="StateStoreException"/> if it fails. That never quotes the driver, which may quote the connection string.
/// </summary>
public sealed partial class SharedDatabase(string connectionString, TimeProvider time, ILogger<SharedDatabase> log) : BackgroundService
{
    public const string Setting = "Mesh:Database";

    private const int MaxConnections = 8, MaxSearches = 2, MaxRouters = 1000;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10), RetryInterval = TimeSpan.FromSeconds(2);

    private readonly DbDataSource _source = SourceOf(connectionString);
    private readonly SemaphoreSlim _searches = new(MaxSearches);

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
    public Task<T> UseAsync<T>(Func<DbConnection, CancellationToken, Task<T>> use, CancellationToken cancellationToken) =>
        UseAsync(use, CallTimeout, cancellationToken);

    /// <summary>For searches that a user starts. Few run at once, so that they leave connections for what answers need.</summary>
    public async Task<T> SearchAsync<T>(Func<Task<T>> search, CancellationToken cancellationToken)
    {
        if (!await _searches.WaitAsync(CallTimeout, cancellationToken))
            throw new StateStoreException("The database of Mesh__Database is too busy.");
        try
        {
            return await search();
        }
        finally
        {
            _searches.Release();
        }
    }

    /// <summary>For code that also runs on SQLite, and so blocks. It gets its own thread, or a database that hangs would stall answers.</summary>
    public Task<T> RunAsync<T>(Func<Sql, T> run, CancellationToken cancellationToken) => RunAsync(run, CallTimeout, cancellationToken);

    /// <inheritdoc cref="RunAsync{T}(Func{Sql, T}, CancellationToken)"/>
    public Task<T> RunAsync<T>(Func<Sql, T> run, TimeSpan timeout, CancellationToken cancellationToken) => UseAsync(
        (connection, token) => Task.Factory.StartNew(() => run(new(connection, token)), token, TaskCreationOptions.LongRunning, TaskScheduler.Default),
        timeout, cancellationToken);

    /// <summary>Replaces this process's note on a topic, and deletes all expired notes. Only the database's clock counts.</summary>
    /// <returns>The other routers' notes on that topic. A router that has stopped keeps its note until that expires.</returns>
    public Task<IReadOnlyList<string>> ExchangeAsync(string topic, string json, TimeSpan lifetime, CancellationToken cancellationToken) =>
        ExchangeAsync(topic, json, lifetime, MaxRouters, cancellationToken);

    /// <summary>An exchange that reads nothing.</summary>
    public Task PublishAsync(string topic, string json, TimeSpan lifetime, CancellationToken cancellationToken) =>
        ExchangeAsync(topic, json, lifetime, 0, cancellationToken);

    /// <summary>An exchange that writes nothing.</summary>
    public async Task<IReadOnlyList<string>> ReadNotesAsync(string topic, CancellationToken cancellationToken) =>
        await UseAsync((connection, token) => new Sql(connection).QueryAsync(
            $"SELECT note FROM router_notes WHERE topic = {topic} AND router <> {_router} AND expires > now() LIMIT {MaxRouters}",
            row => row.GetString(0), token), cancellationToken);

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

    private async Task<T> UseAsync<T>(Func<DbConnection, CancellationToken, Task<T>> use, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, time, cancellationToken);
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

    /// <summary>Skipping locked rows keeps two routers that delete at once from a deadlock.</summary>
    private async Task<IReadOnlyList<string>> ExchangeAsync(string topic, string json, TimeSpan lifetime, int max, CancellationToken cancellationToken) =>
        await UseAsync((connection, token) => new Sql(connection).QueryAsync($"""
            INSERT INTO router_notes VALUES ({topic}, {_router}, {json}, now() + {lifetime})
            ON CONFLICT (topic, router) DO UPDATE SET note = excluded.note, expires = excluded.expires;
            DELETE FROM router_notes WHERE (topic, router) IN (SELECT topic, router FROM router_notes WHERE expires <= now() FOR UPDATE SKIP LOCKED);
            SELECT note FROM router_notes WHERE topic = {topic} AND router <> {_router} AND expires > now() ORDER BY expires DESC LIMIT {max}
            """, row => row.GetString(0), token), cancellationToken);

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
