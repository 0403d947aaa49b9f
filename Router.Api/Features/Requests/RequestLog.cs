using System.Collections.Concurrent;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Router.Api.Features.Requests.Storage;

namespace Router.Api.Features.Requests;

/// <summary>
/// The records of this router. Its database is opened at the first use. A request never waits for the disk; a reader waits until all
/// that was added before is there. Safe for concurrent use.
/// </summary>
internal sealed class RequestLog(string path, TimeProvider time, ILogger<RequestLog> log) : IDisposable
{
    /// <summary>While a disk hangs, further records are lost.</summary>
    private const int MaxWaiting = 10_000;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30), StopTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<StoredRequest> _waiting = new();
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly RequestDatabase _database = new(path, time, log);
    private long _addedByUsers;
    private bool _isDue, _isDisposed;

    public void Add(StoredRequest request)
    {
        if (_waiting.Count < MaxWaiting)
            _waiting.Enqueue(request);
        if (!Interlocked.Exchange(ref _isDue, true))
            ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.WriteAsync(), this, preferLocal: false);
    }

    /// <summary>Everybody's that arrived in this time, both ends included, with background work. The oldest first.</summary>
    public Task<List<RequestRecord>> ReadAsync(DateTimeOffset since, DateTimeOffset until, CancellationToken cancellationToken) =>
        UseAsync(table => table.Read(new(since, until), RequestOrder.Oldest, int.MaxValue, 0, cancellationToken), cancellationToken);

    /// <summary>The newest with this <see cref="RequestFilter.Id"/>.</summary>
    public Task<RequestRecord?> FindAsync(string id, CancellationToken cancellationToken) => UseAsync(
        table => id is "" ? null : table.Read(new(Id: id), RequestOrder.Newest, 1, 0, cancellationToken).FirstOrDefault(), cancellationToken);

    /// <summary>One page, and the days of the filter's owner and key.</summary>
    public Task<RequestList> ListAsync(RequestFilter filter, RequestOrder order, long limit, int offset, CancellationToken cancellationToken) =>
        UseAsync(table => new RequestList(
            table.Read(filter, order, limit, offset, cancellationToken), table.Count(filter), table.ReadDays(filter.Owner, filter.Key)),
            cancellationToken);

    /// <summary>Of users' answers since the router's start that ended at <paramref name="since"/> or later.</summary>
    /// <returns>With a later time where the older ones have had to make room.</returns>
    public Task<(DateTimeOffset From, List<TokenCounts> Counts)> ReadCountsAsync(
        DateTimeOffset since, CancellationToken cancellationToken) =>
        UseAsync(table =>
        {
            var own = new RequestFilter(After: _database.LastBeforeStart, WithBackground: false);
            var from = table.Count(own) < _addedByUsers && table.Read(own, RequestOrder.Oldest, 1, 0, cancellationToken) is [var oldest]
                && oldest.At > since ? oldest.At : since;
            return (from, table.ReadCounts(own, from, cancellationToken));
        }, cancellationToken);

    /// <summary>It keeps the turn, so nothing is written afterwards.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, true) || !_turn.Wait(StopTimeout))
            return;
        if (!_waiting.IsEmpty)
            CatchUp(table => table);
        _database.Dispose();
    }

    private async Task WriteAsync()
    {
        try
        {
            await UseAsync(table => table, CancellationToken.None);
        }
        catch (ApiException)
        {
            // The next record tries again.
            Volatile.Write(ref _isDue, false);
        }
    }

    private async Task<T> UseAsync<T>(Func<RequestTable, T> use, CancellationToken cancellationToken)
    {
        if (!await _turn.WaitAsync(ReadTimeout, cancellationToken))
            throw new ApiException(ErrorKind.Unavailable, "The disk with the request records does not answer.", code: "records_unavailable");
        try
        {
            return CatchUp(use);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>All that waits is one transaction.</summary>
    private T CatchUp<T>(Func<RequestTable, T> use)
    {
        Interlocked.Exchange(ref _isDue, false);
        var batch = new List<StoredRequest>();
        while (batch.Count < MaxWaiting && _waiting.TryDequeue(out var next))
            batch.Add(next);
        _addedByUsers += batch.Count(one => !one.Record.Background);
        return _database.Use(table =>
        {
            if (batch.Count > 0)
                table.Add(batch);
            batch.Clear();   // a failure from here on must not add it again
            table.Trim();
            return use(table);
        });
    }
}
