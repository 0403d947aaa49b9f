using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Store;

namespace Mesh.Features.Requests.Running;

/// <summary>
/// The running requests of the other routers. Each busy router publishes its own once a second, and reads which of them the others want cancelled.
/// An idle one leaves the database alone.
/// </summary>
public sealed class SharedRunning(SharedDatabase database, RunningRequests own, TimeProvider time, ILogger<SharedRunning> log)
    : SharedLoop(Interval, time, log)
{
    private const string ListTopic = "running", OrderTopic = "cancel";
    private const int MaxOrders = 256;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1), PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10), ListTimeout = 2.5 * Interval, CancelTimeout = Lifetime + 2 * Interval;

    private readonly TimeProvider _time = time;
    private readonly List<string> _orders = [];
    private bool _hasNotes;

    protected override bool FlushesAtStop => true;

    /// <summary>One list for each router that is busy.</summary>
    /// <exception cref="StateStoreException">The database is down.</exception>
    public async Task<RunningList[]> ReadAsync(CancellationToken cancellationToken) =>
    [
        .. (await database.ReadNotesAsync(ListTopic, cancellationToken))
            .Select(json => JsonSerializer.Deserialize(json, RecordJson.Default.RunningList)!),
    ];

    /// <param name="waits">For the next lists, if none matches: a request that has just arrived is in none yet.</param>
    /// <exception cref="StateStoreException">The database is down.</exception>
    public async Task<RunningRequest[]> FindAsync(Func<RunningRequest, bool> matches, bool waits, CancellationToken cancellationToken)
    {
        for (var begun = _time.GetTimestamp(); ; await Task.Delay(PollInterval, _time, cancellationToken))
        {
            RunningRequest[] found = [.. (await ReadAsync(cancellationToken)).SelectMany(list => list.Requests).Where(matches)];
            if (found.Length > 0 || !waits || _time.GetElapsedTime(begun) >= ListTimeout)
                return found;
        }
    }

    /// <summary>Returns when its router no longer lists the request.</summary>
    /// <exception cref="StateStoreException">The database is down, or that router does not react.</exception>
    public async Task CancelAsync(string uniqueId, CancellationToken cancellationToken)
    {
        lock (_orders)
            _orders.Add(_orders.Count < MaxOrders ? uniqueId
                : throw ApiErrors.Busy($"This router is cancelling {MaxOrders} requests already. Please try again in a moment.", Interval));
        try
        {
            _ = Wake();
            for (var begun = _time.GetTimestamp(); _time.GetElapsedTime(begun) < CancelTimeout;)
            {
                await Task.Delay(PollInterval, _time, cancellationToken);
                if (await FindAsync(request => request.UniqueId == uniqueId, waits: false, cancellationToken) is [])
                    return;
            }
            throw new StateStoreException("The router that has this request did not confirm its end.");
        }
        finally
        {
            lock (_orders)
                _orders.Remove(uniqueId);
        }
    }

    /// <summary>Cancels these users' requests at the other routers, and gives those routers the time to write their records and usage.</summary>
    /// <exception cref="StateStoreException">The database is down, or a router does not react.</exception>
    public async Task CancelAllAsync(IReadOnlyList<string> users, CancellationToken cancellationToken)
    {
        // A request that has just arrived is in no list yet, and one that has just ended has no record yet.
        await Task.Delay(ListTimeout, _time, cancellationToken);
        var found = await FindAsync(request => users.Contains(request.User), waits: false, cancellationToken);
        foreach (var some in found.Chunk(MaxOrders / 2))
            await Task.WhenAll(some.Select(request => CancelAsync(request.UniqueId, cancellationToken)));
        if (found.Length > 0)
            await Task.Delay(ListTimeout, _time, cancellationToken);
    }

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        string[] orders;
        lock (_orders)
            orders = [.. _orders];
        if (!_hasNotes && orders is [] && own.Read() is [])
            return;
        _hasNotes = true;
        var notes = await database.ExchangeAsync(OrderTopic, JsonSerializer.Serialize(orders), Lifetime, cancellationToken);
        await own.CancelAsync([.. notes.SelectMany(json => JsonSerializer.Deserialize<string[]>(json)!)], cancellationToken);
        var running = own.Read();
        var list = new RunningList([.. running.Take(RunningList.MaxRequests)], running.Count);
        await database.PublishAsync(ListTopic, JsonSerializer.Serialize(list, RecordJson.Default.RunningList), Lifetime, cancellationToken);
        _hasNotes = orders.Length + running.Count > 0;
    }
}
