using System.Collections.Concurrent;
using System.Globalization;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Router.Api.Features.Requests.Storage;

namespace Router.Api.Features.Requests;

/// <summary>
/// The records of this router. Its folder is opened at the first use. A request never waits for the disk; a reader waits until all
/// that was added before is there. Safe for concurrent use.
/// </summary>
internal sealed class RequestLog(string path, TimeProvider time, ILogger<RequestLog> log) : IDisposable
{
    /// <summary>While a disk hangs, further records are lost.</summary>
    private const int MaxWaiting = 10_000;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30), StopTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<StoredRequest> _waiting = new();
    private readonly SemaphoreSlim _turn = new(1, 1);
    private RecordFolder? _folder;
    private bool _isDue, _isDisposed;

    public void Add(StoredRequest request)
    {
        if (_waiting.Count < MaxWaiting)
            _waiting.Enqueue(request);
        if (!Interlocked.Exchange(ref _isDue, true))
            ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.WriteAsync(), this, preferLocal: false);
    }

    /// <summary>Everybody's that arrived in this time, both ends included, with background work. The oldest first.</summary>
    public async ValueTask<IReadOnlyList<RequestRecord>> ReadAsync(
        DateTimeOffset since, DateTimeOffset until, CancellationToken cancellationToken) =>
        [.. (await ScanAsync(since, 0, withBackground: true, cancellationToken)).Where(r => r.At <= until).OrderBy(r => (r.At, r.Number))];

    /// <summary>The newest that <see cref="IsNamed"/> so.</summary>
    public async ValueTask<RequestRecord?> FindAsync(string id, CancellationToken cancellationToken) =>
        (await ScanAsync(default, 0, withBackground: true, cancellationToken)).Where(r => IsNamed(r, id)).MaxBy(r => r.Number);

    /// <param name="id">The answer's id, the <c>x-request-id</c>, or the number in digits.</param>
    public static bool IsNamed(RequestRecord record, string id) => record.Id == id || record.RequestId == id
        || (long.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number == record.Number);

    /// <summary>Reads the files one by one, as the caller goes through the result.</summary>
    /// <param name="after">Only records with a higher number.</param>
    public async Task<IEnumerable<RequestRecord>> ScanAsync(
        DateTimeOffset since, long after, bool withBackground, CancellationToken cancellationToken) =>
        (await UseAsync(folder => folder.Read(since, after, withBackground, withCounts: false), cancellationToken)).Select(one =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            return one.Record;
        }).Where(record => record.At >= since);

    /// <summary>Of users' answers since the router's start that ended at <paramref name="since"/> or later.</summary>
    /// <returns>With a later time where the older ones have had to make room.</returns>
    public Task<(DateTimeOffset From, IEnumerable<TokenCounts> Counts)> ReadCountsAsync(
        DateTimeOffset since, CancellationToken cancellationToken) =>
        UseAsync(folder =>
        {
            var oldest = folder.HasDropped ? Read(default).FirstOrDefault()?.Record.At : null;
            var from = oldest > since ? oldest.Value : since;
            return (from, Read(from).Select(one => one.Counts).OfType<TokenCounts>().Where(counts => counts.Ended >= from));

            IEnumerable<StoredRequest> Read(DateTimeOffset at) =>
                folder.Read(at, folder.LastBeforeStart, withBackground: false, withCounts: true);
        }, cancellationToken);

    /// <inheritdoc cref="DayTotals.Read"/>
    public Task<OwnedDay[]> ReadDaysAsync(CancellationToken cancellationToken) => UseAsync(folder => folder.Days.Read(), cancellationToken);

    /// <summary>It keeps the turn, so nothing is written afterwards.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, true) || !_turn.Wait(StopTimeout))
            return;
        (_waiting.IsEmpty ? _folder : CatchUp())?.Dispose();
    }

    private async Task WriteAsync()
    {
        try
        {
            await UseAsync(folder => folder, CancellationToken.None);
        }
        catch (ApiException)
        {
            // The next record tries again.
            Volatile.Write(ref _isDue, false);
        }
    }

    private async Task<T> UseAsync<T>(Func<RecordFolder, T> use, CancellationToken cancellationToken)
    {
        if (!await _turn.WaitAsync(ReadTimeout, cancellationToken))
            throw new ApiException(ErrorKind.Unavailable, "The disk with the request records does not answer.", code: "records_unavailable");
        try
        {
            return use(CatchUp());
        }
        finally
        {
            _turn.Release();
        }
    }

    private RecordFolder CatchUp()
    {
        Interlocked.Exchange(ref _isDue, false);
        _folder ??= new(path, time, log);
        var left = _waiting.Count;
        do
        {
            if (_waiting.TryDequeue(out var next))
                _folder.Add(next);
            _folder.Write();
        }
        while (--left > 0);
        return _folder;
    }
}
