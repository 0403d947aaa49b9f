using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Router.Api.Features.Observations;

namespace Router.Api.Admin;

/// <summary>The tokens that each replica has lately computed for this router. While nothing is asked, no replica is looked at. Safe for concurrent use.</summary>
internal sealed class RecentWork(ExpertDirectory experts, ModelDirectory models, RouterMeter meter, NodeSleep sleep, TimeProvider time) : BackgroundService
{
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly List<(long Began, Dictionary<ExpertId, long> Tokens)> _periods = [];
    private readonly Dictionary<ExpertLoad, (ExpertId Replica, long Tokens)> _counted = [];

    /// <summary>Within <see cref="Window"/>, by the replica's name.</summary>
    public Dictionary<ExpertId, long> Read()
    {
        lock (_gate)
        {
            Sample();
            var sums = new Dictionary<ExpertId, long>();
            foreach (var (replica, tokens) in _periods.SelectMany(period => period.Tokens))
                sums[replica] = sums.GetValueOrDefault(replica) + tokens;
            return sums;
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var (answers, wasBusy) = (0L, false); ; await sleep.Awake.WaitAsync(stoppingToken))
        {
            await Task.Delay(Interval, time, stoppingToken);
            var (ended, isBusy) = (meter.Answers, models.Pools.Any(pool => pool.Queue.Running > 0));
            if (isBusy || wasBusy || ended != answers)
                lock (_gate)
                    Sample();
            (answers, wasBusy) = (ended, isBusy);
        }
    }

    private void Sample()
    {
        _periods.RemoveAll(period => time.GetElapsedTime(period.Began) > Window);
        if (_periods.Count == 0 || time.GetElapsedTime(_periods[^1].Began) >= Interval)
            _periods.Add((time.GetTimestamp(), []));
        var (period, connected) = (_periods[^1].Tokens, new HashSet<ExpertLoad>());
        foreach (var peer in models.Ready)
        {
            connected.Add(peer.Load);
            _counted.TryAdd(peer.Load, (peer.Replica.Name, 0));
        }
        var known = new List<KeyValuePair<ExpertLoad, (ExpertId Replica, long Tokens)>>(_counted);
        foreach (var (load, (replica, before)) in known)
        {
            var now = load.Tokens;
            if (now > before)
                period[replica] = period.GetValueOrDefault(replica) + now - before;
            _counted[load] = (replica, now);
        }
        // A replica that was offline comes back with the same count, so a count is kept until its replica has another connection or is gone.
        var replaced = connected.Select(load => _counted[load].Replica).ToHashSet();
        foreach (var (load, (replica, _)) in known)
            if (!connected.Contains(load) && (replaced.Contains(replica) || experts.Find(replica) is not { State: ExpertState.Ready }))
                _counted.Remove(load);
    }
}
