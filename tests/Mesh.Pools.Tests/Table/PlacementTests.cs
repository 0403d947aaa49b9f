using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests.Table;

/// <summary>Which worker the table gives a replica, and how it moves one, on a virtual clock.</summary>
public sealed class PlacementTests
{
    private static readonly WorkerProfile Cpu = SimulatedHosts.Worker("cpu", 100), Other = SimulatedHosts.Worker("other", 100);
    private static readonly WorkerProfile Gpu = new("gpu", "gpu", new("cuda", [new("GPU0", "a GPU", 24, 24, false)]), new("gpu", 100, 24));
    private static readonly ExpertSpec A = Spec("a");

    private readonly VirtualTime _time = new(1);
    private readonly SimulatedRouter _router;
    private readonly List<string> _orders = [];
    private Func<string, Replica, SimulatedHost, ExpertStatus?> _script = (_, _, _) => null;

    public PlacementTests()
    {
        _router = new(_time, spec => new()
        {
            Name = spec.Id.Value,
            ModelPath = spec.ModelPath,
            TokenizerFingerprint = spec.Id.Value == "large" ? "another" : "",
            VocabularySize = 2,
            ContextLength = 60,
            Parameters = 1,
            MemoryBytes = spec.Id.Value == "large" ? 95 : 10,
            TokensPerSecond = 0,
            PromptTokensPerSecond = 0,
        }, _time.Random);
        _router.Hosts.Latency = () => TimeSpan.FromMilliseconds(1);
        _router.Hosts.Poll = _router.Poll.WaitAsync;
        _router.Hosts.OnOrder = (order, replica, host) =>
        {
            _orders.Add($"{order} {replica.Id} {host.Key}");
            return _script(order, replica, host);
        };
    }

    [Fact]
    public void A_worker_that_is_there_but_keeps_failing_loses_the_replica_to_its_twin() => Run([Cpu, Gpu, Gpu with { Key = "twin", Name = "twin" }], [A], async () =>
    {
        await ReadyAsync("a");
        var (first, since) = (_router.Row("a").Host, _time.Elapsed);
        _script = (_, replica, host) => host.Key == first ? throw new ExpertUnreachableException(replica.Id.Name, "It fails.") : null;
        _router.Hosts[first!].Remove(A.Id);
        await ReadyAsync("a", first == "gpu" ? "twin" : "gpu");
        Assert.InRange(_time.Elapsed - since, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(10));
    });

    [Fact]
    public void A_download_that_fails_is_tried_on_another_worker()
    {
        _script = (_, replica, host) => host.Key == "gpu" ? Downloading(replica, host, new(0, 0, "There is no network.")) : null;
        Run([Cpu, Gpu], [A], async () =>
        {
            await ReadyAsync("a", "cpu");
            Assert.Equal("InspectAsync a gpu", _orders.Find(order => order.StartsWith("Inspect", StringComparison.Ordinal)));
        });
    }

