using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Workers;

/// <summary>
/// The statuses that workers push. One open call to each worker waits for its changes, however many replicas it has.
/// A worker is polled while that call fails. Safe for concurrent use.
/// </summary>
public sealed class WorkerFeeds : IDisposable
{
    private readonly IWorkers _runners;
    private readonly LiveWorkers _workers;
    private readonly StatusPoll _poll;
    private readonly ReplicaOptions _options;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<string, Feed> _feeds = [];

    /// <summary>The feed of the worker on which each actor has last answered.</summary>
    private readonly Dictionary<(ReplicaId Id, string? Host), Feed> _places = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public WorkerFeeds(IWorkers runners, LiveWorkers workers, StatusPoll poll, ReplicaOptions options, TimeProvider time)
    {
        (_runners, _workers, _poll, _options, _time) = (runners, workers, poll, options, time);
        // Dapr may now place any actor elsewhere.
        workers.Changed += _ => Change(_places.Clear);
    }

    public void OnAnswered(Replica row, ExpertStatus status)
    {
        var key = row.Host ?? (_workers.All.Where(worker => worker.Name == status.Worker).ToList() is [var only] ? only.Key : null);
        lock (_gate)
        {
            Forget(row);
            if (key is null || status.Revision == 0)
                return;
            if (!_feeds.TryGetValue(key, out var feed))
            {
                _feeds[key] = feed = new();
                _ = Task.Run(() => ReadAsync(key, feed));
            }
            _places[(row.Id, row.Host)] = feed;
        }
    }

    public void Forget(Replica row)
    {
        lock (_gate)
            _places.Remove((row.Id, row.Host));
    }

    /// <summary>Null: its actor must be asked.</summary>
    public ExpertStatus? NewestOf(Replica row)
    {
        lock (_gate)
        {
            if (row is not { State: not ReplicaState.Away, Report: { Revision: > 0 } report } || !_places.TryGetValue((row.Id, row.Host), out var feed))
                return null;
            var pushed = feed.Statuses.GetValueOrDefault(row.Id.Name);
            return report.Revision > (pushed?.Revision ?? feed.Revision) ? report : pushed;
        }
    }

    /// <inheritdoc cref="IReplicaHost.FollowAsync"/>
    public async Task FollowAsync(Replica row, CancellationToken cancellationToken)
    {
        Feed? feed;
        lock (_gate)
            feed = _places.GetValueOrDefault((row.Id, row.Host));
        while (Volatile.Read(ref _changed).Task is var changed && NewestOf(row) is { } newest && newest.Revision == row.Report!.Revision)
            await changed.WaitAsync(cancellationToken);
        if (feed is not { Revision: > 0 })
            await _poll.WaitAsync(row, cancellationToken);
    }

    public void Dispose() => _stop.Cancel();

    /// <summary>Ends with the first failure. The next answer of an actor on that worker begins a new feed.</summary>
    private async Task ReadAsync(string worker, Feed feed)
    {
        try
        {
            while (PlacesOf(feed) is { Count: > 0 } places)
            {
                var (began, query) = (_time.GetTimestamp(), new NewsQuery(feed.Revision, _options.CallTimeout / 2, [.. places.Select(p => p.Id.Name)]));
                var news = await _runners.FollowAsync(worker, query, _stop.Token);
                if (news.Revision < feed.Revision)
                    return;
                if (news.Revision > feed.Revision)
                    Change(() => feed.Take(news));
                // A worker wakes the mesh when a load has ended.
                else if (!feed.IsLoading && IdlePace.MaxWithoutStream - _time.GetElapsedTime(began) is { Ticks: > 0 } rest)
                    await _options.Awake().WaitAsync(rest, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (Exception fault) when (fault is ExpertUnreachableException || _stop.IsCancellationRequested)
        {
            // The rows ask their actors, and so learn why.
        }
        finally
        {
            Change(() =>
            {
                _feeds.Remove(worker);
                PlacesOf(feed).ForEach(place => _places.Remove(place));
            });
        }
    }

    private List<(ReplicaId Id, string? Host)> PlacesOf(Feed feed)
    {
        lock (_gate)
            return [.. _places.Where(place => place.Value == feed).Select(place => place.Key)];
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }

    private sealed class Feed
    {
        public long Revision { get; private set; }

        public Dictionary<ExpertId, ExpertStatus> Statuses { get; private set; } = [];

        public bool IsLoading => Statuses.Values.Any(status => status.State == ExpertState.Loading);

        public void Take(RunnerNews news) => (Revision, Statuses) =
            (news.Revision, news.Changed.Concat(Statuses.Values).IntersectBy(news.Present, status => status.Id).ToDictionary(status => status.Id));
    }
}
