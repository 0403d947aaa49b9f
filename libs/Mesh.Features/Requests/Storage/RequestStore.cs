using System.Collections.Concurrent;
using Mesh.Contracts.Requests;
using Mesh.Store;

namespace Mesh.Features.Requests.Storage;

/// <summary>Writes the records in batches, so a request never waits for the database. Safe for concurrent use.</summary>
public sealed partial class RequestStore(Database database, TimeProvider time, ILogger<RequestStore> log)
    : SharedLoop(TimeSpan.FromSeconds(1), time, log), IUserData
{
    /// <summary>While the database fails, further records are lost.</summary>
    public const int MaxWaiting = 10_000;

    private const int MaxBatch = 1000;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentQueue<StoredRequest> _waiting = new();
    private readonly List<StoredRequest> _batch = [];
    private readonly TimeProvider _time = time;
    private readonly ILogger _log = log;
    private long _untrimmed = RequestTable.TrimBytes, _addedByUsers, _lastBeforeStart = -1;
    private int _unwritten;
    private bool _mayBeWritten;

    public string Name => "requests";

    /// <summary>
    /// The users' records that observations cover, and how many there would be if none had made room.
    /// Of several routers nobody knows that, so their observations begin with the oldest record at the earliest.
    /// </summary>
    public (RequestFilter Filter, long Added) Observed => database.IsShared ? (new(WithBackground: false), long.MaxValue)
        : (new(After: _lastBeforeStart < 0 ? long.MaxValue : _lastBeforeStart, WithBackground: false), _addedByUsers);

    protected override bool FlushesAtStop => true;

    protected override bool MayRest => true;

    public void Add(StoredRequest request)
    {
        if (_waiting.Count >= MaxWaiting)
            return;
        Interlocked.Increment(ref _unwritten);
        _waiting.Enqueue(request);
        _ = Wake();
    }

    /// <summary>The table has all that this router added before, unless the database takes no writes.</summary>
    /// <exception cref="ApiException">503: the database does not answer.</exception>
    public async Task<T> ReadAsync<T>(Func<RequestTable, T> read, CancellationToken cancellationToken)
    {
        try
        {
            await FlushAsync(cancellationToken);
            return await database.SearchAsync(sql => read(TableOf(sql)), cancellationToken);
        }
        catch (StateStoreException fault)
        {
            throw new ApiException(ErrorKind.Unavailable, $"The request records cannot be read. {fault.Message}", code: "records_unavailable");
        }
    }

    /// <summary>One transaction, after all that this router added before.</summary>
    public async Task WriteAsync(Action<RequestTable> write, CancellationToken cancellationToken)
    {
        await FlushAsync(cancellationToken);
        await database.WriteAsync(sql => write(InTurn(sql)), cancellationToken);
    }

    public Task FlushAsync(CancellationToken cancellationToken) =>
        Volatile.Read(ref _unwritten) == 0 || IsFailing ? Task.CompletedTask : RunRoundAsync(FlushTimeout, cancellationToken);

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        for (var due = _waiting.Count; _batch.Count > 0 || due > 0;)
        {
            for (; !_mayBeWritten && due > 0 && _batch.Count < MaxBatch && _waiting.TryDequeue(out var next); due--)
                _batch.Add(next);
            StoredRequest[] batch = [.. _batch];
            try
            {
                await database.WriteAsync(sql => Write(InTurn(sql), batch), cancellationToken);
                _addedByUsers += batch.Count(one => !one.Record.Background);
            }
            catch (StateStoreException refused) when (refused.IsAboutData)
            {
                // It would hold up all later records.
                LogRefused(_log, batch.Length, refused.Message);
            }
            Interlocked.Add(ref _unwritten, -batch.Length);
            _batch.Clear();
            _mayBeWritten = false;
        }
    }

    private RequestTable TableOf(Sql sql) => new(sql, RequestTable.MaxRecords, _time) { Untrimmed = _untrimmed };

    /// <summary>Writers take turns, so numbers appear in their order.</summary>
    private RequestTable InTurn(Sql sql)
    {
        sql.Lock(Tables.RequestDays.Name);
        var table = TableOf(sql);
        if (_lastBeforeStart < 0)
            _lastBeforeStart = table.ReadLast();
        return table;
    }

    private void Write(RequestTable table, StoredRequest[] batch)
    {
        // The reply to an earlier commit may have been lost.
        if (!(_mayBeWritten && table.Has(batch[^1])))
            table.Add(batch);
        table.Trim();
        (_untrimmed, _mayBeWritten) = (table.Untrimmed, true);
    }

    [LoggerMessage(LogLevel.Error, "The database refused {Count} request records, so they are lost. {Reason}")]
    private static partial void LogRefused(ILogger log, int count, string reason);
}
