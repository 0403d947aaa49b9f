using System.Collections.Concurrent;
using Mesh.Contracts.Requests;

namespace Mesh.Features.Requests.Storage;

/// <summary>The records of a lone router. Its database is opened at the first use.</summary>
public sealed class RequestFile(string path, TimeProvider time, ILogger<RequestFile> log) : IRequestStore, IDisposable
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30), StopTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<StoredRequest> _waiting = new();
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly RequestDatabase _database = new(path, time, log);
    private long _addedByUsers;
    private bool _isDue, _isDisposed;

    public (RequestFilter Filter, long Added) Observed => (new(After: _database.LastBeforeStart, WithBackground: false), _addedByUsers);

    public void Add(StoredRequest request)
    {
        if (_waiting.Count < IRequestStore.MaxWaiting)
            _waiting.Enqueue(request);
        if (!Interlocked.Exchange(ref _isDue, true))
            ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.WriteAsync(), this, preferLocal: false);
    }

    public async Task<T> UseAsync<T>(Func<RequestTable, T> use, CancellationToken cancellationToken)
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

    /// <summary>All that waits is one transaction.</summary>
    private T CatchUp<T>(Func<RequestTable, T> use)
    {
        Interlocked.Exchange(ref _isDue, false);
        var batch = new List<StoredRequest>();
        while (batch.Count < IRequestStore.MaxWaiting && _waiting.TryDequeue(out var next))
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
