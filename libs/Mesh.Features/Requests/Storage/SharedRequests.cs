using System.Collections.Concurrent;
using System.Data.Common;
using Mesh.Contracts.Requests;
using Mesh.Store;

namespace Mesh.Features.Requests.Storage;

/// <summary>The records of all routers, in PostgreSQL.</summary>
/// <param name="folders">Has a folder for each router that ran here without the database. Their records are moved.</param>
public sealed partial class SharedRequests(SharedDatabase database, string folders, TimeProvider time, ILogger<SharedRequests> log)
    : SharedLoop(TimeSpan.FromSeconds(1), time, log), IRequestStore
{
    private const int MaxBatch = 1000;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(20), ImportTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan TrimInterval = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<StoredRequest> _waiting = new();
    private readonly List<StoredRequest> _batch = [];
    private readonly TimeProvider _time = time;
    private readonly ILogger _log = log;
    private long _untrimmed = RequestTable.TrimBytes;
    private long? _trimmedAt;
    private bool _isImported, _mayBeWritten;

    /// <summary>Nobody knows how many there were, so observations begin with the oldest record at the earliest.</summary>
    public (RequestFilter Filter, long Added) Observed => (new(WithBackground: false), long.MaxValue);

    protected override bool FlushesAtStop => true;

    public void Add(StoredRequest request)
    {
        if (_waiting.Count < IRequestStore.MaxWaiting)
            _waiting.Enqueue(request);
        _ = Wake();
    }

    public async Task<T> UseAsync<T>(Func<RequestTable, T> use, CancellationToken cancellationToken)
    {
        try
        {
            return await RunRoundAsync(ReadTimeout, cancellationToken)
                ? await database.SearchAsync(
                    () => database.RunAsync(sql => use(new(sql, RequestTable.MaxRecords, _time)), cancellationToken), cancellationToken)
                : throw new StateStoreException("The database of Mesh__Database is unavailable.");
        }
        catch (StateStoreException fault)
        {
            throw new ApiException(ErrorKind.Unavailable, $"The request records cannot be read. {fault.Message}", code: "records_unavailable");
        }
    }

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        // Before any new record, so that the old ones can keep their numbers.
        foreach (var folder in !_isImported && Directory.Exists(folders) ? Directory.GetDirectories(folders) : [])
            await database.RunAsync(sql => Import(sql, folder), ImportTimeout, cancellationToken);
        _isImported = true;
        var due = _waiting.Count;
        while (_batch.Count > 0 || due > 0 || _trimmedAt is not { } at || _time.GetElapsedTime(at) >= TrimInterval)
        {
            for (; !_mayBeWritten && due > 0 && _batch.Count < MaxBatch && _waiting.TryDequeue(out var next); due--)
                _batch.Add(next);
            _untrimmed = await database.RunAsync(Write, cancellationToken);
            _batch.Clear();
            (_mayBeWritten, _trimmedAt) = (false, _time.GetTimestamp());
        }
    }

    /// <summary>Writers take turns, so numbers appear in their order. One that is cut off loses its turn.</summary>
    private static void InTurn(Sql sql, Action work) => sql.InTransaction(() =>
    {
        sql.Run($"SET LOCAL idle_in_transaction_session_timeout = '20s'; SELECT number FROM request_counter FOR UPDATE");
        work();
    });

    /// <summary>Such a write would be refused for ever, and hold up all later records.</summary>
    private static bool IsAboutData(DbException fault) => fault.SqlState is ['2', '2' or '3', ..] or ['5', '4', ..];

    private long Write(Sql sql)
    {
        var table = new RequestTable(sql, RequestTable.MaxRecords, _time) { Untrimmed = _untrimmed };
        try
        {
            InTurn(sql, () =>
            {
                // The reply to an earlier commit may have been lost.
                if (_batch is [.., var last] && !(_mayBeWritten && table.Has(last)))
                    table.Add(_batch);
                table.Trim();
                _mayBeWritten = true;
            });
        }
        catch (DbException refused) when (IsAboutData(refused))
        {
            LogRefused(_log, _batch.Count, refused.SqlState);
        }
        return table.Untrimmed;
    }

    /// <summary>The file goes after the commit. If the router dies in between, the file's hash tells that it is done.</summary>
    private bool Import(Sql sql, string folder)
    {
        using var source = new RequestDatabase(folder, _time, _log);
        try
        {
            return source.MoveOut((requests, totals, hash) => InTurn(sql, () =>
            {
                if (sql.Query($"INSERT INTO request_imports VALUES ({hash}) ON CONFLICT DO NOTHING RETURNING 1", _ => 0) is not [])
                    new RequestTable(sql, RequestTable.MaxRecords, _time).Add(requests, totals);
            }));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException || (fault is DbException refused && IsAboutData(refused)))
        {
            LogNotMoved(_log, folder, (fault as DbException)?.SqlState ?? fault.Message);
            return false;
        }
    }

    [LoggerMessage(LogLevel.Warning, "The request records in {Folder} were not moved to the database. The next start tries again. {Reason}")]
    private static partial void LogNotMoved(ILogger log, string folder, string reason);

    [LoggerMessage(LogLevel.Error, "The database refused {Count} request records with the error {Code}. They are lost.")]
    private static partial void LogRefused(ILogger log, int count, string? code);
}