    [Fact]
    public void Downloads_are_spread_over_equal_workers_but_not_to_a_smaller_one()
    {
        _script = (_, replica, host) => Downloading(replica, host, new(1, 2));
        Run([SimulatedHosts.Worker("small", 10), Cpu, Other], [.. Enumerable.Range(0, 8).Select(i => Spec($"e{i}"))], async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            Assert.Equal([("cpu", 4), ("other", 4)], _router.Table.Now.All.CountBy(row => row.Host!).Select(count => (count.Key, count.Value)).Order());
            Assert.All(_router.Table.Now.All, row => Assert.Equal((ReplicaState.Downloading, false), (row.State, row.IsLoading)));
        });
    }

    [Fact]
    public void A_replica_answers_on_its_old_worker_until_a_faster_one_has_loaded_it() => Run([Cpu], [A], async () =>
    {
        var (loaded, peers) = (await BeginMoveAsync(), _router.Models.Default.Experts.Peers);
        await Task.Delay(TimeSpan.FromMinutes(5), _time);
        Assert.True(peers == _router.Models.Default.Experts.Peers);
        loaded.SetResult();
        await _router.UntilAsync(() =>
        {
            Assert.Equal(ReplicaState.Ready, _router.Row("a").State);
            return _router.Row("a").Status.Worker == "gpu";
        });
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        Assert.Empty(_router.Hosts["cpu"].Models);
    });

    [Fact]
    public void A_move_outlasts_calls_that_time_out_but_not_a_long_silence() => Run([Cpu], [A], async () =>
    {
        await BeginMoveAsync();
        _script = (order, replica, host) => host.Key == "gpu" && order != "LeaveAsync" ? throw new ExpertUnreachableException(replica.Id.Name, "It is busy.") : null;
        await Task.Delay(TimeSpan.FromSeconds(110), _time);
        Assert.DoesNotContain("LeaveAsync a gpu", _orders);
        await Task.Delay(TimeSpan.FromSeconds(15), _time);
        Assert.Contains("LeaveAsync a gpu", _orders);
    });

    [Fact]
    public void A_move_gives_its_memory_to_a_request_even_if_the_old_worker_does_not_answer() => Run([Cpu], [A], async () =>
    {
        await BeginMoveAsync();
        _script = (_, replica, host) => host.Key == "cpu" ? throw new ExpertUnreachableException(replica.Id.Name, "Its sidecar is gone.") : null;
        await _router.Experts.SetCatalogueAsync(SimulatedRouter.CatalogueOf([A, Spec("large")]), default);
        await _router.UntilAsync(() => _router.Row("large") is { State: ReplicaState.Inspected, Host: "gpu" });
        using var request = _router.Residency.Hold([ExpertId.Parse("large")], 0, null);
        Assert.False(request.IsGranted);
        await request.WaitAsync();
        Assert.Empty(_router.Hosts["gpu"].Models.Keys.Intersect([A.Id]));
    });

    [Fact]
    public void A_replica_waits_until_there_is_another_worker_and_the_loaded_one_stays_where_it_is() => Run([Cpu], [A with { Replicas = 2 }], async () =>
    {
        await ReadyAsync("a", "cpu");
        await _router.UntilAsync(() => _router.Row("a.2").State == ReplicaState.Inspected);
        var (first, second) = (_router.Row("a").Peer, _router.Row("a.2"));
        Assert.Equal((Obstacle.NoWorker, WantedState.Unloaded), (second.Obstacle, second.Wanted));
        Assert.Contains("needs another worker", second.Status.Reason);
        _router.Hosts.Add(Other);
        await ReadyAsync("a.2", "other");
        Assert.Same(first, _router.Row("a").Peer);
        Assert.Equal([(A.Id, "a"), (A.Id, "a.2")], _router.Models.Ready.Select(peer => (peer.Id, peer.Replica.ToString())));
    });

    [Fact]
    public void A_reference_is_placed_on_another_worker_listed_nowhere_and_evicted_first() => Run([Cpu], [A], async () =>
    {
        await ReadyAsync("a", "cpu");
        Assert.Null(await _router.Table.AddReferenceAsync(A, ["cpu"]));
        _router.Hosts.Add(Other with { Memory = new("other", 96) });
        await Task.Delay(TimeSpan.FromSeconds(5), _time);
        var (own, free) = _router.Row("a").Status.Worker == "cpu" ? ("cpu", "other") : ("other", "cpu");
        var id = (await _router.Table.AddReferenceAsync(A, [own]))!.Value;
        await _router.UntilAsync(() => _router.Row("audit.1.a").State == ReplicaState.Inspected);
        _router.Residency.Preload(id.Name, evicts: false);
        await ReadyAsync("audit.1.a", free);
        Assert.Equal((A.Id, null), (Assert.Single(_router.Experts.List()).Id, _router.Experts.Find(id.Name)));
        Assert.Single(_router.Models.Ready);

        var large = _router.Residency.Add(ExpertId.Parse("large"), null);
        large.Report(_router.Row("audit.1.a").Status with { State = ExpertState.Unloaded, Model = _router.Row("a").Card! with { MemoryBytes = 95 } });
        using var request = _router.Residency.Hold([ExpertId.Parse("large")], 0, null);
        await request.WaitAsync();
        Assert.Equal(0, _router.Hosts[free].UsedBytes);
        await _router.Table.RemoveReferenceAsync(id);
        Assert.Empty(_router.Hosts[free].Models);
    });

    [Fact]
    public void A_refusal_outlasts_the_success_of_a_twin()
    {
        var twin = Cpu with { Key = "twin" };
        var history = new WorkerHistory().AfterRefusal(twin, _time);
        Assert.Equal(["cpu", "twin"], history.RefusedBy([Cpu, twin], _time));
        Assert.Equal(["twin"], history.AfterSuccess(Cpu).RefusedBy([Cpu, twin], _time));
    }

    [Fact]
    public void A_vote_chooses_among_equal_workers_and_others_stand_in() => Run([Cpu, Other, SimulatedHosts.Worker("third", 100)], [A], async () =>
    {
        await ReadyAsync("a");
        foreach (var workers in (string[][])[["other"], ["cpu"], ["other", "third"], ["cpu", "third"], ["third"]])
        {
            await _router.Experts.TuneAsync(new() { Tunings = [new(A.Id) { Machines = workers }] }, default);
            await _router.UntilAsync(() =>
                _router.Experts.List().Select(e => e.State == ExpertState.Ready ? e.Worker : null).Order().SequenceEqual(workers));
        }
        _script = (_, replica, host) => host.Key == "third" ? throw new ExpertUnreachableException(replica.Id.Name, "It fails.") : null;
        _router.Hosts["third"].Remove(A.Id);
        await _router.UntilAsync(() => _router.Row("a").Status is { State: ExpertState.Ready, Worker: not "third" });
    });

    [Fact]
    public void A_reload_waits_for_running_requests_and_later_ones_wait_for_it() => Run([Cpu], [A], async () =>
    {
        await ReadyAsync("a");
        var (running, outdated) = (_router.Residency.Hold([A.Id], 0, null), _router.Row("a").Report! with { NeedsReload = true });
        _script = (_, _, _) => _orders.Contains("UnloadAsync a cpu") ? null : outdated;
        await _router.UntilAsync(() => _router.Row("a").Status.NeedsReload);
        using var later = _router.Residency.Hold([A.Id], 0, null);
        await Task.Delay(TimeSpan.FromMinutes(1), _time);
        Assert.False(later.IsGranted || _orders.Contains("UnloadAsync a cpu"));
        running.Dispose();
        await _router.UntilAsync(() => later.IsGranted && _router.Row("a").Status is { State: ExpertState.Ready, NeedsReload: false });
    });

    private static ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = $"hf:some/{name}" };

    private static ExpertStatus Downloading(Replica replica, SimulatedHost host, Download download) =>
        new() { Id = replica.Id.Name, State = ExpertState.Loading, Reason = "It fetches.", Download = download, Worker = host.Key };

    private void Run(WorkerProfile[] workers, ExpertSpec[] experts, Func<Task> test) => _time.Run(async () =>
    {
        Array.ForEach(workers, worker => _router.Hosts.Add(worker));
        await _router.StartAsync(SimulatedRouter.CatalogueOf(experts));
        await test();
        await _router.StopAsync();
    });

    private Task ReadyAsync(string name, string? worker = null) =>
        _router.UntilAsync(() => _router.Row(name) is { State: ReplicaState.Ready } row && (worker is null || row.Status.Worker == worker));

    /// <summary>"a" is ready on the CPU, and loads on a GPU that has come since.</summary>
    /// <returns>Ends that load.</returns>
    private async Task<TaskCompletionSource> BeginMoveAsync()
    {
        var loaded = new TaskCompletionSource();
        _router.Hosts.Add(SimulatedHosts.Worker("tiny", 1));
        await ReadyAsync("a", "cpu");
        await _router.UntilAsync(() => _router.Row("a") is { State: ReplicaState.Ready, Host: "cpu" });
        _router.Hosts.Load = _ => loaded.Task;
        _router.Hosts.Add(Gpu);
        await _router.UntilAsync(() => _orders.Contains("LoadAsync a gpu"));
        return loaded;
    }
}
