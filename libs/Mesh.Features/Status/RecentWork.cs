using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Features.Requests;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Mesh.Features.Status;

/// <summary>The tokens that each replica has lately computed for this router. While nothing is asked, no replica is looked at. Safe for concurrent use.</summary>
public sealed class RecentWork(ExpertDirectory experts, ModelDirectory models, RouterMeter meter, NodeSleep sleep, TimeProvider time) : BackgroundService
{
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly List<(long Began, Dictionary<ExpertId, long> Tokens)> _periods = [];
    private readonly Dictionary<ExpertLoad, Counted> _counted = [];
    private readonly Dictionary<(string Name, bool IsJoined), GivenView> _given = [];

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

    /// <summary>What a machine has given since this router started, as of the last <see cref="Read"/>.</summary>
    public GivenView GivenBy(string machine, bool isJoined)
    {
        lock (_gate)
            return _given.GetValueOrDefault((machine, isJoined)) ?? new(0, 0);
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
            _counted.TryAdd(peer.Load, new(peer.Replica.Name, 0, 0));
        }
        var known = new List<KeyValuePair<ExpertLoad, Counted>>(_counted);
        foreach (var (load, (replica, before, requestsBefore)) in known)
        {
            var (now, requests) = (load.Tokens, load.Requests);
            if (now > before)
                period[replica] = period.GetValueOrDefault(replica) + now - before;
            if (now > before || requests > requestsBefore)
                Credit(replica, requests - requestsBefore, now - before);
            _counted[load] = new(replica, now, requests);
        }
        // A replica that was offline comes back with the same count, so a count is kept until its replica has another connection or is gone.
        var replaced = connected.Select(load => _counted[load].Replica).ToHashSet();
        foreach (var (load, (replica, _, _)) in known)
            if (!connected.Contains(load) && (replaced.Contains(replica) || experts.Find(replica) is not { State: ExpertState.Ready }))
                _counted.Remove(load);
    }

    /// <summary>Every host of a split model works on each of its tokens.</summary>
    private void Credit(ExpertId replica, long requests, long tokens)
    {
        var (status, machine) = (experts.Find(replica), experts.SpecOf(replica)?.Source.Machine);
        var hosts = (status is null ? null : ChainView.Of(status))?.Stages.Select(stage => (stage.Host, stage.Kind == "joined")).ToHashSet() ?? [];
        if ((machine ?? status?.Worker) is { } name)
            hosts.Add((name, machine is not null));
        foreach (var host in hosts)
            _given[host] = _given.TryGetValue(host, out var sum) ? new(sum.Requests + requests, sum.Tokens + tokens) : new(requests, tokens);
    }

    private readonly record struct Counted(ExpertId Replica, long Tokens, long Requests);
}
