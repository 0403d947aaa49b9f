using System.Data.Common;
using System.Net.Sockets;
using Mesh.Contracts.Settings;
using Mesh.Contracts.Timing;
using Npgsql;

namespace Mesh.Store;

/// <summary>
/// The PostgreSQL database of <c>Mesh__Database</c>, which several routers can share.
/// Its errors never quote the driver, which may quote the connection string.
/// </summary>
public sealed class SharedDatabase(string connectionString, TimeProvider time, ILogger<SharedDatabase> log, IDatabaseImport? import = null)
    : Database(import, log)
{
    public const string Setting = "Mesh:Database";

    private const int MaxConnections = 8, MaxRouters = 1000;

    private static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(2);

    private readonly DbDataSource _source = SourceOf(connectionString);

    /// <summary>Not the instance's name, which a restarted pod keeps.</summary>
    private readonly string _router = $"{Guid.NewGuid():n}";

    public override bool IsShared => true;

    public static bool IsSet(IConfiguration settings) => !string.IsNullOrWhiteSpace(settings[Setting]);

    /// <summary>Replaces this process's note on a topic, and deletes all expired notes. Only the database's clock counts.</summary>
    /// <returns>The other routers' notes on that topic. A router that has stopped keeps its note until that expires.</returns>
    public Task<IReadOnlyList<string>> ExchangeAsync(string topic, string json, TimeSpan lifetime, CancellationToken cancellationToken) =>
        ExchangeAsync(topic, json, lifetime, MaxRouters, cancellationToken);

    /// <summary>An exchange that reads nothing.</summary>
    public Task PublishAsync(string topic, string json, TimeSpan lifetime, CancellationToken cancellationToken) =>
        ExchangeAsync(topic, json, lifetime, 0, cancellationToken);

    /// <summary>An exchange that writes nothing.</summary>
    public async Task<IReadOnlyList<string>> ReadNotesAsync(string topic, CancellationToken cancellationToken) => await SearchAsync(sql => sql.Query(
        $"SELECT note FROM router_notes WHERE topic = {topic} AND router <> {_router} AND expires > now() LIMIT {MaxRouters}",
        row => row.GetString(0)), cancellationToken);

    protected override void Dispose(bool isDisposing) => _source.Dispose();

    /// <summary>The work gets its own thread, or a database that hangs would stall answers.</summary>
    protected override async Task RunAsync(Action<Sql> work, Access access, CancellationToken cancellationToken)
    {
        var timeout = access is Access.Read or Access.Write ? CallTimeout : LongTimeout;
        // An import takes as long as its data needs. Each of its commands has the timeout.
        using var deadline = new Deadline(access == Access.Maintain ? TimeSpan.FromDays(1) : timeout, time, cancellationToken);
        try
        {
            var sql = new Sql(await _source.OpenConnectionAsync(deadline.Token), deadline.Token) { Timeout = timeout == CallTimeout ? null : timeout };
            await Task.Factory.StartNew(() =>
            {
                using (sql)
                    work(sql);
            }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            throw new TimeoutException();
        }
        catch (DbException fault) when (fault.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            Close();   // the database may have been made anew
            throw;
        }
    }

    protected override (string Message, bool IsFull) Describe(Exception fault) =>
        ($"The database of Mesh__Database is unavailable: {ReasonOf(fault)}.", fault is DbException { SqlState: PostgresErrorCodes.DiskFull });

    /// <summary>Skipping locked rows keeps two routers that delete at once from a deadlock.</summary>
    private async Task<IReadOnlyList<string>> ExchangeAsync(string topic, string json, TimeSpan lifetime, int max, CancellationToken cancellationToken) =>
        await UseAsync(sql => sql.Query($"""
            INSERT INTO router_notes VALUES ({topic}, {_router}, {json}, now() + {lifetime})
            ON CONFLICT (topic, router) DO UPDATE SET note = excluded.note, expires = excluded.expires;
            DELETE FROM router_notes WHERE (topic, router) IN (SELECT topic, router FROM router_notes WHERE expires <= now() FOR UPDATE SKIP LOCKED);
            SELECT note FROM router_notes WHERE topic = {topic} AND router <> {_router} AND expires > now() ORDER BY expires DESC LIMIT {max}
            """, row => row.GetString(0)), Access.Write, cancellationToken);

    internal static NpgsqlDataSource SourceOf(string connectionString)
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

    internal static string ReasonOf(Exception fault) => fault switch
    {
        DbException { SqlState: ['2', '8', ..] } => "it refuses the user or the password",
        DbException { SqlState: PostgresErrorCodes.InvalidCatalogName } => "the server has no such database",
        DbException { SqlState: PostgresErrorCodes.InsufficientPrivilege } => "the user may not create or use the tables",
        DbException { SqlState: PostgresErrorCodes.DiskFull } => "its disk is full",
        DbException { SqlState: { } code } => $"PostgreSQL reports the error {code}",
        ImportException => fault.Message.TrimEnd('.'),
        _ => fault.GetBaseException() switch
        {
            SocketException socket => $"it cannot be reached ({socket.SocketErrorCode})",
            TimeoutException or OperationCanceledException => "it does not answer in time",
            var other => $"the connection failed ({other.GetType().Name})",
        },
    };
}
