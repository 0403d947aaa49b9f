using System.Data.Common;
using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Platform.Files;
using Mesh.Store;
using Microsoft.Data.Sqlite;

namespace Mesh.Features.Requests.Storage;

/// <summary>One router's SQLite file. While that fails, a small table in RAM stands in, and is copied to it later. For one thread.</summary>
public sealed partial class RequestDatabase(string folder, TimeProvider time, ILogger log) : IDisposable
{
    private const int MaxInMemory = 2000, Corrupt = 11, NotADatabase = 26;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);

    private readonly string _path = Path.Combine(folder, "requests.db");
    private RequestTable? _file, _memory;
    private FileStream? _lock;
    private long? _failedAt;
    private long _last;

    /// <summary>The last number of earlier starts. Null until the file has been opened.</summary>
    public long? LastBeforeStart { get; private set; }

    /// <param name="use">Is called again for the table in RAM if the file fails.</param>
    public T Use<T>(Func<RequestTable, T> use)
    {
        if (_failedAt is not { } failedAt || time.GetElapsedTime(failedAt) >= RetryInterval)
            try
            {
                var result = use(_file is not null && File.Exists(_path) ? _file : Open());
                _last = _file!.ReadLast();
                return result;
            }
            catch (Exception fault) when (fault is DbException or JsonException or IOException or UnauthorizedAccessException)
            {
                OnFailed(fault);
            }
        return use(_memory!);
    }

    /// <summary>Hands over all that the folder has, also in format 19, and then deletes the file.</summary>
    /// <param name="take">Also gets a hash of it all. If it throws, nothing is deleted.</param>
    /// <returns>False: there was nothing, or it cannot be read, and stays.</returns>
    public bool MoveOut(Action<List<StoredRequest>, StoredDays, string> take)
    {
        if (!File.Exists(_path) && !Format19.IsIn(folder))
            return false;
        var (requests, totals) = Use(table => table.ReadAll());
        if (_file is null)
            return false;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(JsonSerializer.SerializeToUtf8Bytes(totals, StoredJson.Default.StoredDays));
        foreach (var request in requests)
            hash.AppendData(JsonSerializer.SerializeToUtf8Bytes(request, StoredJson.Default.StoredRequest));
        take(requests, totals, Convert.ToHexStringLower(hash.GetCurrentHash()));
        _file.Dispose();
        File.Delete(_path);
        return true;
    }

    public void Dispose()
    {
        _failedAt = null;
        if (_memory is not null)
            Use(table => table);
        Close();
        _memory?.Dispose();
    }

    private RequestTable Open()
    {
        Close();
        OwnerOnly.MakeFolder(folder);
        _lock = FileLock.TryTake(Create(Path.Combine(folder, "lock"))) ?? throw new IOException("Another router of this name uses the folder.");
        if (File.GetLastWriteTimeUtc(_path + ".damaged") < time.GetUtcNow() - RequestTable.MaxAge)
            File.Delete(_path + ".damaged");
        var sql = Connect(Create(_path));
        _file = new(sql, RequestTable.MaxRecords, time);
        // With an exclusive lock, the write-ahead log needs no shared memory, which a network share lacks.
        sql.Run($"PRAGMA locking_mode = EXCLUSIVE; PRAGMA secure_delete = ON; PRAGMA temp_store = MEMORY");
        sql.Run($"PRAGMA journal_mode = WAL; PRAGMA journal_size_limit = 0; PRAGMA synchronous = FULL");
        RequestSchema.Migrate(sql);
        Format19.MoveTo(_file, folder);
        // Only the migration must outlive a power cut, since it deletes its source.
        sql.Run($"PRAGMA synchronous = NORMAL");
        if (_file.ReadLast() is var last && _memory is null && last < _last)
            _file.Add([], new(_last, null));
        if (_memory?.ReadAll() is var (requests, totals))
            _file.Add(requests, totals);
        _memory?.Dispose();
        (_memory, _failedAt, LastBeforeStart) = (null, null, LastBeforeStart ?? last);
        return _file;
    }

    private void OnFailed(Exception fault)
    {
        _failedAt = time.GetTimestamp();
        _file?.Dispose();
        if (fault is JsonException or SqliteException { SqliteErrorCode: Corrupt or NotADatabase })
            BestEffort.Try(() =>
            {
                File.Move(_path, _path + ".damaged", overwrite: true);
                LogDamaged(log, _path);
                return _path;
            });
        Close();
        if (_memory is not null)
            return;
        LogNotWritten(log, folder, fault.Message);
        var sql = Connect(":memory:");
        RequestSchema.Migrate(sql);
        _memory = new(sql, MaxInMemory, time);
        _memory.Add([], new(_last, null));
    }

    private void Close()
    {
        _file?.Dispose();
        _lock?.Dispose();
        (_file, _lock) = (null, null);
    }

    /// <summary>SQLite gives its other files the permissions of the database.</summary>
    private static string Create(string path)
    {
        if (!File.Exists(path))
            OwnerOnly.CreateFile(path).Dispose();
        return path;
    }

    private static Sql Connect(string source)
    {
        var connection = new SqliteConnection(
            new SqliteConnectionStringBuilder { DataSource = source, Pooling = false, ForeignKeys = true, DefaultTimeout = 1 }.ToString());
        connection.Open();
        return new(connection);
    }

    [LoggerMessage(LogLevel.Warning, "Request records cannot be written to {Folder}, so only the newest are kept, in memory. {Reason}")]
    private static partial void LogNotWritten(ILogger log, string folder, string reason);

    [LoggerMessage(LogLevel.Warning, "The request records were damaged, and were moved to {File}.damaged. A new database replaces them.")]
    private static partial void LogDamaged(ILogger log, string file);
}
