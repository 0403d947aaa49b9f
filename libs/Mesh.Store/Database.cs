using System.Data.Common;
using System.Net.Sockets;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Mesh.Store;

/// <summary>Brings in what the data folder holds outside the database. It runs before any other use, and again after a failure.</summary>
public interface IDatabaseImport
{
    /// <summary>Whether there is anything.</summary>
    bool IsDue { get; }

    void Run(Sql sql);
}

/// <summary>
/// All that the router stores, in SQLite or PostgreSQL. A write is on disk when it returns. Safe for concurrent use.
/// Calls throw <see cref="StateStoreException"/> if it fails.
/// </summary>
public abstract partial class Database(IDatabaseImport? import, ILogger log) : IDisposable
{
    /// <summary>Of the columns that hold JSON.</summary>
    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    protected static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private const int MaxSearches = 2, ProbeBytes = 1 << 20;

    private readonly SemaphoreSlim _searches = new(MaxSearches);
    private readonly Lock _gate = new();
    private volatile Task? _opening;
    private volatile Failure? _failure;

    /// <summary>A success ends the failures of its own access and of the earlier ones.</summary>
    protected enum Access { Read, Search, Write, Maintain }

    /// <summary><see cref="MaintainAsync"/> has something to do.</summary>
    public event Action? NeedsCare;

    /// <summary>Routers on other machines have the same tables.</summary>
    public abstract bool IsShared { get; }

    /// <summary>Why it does not work, as a sentence for users. Null: it does.</summary>
    public string? Fault => _failure?.Message;

    public virtual bool IsInNeedOfCare => _failure is not null;

    public Task<T> ReadAsync<T>(Func<Sql, T> read, CancellationToken cancellationToken) => UseAsync(read, Access.Read, cancellationToken);

    /// <summary>For a long query. Few run at once, so that they leave connections for what answers need.</summary>
    public Task<T> SearchAsync<T>(Func<Sql, T> search, CancellationToken cancellationToken) => UseAsync(search, Access.Search, cancellationToken);

    /// <summary>One transaction.</summary>
    public Task<T> WriteAsync<T>(Func<Sql, T> write, CancellationToken cancellationToken) => UseAsync(sql =>
    {
        var result = default(T)!;
        sql.InTransaction(() => result = write(sql));
        return result;
    }, Access.Write, cancellationToken);

    /// <inheritdoc cref="WriteAsync{T}"/>
    public Task WriteAsync(Action<Sql> write, CancellationToken cancellationToken) =>
        UseAsync(sql => sql.InTransaction(() => write(sql)), Access.Write, cancellationToken);

    /// <summary>Runs a deletion, and then removes every trace of it from the router's files, also if the router dies in between.</summary>
    public virtual Task EraseAsync(Func<Task> delete, CancellationToken cancellationToken) => delete();

    /// <summary>Migrates and imports, unless that is done. Callers that come together share one attempt.</summary>
    public Task OpenAsync()
    {
        lock (_gate)
            return _opening is { IsFaulted: false, IsCanceled: false } known ? known : _opening = GuardAsync(sql =>
            {
                sql.InTransaction(() =>
                {
                    Migrations.Apply(sql, Migrations.Count);
                    ImportMarks.AddOrigin(sql);
                });
                if (import is { IsDue: true })
                    import.Run(sql);
            }, Access.Maintain, CancellationToken.None);
    }

    /// <summary>Finds out whether a fault has passed. A nearly full disk takes small writes, so this tries a large one.</summary>
    /// <param name="isThorough">Work that takes long may be done too.</param>
    public virtual Task MaintainAsync(bool isThorough, CancellationToken cancellationToken) => _failure is null ? Task.CompletedTask : UseAsync(sql =>
    {
        sql.Run($"INSERT INTO entries VALUES ({$"probe-{Guid.NewGuid()}"}, 'probe', 0, {new string(' ', ProbeBytes)})");
        sql.Run($"DELETE FROM entries WHERE tag = 'probe'");
    }, Access.Maintain, cancellationToken);

    public void Dispose()
    {
        Dispose(isDisposing: true);
        GC.SuppressFinalize(this);
    }

    protected static async ValueTask<Turn> TakeAsync(SemaphoreSlim turns, TimeSpan timeout, CancellationToken cancellationToken) =>
        await turns.WaitAsync(timeout, cancellationToken) ? new(turns) : throw new StateStoreException("The router's database is too busy.");

    protected abstract void Dispose(bool isDisposing);

    /// <summary>Lends a connection. The work blocks, so it must not hold up the thread pool for long.</summary>
    protected abstract Task RunAsync(Action<Sql> work, Access access, CancellationToken cancellationToken);

    /// <returns>A sentence for users, and whether the disk is full.</returns>
    protected abstract (string Message, bool IsFull) Describe(Exception fault);

    protected void AskForCare() => NeedsCare?.Invoke();

    /// <summary>The next call migrates again.</summary>
    protected void Close() => _opening = null;

    /// <summary>Only this much is generic, because each type of result is compiled anew while the router starts.</summary>
    protected async Task<T> UseAsync<T>(Func<Sql, T> work, Access access, CancellationToken cancellationToken)
    {
        var result = default(T)!;
        await UseAsync(sql => { result = work(sql); }, access, cancellationToken);
        return result;
    }

    protected async Task UseAsync(Action<Sql> work, Access access, CancellationToken cancellationToken)
    {
        if (_opening is not { IsCompletedSuccessfully: true })
            try
            {
                await OpenAsync().WaitAsync(2 * CallTimeout, cancellationToken);
            }
            catch (TimeoutException)
            {
                throw new StateStoreException("The router's database is still being opened.");
            }
        using var turn = access == Access.Search ? await TakeAsync(_searches, CallTimeout, cancellationToken) : default;
        await GuardAsync(work, access, cancellationToken);
    }

    private async Task GuardAsync(Action<Sql> work, Access access, CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync(work, access, cancellationToken);
            if (_failure is { } known && access >= known.EndedBy && Interlocked.CompareExchange(ref _failure, null, known) == known)
                LogBack(log);
        }
        catch (Exception fault) when (fault is DbException or TimeoutException or SocketException or IOException or UnauthorizedAccessException)
        {
            var (message, isFull) = Describe(fault);
            if (Interlocked.Exchange(ref _failure, new(message, isFull ? Access.Maintain : access)) is null)
                LogDown(log, message);
            AskForCare();
            throw new StateStoreException(message) { IsAboutData = fault is DbException { SqlState: ['2', '2' or '3', ..] or ['5', '4', ..] } };
        }
    }

    [LoggerMessage(LogLevel.Warning, "{Fault} This router goes on with what it knows.")]
    private static partial void LogDown(ILogger log, string fault);

    [LoggerMessage(LogLevel.Information, "The router's database is available again.")]
    private static partial void LogBack(ILogger log);

    protected readonly struct Turn(SemaphoreSlim? turns) : IDisposable
    {
        public void Dispose() => turns?.Release();
    }

    private sealed record Failure(string Message, Access EndedBy);
}

/// <summary>A file that is to be imported cannot be read or deleted. The message names it.</summary>
public sealed class ImportException(string message, Exception? inner = null) : IOException(message, inner);
