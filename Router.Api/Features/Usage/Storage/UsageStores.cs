using System.Data.Common;
using System.Runtime.CompilerServices;
using Mesh.Platform.Files;
using Microsoft.Data.Sqlite;
using Router.Api.State;

namespace Router.Api.Features.Usage.Storage;

/// <summary>Where the <see cref="UsageTable"/> is. Safe for concurrent use. Calls throw <see cref="StateStoreException"/> if it fails.</summary>
internal interface IUsageStore
{
    /// <summary>Other routers spend the same budgets.</summary>
    bool IsShared { get; }

    Task<T> UseAsync<T>(Func<UsageTable, T> use, CancellationToken cancellationToken);

    /// <summary>For a user's report, which must not hold up the counting.</summary>
    Task<T> SearchAsync<T>(Func<UsageTable, T> search, CancellationToken cancellationToken);
}

internal sealed class SharedUsage(SharedDatabase database) : IUsageStore
{
    public bool IsShared => true;

    public Task<T> UseAsync<T>(Func<UsageTable, T> use, CancellationToken cancellationToken) => database.RunAsync(sql => use(new(sql)), cancellationToken);

    public Task<T> SearchAsync<T>(Func<UsageTable, T> search, CancellationToken cancellationToken) =>
        database.SearchAsync(() => UseAsync(search, cancellationToken), cancellationToken);
}

/// <summary>A lone router's SQLite file. It is open only during a call, so <c>mesh backup</c> can copy it at any time.</summary>
internal sealed partial class UsageFile(string path, ILogger<UsageFile> log) : IUsageStore, IDisposable
{
    private const int TimeoutSeconds = 10;

    /// <summary>A released migration never changes, and a new one only adds. So an older router can use a newer file.</summary>
    private static readonly string[] Migrations = [SharedSchema.Usage];

    private readonly SemaphoreSlim _searches = new(1);
    private bool _isDown;

    public bool IsShared => false;

    public Task<T> UseAsync<T>(Func<UsageTable, T> use, CancellationToken cancellationToken) =>
        Task.Factory.StartNew(() => Use(use, cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public async Task<T> SearchAsync<T>(Func<UsageTable, T> search, CancellationToken cancellationToken)
    {
        if (!await _searches.WaitAsync(TimeSpan.FromSeconds(TimeoutSeconds), cancellationToken))
            throw new StateStoreException("Too many reports of usage are being made.");
        try
        {
            return await UseAsync(search, cancellationToken);
        }
        finally
        {
            _searches.Release();
        }
    }

    public void Dispose() => _searches.Dispose();

    private T Use<T>(Func<UsageTable, T> use, CancellationToken cancellationToken)
    {
        try
        {
            if (!File.Exists(path))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                BestEffort.Try(() => OwnerOnly.CreateFile(path))?.Dispose();
            }
            var connection = new SqliteConnection(
                new SqliteConnectionStringBuilder { DataSource = path, Pooling = false, DefaultTimeout = TimeoutSeconds }.ToString());
            using var sql = new Sql(connection, cancellationToken);
            connection.Open();
            if (sql.Number($"PRAGMA user_version") < Migrations.Length)
                sql.InTransaction(() => Migrate(sql));
            var result = use(new(sql));
            Volatile.Write(ref _isDown, false);
            return result;
        }
        catch (Exception fault) when (fault is DbException or IOException or UnauthorizedAccessException)
        {
            if (!Interlocked.Exchange(ref _isDown, true))
                LogDown(log, path, fault.Message);
            throw new StateStoreException("The router cannot use its file of usage.", fault);
        }
    }

    private static void Migrate(Sql sql)
    {
        for (var version = sql.Number($"PRAGMA user_version"); version < Migrations.Length; version++)
            sql.Run(FormattableStringFactory.Create($"{Migrations[version]}; PRAGMA user_version = {version + 1}"));
    }

    [LoggerMessage(LogLevel.Warning, "Cannot use {File}, so usage is counted only in memory for now. If the file is damaged, move it away. {Reason}")]
    private static partial void LogDown(ILogger log, string file, string reason);
}
