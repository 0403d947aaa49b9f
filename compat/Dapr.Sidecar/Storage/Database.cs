using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Dapr.Sidecar.Storage;

internal sealed class DiskFullException(Exception? inner = null) : IOException("The disk is full, so nothing was stored.", inner);

/// <summary>
/// One SQLite file in WAL mode. An acknowledged write outlives a power cut. Writes queue for a thread that takes all of them into one
/// transaction, so that they share one wait for the disk; a write that throws is rolled back alone.
/// Reads use connections of their own and never wait for the writer.
/// </summary>
internal sealed class Database : IAsyncDisposable
{
    private const int GroupLimit = 512, PauseMilliseconds = 1000;
    private readonly string _connectionString, _pragmas;
    private readonly bool _waitsForRoom;
    private readonly SqliteConnection _writer;
    private readonly ConcurrentBag<SqliteConnection> _readers = [];
    private readonly Channel<Write> _queue = Channel.CreateBounded<Write>(new BoundedChannelOptions(4096) { SingleReader = true, AllowSynchronousContinuations = true });
    private readonly TaskCompletionSource _closed = new();
    private readonly Task _running;
    private volatile bool _isFull;

    private Database(string path, bool durable, bool waitsForRoom = false)
    {
        _waitsForRoom = waitsForRoom;
        _connectionString = new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString();
        _pragmas = $"PRAGMA journal_mode=WAL; PRAGMA synchronous={(durable ? "FULL" : "OFF")};"
            + " PRAGMA busy_timeout=50;"   // how long emptying the log waits for a reader; the driver repeats other statements itself
            + " PRAGMA fullfsync=ON;"   // on macOS, a plain fsync leaves the data in the drive's cache
            + " PRAGMA secure_delete=ON;";   // otherwise deleted values stay readable in free pages
        _writer = Open();
        // A thread of its own: SQLite blocks, and on two cores the pool has but two threads to spare.
        _running = Task.Factory.StartNew(WriteLoop, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>Whether the last transaction met a full disk.</summary>
    public bool IsFull => _isFull;

    /// <summary>Opens or makes the file.</summary>
    /// <param name="waitsForRoom">On a full disk, writes do not fail. They run again, in their order, until there is room.</param>
    public static Database OpenFile(string path, bool waitsForRoom = false)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        return new(path, durable: true, waitsForRoom);
    }

    /// <summary>Starts empty and is never synced: what it holds ends with the process. Readers of SQLite's own memory mode would wait for the writer.</summary>
    public static Database OpenFresh(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        foreach (var ending in new[] { "", "-wal", "-shm" })
            File.Delete(path + ending);
        return new(path, durable: false);
    }

    /// <summary>Runs <paramref name="write"/> in a transaction; completes when it is durable. It has its place in the order of commits when this returns.</summary>
    /// <param name="committed">Told right after the commit, one at a time and in the order of commits: it must be quick.</param>
    /// <exception cref="DiskFullException">Nothing of it was written.</exception>
    public async Task<T> WriteAsync<T>(Func<SqliteConnection, T> write, Action<T>? committed, CancellationToken cancellationToken)
    {
        var pending = new Write<T>(write, committed);
        await _queue.Writer.WriteAsync(pending, cancellationToken);
        // From here on it happens; giving up the wait would only hide whether it did.
        return await pending.Task;
    }

    public Task<T> WriteAsync<T>(Func<SqliteConnection, T> write, CancellationToken cancellationToken = default) => WriteAsync(write, null, cancellationToken);

    public Task WriteAsync(Action<SqliteConnection> write, CancellationToken cancellationToken = default) => WriteAsync(connection =>
    {
        write(connection);
        return true;
    }, null, cancellationToken);

    public T Read<T>(Func<SqliteConnection, T> read)
    {
        if (!_readers.TryTake(out var connection))
            connection = Open();
        try
        {
            return read(connection);
        }
        finally
        {
            _readers.Add(connection);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _closed.TrySetResult();
        _queue.Writer.TryComplete();
        await _running;
        _writer.Dispose();
        foreach (var reader in _readers)
            reader.Dispose();
    }

    private SqliteConnection Open()
    {
        var connection = new SqliteConnection(_connectionString);
        connection.Open();
        connection.Execute(_pragmas);
        return connection;
    }

    /// <summary>The log's index grows in a file of its own, and SQLite has another code for that.</summary>
    private static bool IsOfFullDisk(Exception fault) =>
        fault is SqliteException { SqliteExtendedErrorCode: raw.SQLITE_FULL or (raw.SQLITE_IOERR | 19 << 8) };   // IOERR_SHMSIZE

    private static long Soon() => Environment.TickCount64 + PauseMilliseconds;

    private void WriteLoop()
    {
        var group = new List<Write>();
        long? due = Soon();   // a killed process may have left a log
        var more = _queue.Reader.WaitToReadAsync().AsTask();
        while (true)
            if (due - Environment.TickCount64 is { } left && (left <= 0 || !more.Wait((int)left)))
                due = TryEmptyLog() ? null : Soon();
            else if (more.GetAwaiter().GetResult())
            {
                while (group.Count < GroupLimit && _queue.Reader.TryRead(out var write))
                    group.Add(write);
                Run(group);
                group.Clear();
                due ??= Soon();
                more = _queue.Reader.WaitToReadAsync().AsTask();
            }
            else
                return;
    }

    /// <summary>The log holds the earlier versions of each page, and so what was deleted since.</summary>
    /// <returns>False: a reader such as a backup still needs it, or the file cannot take it.</returns>
    private bool TryEmptyLog()
    {
        try
        {
            return _writer.Query("PRAGMA wal_checkpoint(TRUNCATE)", row => row.GetBoolean(0)) is [false];
        }
        catch (SqliteException)
        {
            return false;
        }
    }

    private void Run(List<Write> group)
    {
        Exception? fault;
        while ((_isFull = (fault = Commit(group)) is DiskFullException) && _waitsForRoom && !_closed.Task.Wait(PauseMilliseconds))
            TryEmptyLog();   // that may free the room
        foreach (var write in group)
            if (fault is null)
                write.Acknowledge();
            else
                write.Fail(fault);
    }

    /// <returns>Why nothing was written, or null.</returns>
    private Exception? Commit(List<Write> group)
    {
        try
        {
            _writer.Execute("BEGIN IMMEDIATE");
            if (group is [var single])
                _writer.Execute(single.TryRun(_writer) ? "COMMIT" : "ROLLBACK");
            else
            {
                foreach (var write in group)
                    RunOne(write);
                _writer.Execute("COMMIT");
            }
            return null;
        }
        catch (SqliteException fault)
        {
            try
            {
                _writer.Execute("ROLLBACK");
            }
            catch (SqliteException)
            {
                // It was rolled back already.
            }
            return IsOfFullDisk(fault) ? new DiskFullException(fault) : fault;
        }
    }

    private void RunOne(Write write)
    {
        _writer.Execute("SAVEPOINT one");
        if (!write.TryRun(_writer))
            _writer.Execute("ROLLBACK TO one");
        _writer.Execute("RELEASE one");
    }

    private abstract class Write
    {
        public abstract bool TryRun(SqliteConnection connection);
        public abstract void Acknowledge();
        public abstract void Fail(Exception fault);
    }

    private sealed class Write<T>(Func<SqliteConnection, T> write, Action<T>? committed) : Write
    {
        private readonly TaskCompletionSource<T> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private Exception? _fault;
        private T? _result;

        public Task<T> Task => _done.Task;

        public override bool TryRun(SqliteConnection connection)
        {
            try
            {
                (_result, _fault) = (write(connection), null);
                return true;
            }
            // A full disk can end the whole transaction, so it fails the whole group.
            catch (Exception fault) when (!IsOfFullDisk(fault))
            {
                _fault = fault;
                return false;
            }
        }

        public override void Acknowledge()
        {
            if (_fault is not null)
            {
                _done.TrySetException(_fault);
                return;
            }
            committed?.Invoke(_result!);
            _done.TrySetResult(_result!);
        }

        public override void Fail(Exception fault) => _done.TrySetException(_fault ?? fault);
    }
}
