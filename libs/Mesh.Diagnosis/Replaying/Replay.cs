using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Diagnosis.Layouts;
using Mesh.Pools.Memory;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Diagnosis.Replaying;

/// <summary>
/// Sends recorded requests through a layout in simulated time. Loading, eviction, keep-alive and the number of slots are decided by the
/// router's own code. Speeds come from <see cref="Processors"/>, and a request takes the ready replica that is least busy.
/// </summary>
internal sealed class Replay : IDisposable
{
    /// <summary>A request that comes so soon after the same key's answer has waited for it, and would come sooner after a faster one.</summary>
    private const double FollowSeconds = 1;

    /// <summary>For a model whose load no record has seen.</summary>
    private const double LoadedBytesPerSecond = 1e9;

    private readonly MeshLayout _layout;
    private readonly FakeTimeProvider _clock = new();
    private readonly Residency _residency;
    private readonly Processors _processors = new();
    private readonly Dictionary<string, List<ReplayedReplica>> _replicas = [];
    private readonly Dictionary<string, int> _freeSlots = [];
    private readonly PriorityQueue<Request, double> _coming = new();
    private readonly List<Request> _all, _waiting = [], _running = [];
    private double _now;

    private Replay(IReadOnlyList<Job> jobs, MeshLayout layout)
    {
        (_layout, _residency, _all) = (layout, new(_clock), [.. jobs.Select(job => new Request(job, ExpertsOf(job, layout)))]);
        foreach (var expert in _all.SelectMany(request => request.Experts).Distinct())
            Add(expert, jobs);
        foreach (var (i, request) in _all.Index())
            if (_all.Take(i).Where(earlier => earlier.Next is null && Follows(request.Job, earlier.Job)).MaxBy(one => one.Job.End) is { } before)
                before.Next = request;
            else
                _coming.Enqueue(request, request.Job.Arrival);
    }

    /// <summary>Those that would answer it in this layout. Empty: it cannot be replayed.</summary>
    public static string[] ExpertsOf(Job job, MeshLayout layout)
    {
        var (recorded, members) = (job.Record.Replicas.Select(work => work.Expert).Distinct(),
            layout.Ensembles.GetValueOrDefault(job.Record.Model));
        return [.. (members is not null && recorded.Intersect(members).Any() ? recorded.Intersect(members) : recorded).Where(layout.Models.ContainsKey)];
    }

    /// <param name="jobs">In the order of arrival, each with <see cref="ExpertsOf"/>.</param>
    /// <returns>The seconds of each. Null: one would never be answered.</returns>
    public static double[]? Run(IReadOnlyList<Job> jobs, MeshLayout layout, CancellationToken cancellationToken)
    {
        using var replay = new Replay(jobs, layout);
        while (replay.Step())
            cancellationToken.ThrowIfCancellationRequested();
        return replay._waiting.Count > 0 ? null : [.. replay._all.Select(request => request.Seconds)];
    }

    public void Dispose() => _residency.Dispose();

    private static bool Follows(Job job, Job earlier) =>
        job.Record.Key == earlier.Record.Key && job.Arrival - earlier.End is > -1e-3 and < FollowSeconds;

    private void Add(string expert, IReadOnlyList<Job> jobs)
    {
        var model = _layout.Models[expert];
        var loads = jobs.Where(job => job.Record.Replicas.Any(work => work.Expert == expert && work.Load is not null))
            .Select(job => job.Record.LoadSeconds).Order().ToList();
        var seconds = loads.Count > 0 ? loads[(loads.Count - 1) / 2] : model.Card.MemoryBytes / LoadedBytesPerSecond;
        var replicas = _replicas[expert] = [];
        foreach (var replica in model.Replicas)
            replicas.Add(new(_residency, ExpertId.Parse($"r{_replicas.Count}-{replicas.Count}"), replicas.FirstOrDefault()?.Id, expert,
                replica, seconds));
        _freeSlots[model.Pool] = _layout.SlotsOf(model.Pool);
    }

