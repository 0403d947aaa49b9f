using System.Data.Common;
using System.Runtime.CompilerServices;
using Mesh.Platform.Files;
using Microsoft.Data.Sqlite;

namespace Mesh.Store;

/// <summary>
/// A feature's SQL tables: a SQLite file of a lone router, or the <see cref="SharedDatabase"/>. The same queries run on both.
/// Safe for concurrent use. Calls throw <see cref="StateStoreException"/> if it fails.
/// </summary>
public interface ISqlStore
{
    /// <summary>Other routers have the same tables.</summary>
    bool IsShared { get; }

    Task<T> RunAsync<T>(Func<Sql, T> run, CancellationToken cancellationToken);

    /// <summary>For a long query that a user starts. Few run at once, so they do not hold up the others.</summary>
    Task<T> SearchAsync<T>(Func<Sql, T> search, CancellationToken cancellationToken);
}

/// <summary>A lone router's data folder.</summary>
public sealed record SqlFolder(string Path);

/// <summary>Where a lone router keeps a feature's tables.</summary>
/// <param name="File">In the data folder.</param>
/// <param name="Contents">For messages, such as <c>usage</c>.</param>
/// <param name="Migrations">Also in <see cref="SharedSchema"/>. A released one never changes, and a new one only adds.</param>
public sealed record SqlTables(string File, string Contents, params string[] Migrations)
{
    /// <summary>Who is who, and whose stored responses are.</summary>
    public static readonly SqlTables Users = new(RouterFiles.Users, "users", SharedSchema.Users);

    public ISqlStore Open(IServiceProvider provider) => provider.GetService<SharedDatabase>() is { } database ? new SharedSql(database)
        : new SqliteFile(Path.Combine(provider.GetRequiredService<SqlFolder>().Path, File), this, provider.GetRequiredService<ILogger<SqliteFile>>());
}

public sealed class SharedSql(SharedDatabase database) : ISqlStore
{
    public bool IsShared => true;

    public Task<T> RunAsync<T>(Func<Sql, T> run, CancellationToken cancellationToken) => database.RunAsync(run, cancellationToken);

    public Task<T> SearchAsync<T>(Func<Sql, T> search, CancellationToken cancellationToken) =>
        database.SearchAsync(() => RunAsync(search, cancellationToken), cancellationToken);
}

/// <summary>It is open only during a call, so <c>mesh backup</c> can copy it at any time.</summary>
public sealed partial class SqliteFile(string path, SqlTables tables, ILogger<SqliteFile> log) : ISqlStore, IDisposable
{
    private const int TimeoutSeconds = 10;

    private readonly SemaphoreSlim _searches = new(1);
    private bool _isDown;

    public bool IsShared => false;

    /// <summary>False until the first call, here or at another router of this folder.</summary>
    public bool Exists => File.Exists(path);

    public Task<T> RunAsync<T>(Func<Sql, T> run, CancellationToken cancellationToken) =>
        Task.Factory.StartNew(() => Run(run, cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public async Task<T> SearchAsync<T>(Func<Sql, T> search, CancellationToken cancellationToken)
    {
        if (!await _searches.WaitAsync(TimeSpan.FromSeconds(TimeoutSeconds), cancellationToken))
            throw new StateStoreException($"The router's file of {tables.Contents} is too busy.");
        try
        {
            return await RunAsync(search, cancellationToken);
        }
        finally
        {
            _searches.Release();
        }
    }

    public void Dispose() => _searches.Dispose();

    private T Run<T>(Func<Sql, T> run, CancellationToken cancellationToken)
    {
        try
        {
            if (!Exists)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                BestEffort.Try(() => OwnerOnly.CreateFile(path))?.Dispose();
            }
            var connection = new SqliteConnection(
                new SqliteConnectionStringBuilder { DataSource = path, Pooling = false, DefaultTimeout = TimeoutSeconds }.ToString());
            using var sql = new Sql(connection, cancellationToken);
            connection.Open();
            // Else deleted text would stay in the file's free pages.
            sql.Run($"PRAGMA secure_delete = ON");
            // The provider waits for a lock only until a statement's first row, and one with RETURNING commits after its last.
            SQLitePCL.raw.sqlite3_busy_timeout(connection.Handle, TimeoutSeconds * 1000);
            if (sql.Number($"PRAGMA user_version") < tables.Migrations.Length)
                sql.InTransaction(() => Migrate(sql));
            var result = run(sql);
            Volatile.Write(ref _isDown, false);
            return result;
        }
        catch (Exception fault) when (fault is DbException or IOException or UnauthorizedAccessException)
        {
            if (!Interlocked.Exchange(ref _isDown, true))
                LogDown(log, path, tables.Contents, fault.Message);
            throw new StateStoreException($"The router cannot use its file of {tables.Contents}.", fault);
        }
    }

    private void Migrate(Sql sql)
    {
        for (var version = sql.Number($"PRAGMA user_version"); version < tables.Migrations.Length; version++)
            sql.Run(FormattableStringFactory.Create($"{tables.Migrations[version]}; PRAGMA user_version = {version + 1}"));
    }

    [LoggerMessage(LogLevel.Warning, "Cannot use {File}, so the router cannot store {Contents} for now. If the file is damaged, move it away. {Reason}")]
    private static partial void LogDown(ILogger log, string file, string contents, string reason);
}
