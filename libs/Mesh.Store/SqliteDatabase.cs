using System.Collections.Concurrent;
using Mesh.Platform.Files;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Mesh.Store;

/// <summary>The database of a router without <c>Mesh__Database</c>: one file with a write-ahead log, one writer and a few readers.</summary>
public class SqliteDatabase : Database
{
    /// <summary>In the data folder.</summary>
    public const string FileName = "nodes/mesh.db";

    private const int MaxReaders = 4, MinFreeBytes = 2 << 20;

    /// <summary>Writes wait while a user's deletion rewrites the file.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromMinutes(1);

    private static readonly HashSet<string> WithText = [.. Tables.All.Where(table => table.HasText).Select(table => table.Name)];

    private readonly string _path;
    private readonly SemaphoreSlim _writing = new(1), _reading = new(MaxReaders);
    private readonly ConcurrentStack<SqliteConnection> _readers = [];
    private readonly BlockingCollection<Task> _writes = [];
    private SqliteConnection? _writer;

    /// <summary>It starts true, because a router may have died between a deletion and the emptying of the log.</summary>
    private volatile bool _logHasDeleted = true, _isDisposed;

    public SqliteDatabase(string path, IDatabaseImport? import, ILogger<SqliteDatabase> log) : base(import, log)
    {
        _path = path;
        // A commit waits for the disk, which would hold up a thread that answers need.
        new Thread(() =>
        {
            foreach (var write in _writes.GetConsumingEnumerable())
                write.RunSynchronously();
        })
        { IsBackground = true, Name = "database" }.UnsafeStart();
    }

    public override bool IsShared => false;

    public override bool IsInNeedOfCare => base.IsInNeedOfCare || _logHasDeleted;

    /// <summary>Opens a file that exists.</summary>
    /// <param name="locks">False for a file that nobody else has open. On a network share, SQLite's locks may refuse every write.</param>
    public static SqliteConnection Connect(string path, bool locks = true)
    {
        var connection = new SqliteConnection(new SqliteConnectionStringBuilder
        {
            DataSource = path,
            Mode = SqliteOpenMode.ReadWrite,
            Vfs = locks ? null : OperatingSystem.IsWindows() ? "win32-none" : "unix-none",
            Pooling = false,
            ForeignKeys = true,
            DefaultTimeout = (int)CallTimeout.TotalSeconds,
        }.ToString());
        connection.Open();
        return connection;
    }

    /// <summary>Moving rows between pages can leave copies, which only a rewrite removes. The file's header notes that one is due.</summary>
    public override async Task EraseAsync(Func<Task> delete, CancellationToken cancellationToken)
    {
        await WriteAsync(sql => sql.Run($"PRAGMA user_version = 1"), cancellationToken);
        await delete();
        await UseAsync(Rewrite, Access.Maintain, CancellationToken.None);
    }

    public override async Task MaintainAsync(bool isThorough, CancellationToken cancellationToken)
    {
        await base.MaintainAsync(isThorough, cancellationToken);
        // Each turn of the writer ends by emptying a log that has deleted text.
        await UseAsync(sql =>
        {
            if (isThorough && sql.Number($"PRAGMA user_version") > 0)
                Rewrite(sql);
        }, Access.Write, cancellationToken);
    }

    protected override void Dispose(bool isDisposing)
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
            return;
        while (_readers.TryPop(out var reader))
            reader.Dispose();
        if (!_writing.Wait(CallTimeout))
            return;
        _writes.CompleteAdding();
        _writer?.Dispose();
        _writing.Release();
    }

    protected override async Task RunAsync(Action<Sql> work, Access access, CancellationToken cancellationToken)
    {
        if (access == Access.Search)
        {
            await Task.Factory.StartNew(() => Read(work, cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            return;
        }
        using var turn = await TakeAsync(access == Access.Read ? _reading : _writing, WriteTimeout, cancellationToken);
        if (_isDisposed)
            throw new StateStoreException("The router is stopping.");
        if (access == Access.Read)
        {
            Read(work, cancellationToken);
            return;
        }
        var write = new Task(() => Write(work, cancellationToken), TaskCreationOptions.RunContinuationsAsynchronously);
        _writes.Add(write, CancellationToken.None);
        await write;
    }

    protected override (string Message, bool IsFull) Describe(Exception fault)
    {
        // Only some of the errors of a full disk say so.
        var isFull = fault is SqliteException { SqliteErrorCode: raw.SQLITE_FULL } || (fault is not SqliteException { SqliteErrorCode: raw.SQLITE_BUSY }
            && BestEffort.Try<object>(() => new DriveInfo(Path.GetDirectoryName(_path)!).AvailableFreeSpace < MinFreeBytes) is true);
        return (isFull ? "The disk of the mesh's data folder is full, so nothing can be stored until there is space."
            : fault is SqliteException { SqliteErrorCode: raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB }
                ? $"The database {FileName} of the mesh's data folder is damaged. Restore a backup, or stop the mesh and move that file away."
                : $"The database {FileName} of the mesh's data folder cannot be used: {fault.Message.TrimEnd('.')}.", isFull);
    }

    private void Rewrite(Sql sql)
    {
        sql.Run($"VACUUM; PRAGMA user_version = 0");
        _logHasDeleted = true;
    }

    private void Read(Action<Sql> read, CancellationToken cancellationToken)
    {
        if (!_readers.TryPop(out var reader))
            // A sort must not need the disk, which may be full.
            new Sql(reader = Connect(_path), CancellationToken.None).Run($"PRAGMA query_only = ON; PRAGMA temp_store = MEMORY");
        try
        {
            read(new(reader, cancellationToken) { OnlyReads = true });
        }
        finally
        {
            _readers.Push(reader);
            while (_isDisposed && _readers.TryPop(out reader))
                reader.Dispose();
        }
    }

    private void Write(Action<Sql> write, CancellationToken cancellationToken)
    {
        write(new(_writer ??= OpenWriter(), cancellationToken));
        if (_logHasDeleted)
            _logHasDeleted = raw.sqlite3_wal_checkpoint_v2(_writer.Handle, "main", raw.SQLITE_CHECKPOINT_TRUNCATE, out _, out _) != raw.SQLITE_OK;
        // The deletion is committed either way. A reader or a full disk only puts off the emptying of the log.
        if (_logHasDeleted)
            AskForCare();
    }

    private SqliteConnection OpenWriter()
    {
        if (!File.Exists(_path))
        {
            DurableFile.MakeFolder(Path.GetDirectoryName(Path.GetFullPath(_path))!);
            // SQLite gives its other files the permissions of this one.
            BestEffort.Try(() => OwnerOnly.CreateFile(_path))?.Dispose();
        }
        var writer = Connect(_path);
        try
        {
            // The timeout is for emptying the log. For a lock, the provider waits longer.
            new Sql(writer).Run($"""
                PRAGMA busy_timeout = 250; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; PRAGMA secure_delete = ON;
                PRAGMA journal_size_limit = 8388608
                """);
        }
        catch
        {
            writer.Dispose();
            throw;
        }
        raw.sqlite3_update_hook(writer.Handle, (object _, int change, utf8z _, utf8z table, long _) =>
        {
            if (change == raw.SQLITE_DELETE && !_logHasDeleted)
                _logHasDeleted = WithText.Contains(table.utf8_to_string());
        }, null);
        return writer;
    }
}