    /// <returns>False: nothing more will happen.</returns>
    private bool Step()
    {
        var arrival = _coming.TryPeek(out _, out var at) ? at : double.PositiveInfinity;
        var ending = _running.MinBy(request => request.EndsAt);
        var next = _replicas.Values.SelectMany(all => all).Select(replica => replica.ReadyAt).Append(arrival)
            .Append(ending?.EndsAt ?? arrival).Min();
        if (!double.IsFinite(next))
            return false;
        _now = Math.Max(_now, next);
        _clock.SetUtcNow(_clock.Start.AddSeconds(_now));
        Settle();
        if (ending?.EndsAt <= next)
            End(ending!);
        else if (arrival <= next)
            Arrive(_coming.Dequeue());
        Settle();
        _waiting.RemoveAll(TryStart);
        return true;
    }

    private void Settle()
    {
        for (var changed = true; changed;)
            changed = _replicas.Values.SelectMany(all => all).Any(replica => replica.Follow(_now));
    }

    private void Arrive(Request request)
    {
        var keepAlive = request.Job.Record.KeepAliveSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : default(TimeSpan?);
        request.Arrival = _now;
        request.Replicas = [.. request.Experts.Select(expert => _replicas[expert].Where(replica => replica.IsReady)
            .MinBy(replica => (replica.Sessions + 1) * LoadAt(replica, request.Job).Cost) ?? _replicas[expert][0])];
        request.WasCold = request.Replicas.Exists(replica => !replica.IsReady);
        request.Replicas.ForEach(replica => replica.Sessions++);
        request.Hold = _residency.Hold(request.Replicas.Select(replica => replica.Id), request.Job.Tokens, keepAlive);
        _waiting.Add(request);
    }

    private bool TryStart(Request request)
    {
        if (_freeSlots[PoolOf(request)] == 0 || !request.Hold!.IsGranted || request.Replicas.Exists(replica => !replica.IsReady))
            return false;
        _freeSlots[PoolOf(request)]--;
        request.Computation = new(request.Replicas.ConvertAll(replica => LoadAt(replica, request.Job)), request.Job.ReadShare);
        _processors.Begin(request.Computation, _now);
        _running.Add(request);
        return true;
    }

    private void End(Request request)
    {
        _running.Remove(request);
        _processors.End(request.Computation!, _now);
        _freeSlots[PoolOf(request)]++;
        request.Replicas.ForEach(replica => replica.Sessions--);
        request.Hold!.Dispose();
        request.Seconds = _now - request.Arrival;
        if (request.Next is { } next)
            _coming.Enqueue(next, _now + next.Job.Arrival - request.Job.End);
    }

    private string PoolOf(Request request) => _layout.Models[request.Experts[0]].Pool;

    private ReplicaLoad LoadAt(ReplayedReplica replica, Job job) => ReplicaLoad.Of(
        _layout, replica.Expert, replica.Layout.Machine, replica.Layout.GpuShare,
        job.Tokens > replica.Layout.GpuCacheTokens
            && job.Record.Replicas.Any(work => work.Expert == replica.Expert && work.Gpu is { CacheInRam: true }));

    private sealed class Request(Job job, string[] experts)
    {
        public Job Job => job;

        public string[] Experts => experts;

        /// <summary>The one that its client sends when it has ended.</summary>
        public Request? Next { get; set; }

        public List<ReplayedReplica> Replicas { get; set; } = [];

        public Hold? Hold { get; set; }

        public Computation? Computation { get; set; }

        public bool WasCold { get; set; }

        public double Arrival { get; set; }

        public double Seconds { get; set; }

        public double EndsAt => Computation!.Since + (Work - Computation.Work) * Computation.Pace;

        /// <summary>A model that stays loaded keeps its cache.</summary>
        private double Work => WasCold || job.Work == 0 ? job.Work : job.Work * (1 - job.RereadSeconds(MissReason.Unloaded) / job.BusySeconds);
    }
}
