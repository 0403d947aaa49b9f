using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Pools.Experts;
using Mesh.Pools.Metering;
using Mesh.Pools.Replicas;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests;

/// <summary>Workers of a fleet that come and go, beside a fixed worker that only inspects models. Each model takes 10 bytes. The clock is virtual.</summary>
public sealed class FleetTests
{
    private readonly VirtualTime _time = new(1);
    private readonly SimulatedRouter _router;
    private readonly List<FleetWorker> _workers = [];
    private int _started;

    public FleetTests()
    {
        _router = new(_time, LostWorkerTests.CardOf, _time.Random, maxQueued: 1);
        _router.Hosts.Latency = () => TimeSpan.FromMilliseconds(_time.Random.Next(1, 50));
        _router.Hosts.Load = _ => Task.Delay(TimeSpan.FromSeconds(2), _time);
    }

    private (int Now, int OnWorkers) Demand => (_router.Models.Demand.Read().Requests, _router.Models.WorkerDemand.Read().Requests);

    [Fact]
    public void Without_workers_models_stay_listed_and_can_be_inspected() => Run(async () =>
    {
        using var lease = await _router.Models.LeaseAsync("a", new(ModelUse.Inspect), default);

        Assert.NotNull(lease.Tokenizer);
        Assert.Equal(["mesh", "a", "b"], _router.Models.List().Select(model => model.Name));
        Assert.Equal((0, 0), Demand);
    });

    [Theory, InlineData("a", ModelUse.Write), InlineData("mesh", ModelUse.Write), InlineData("b", ModelUse.Embed)]
    public void A_request_counts_as_demand_and_waits_for_the_first_worker(string model, ModelUse use) => Run(async () =>
    {
        var meter = new Meter();
        var loading = LoadAsync(model, new(use) { Meter = meter });
        await Task.Delay(TimeSpan.FromMinutes(4), _time);
        Assert.Equal((false, (1, 1)), (loading.IsCompleted, Demand));

        var worker = await StartAsync();
        using (await loading)
            Assert.Equal([worker.Name], _router.Models.Ready.Select(peer => peer.Host).Distinct());

        Assert.Equal((0, 0), Demand);
        Assert.Equal(LoadReason.NoWorker, meter.Causes[0]);
        Assert.Equal(["mesh", "a", "b"], _router.Models.List().Select(one => one.Name));
    });

    [Fact]
    public void Past_the_limits_a_request_is_told_to_come_again() => Run(async () =>
    {
        var waiting = Enumerable.Range(0, 3).Select(_ => LoadAsync("a")).ToArray();

        Assert.NotNull((await Assert.ThrowsAsync<NotReadyException>(() => LoadAsync("a"))).RetryAfter);
        Assert.DoesNotContain(waiting, one => one.IsCompleted);
        foreach (var one in waiting)
            Assert.Contains("No worker has started", (await Assert.ThrowsAsync<NotReadyException>(() => one)).Message, StringComparison.Ordinal);
        Assert.Equal((0, 0), Demand);
    });

    [Fact]
    public void Background_work_neither_starts_a_worker_nor_keeps_it() => Run(async () =>
    {
        var needs = new ModelNeeds(ModelUse.Write) { IsBackground = true };
        await Assert.ThrowsAsync<NotReadyException>(() => LoadAsync("a", needs));
        var worker = await StartAsync();
        await _router.UntilAsync(() => Row(worker, "a").State == ReplicaState.Inspected);

        using var lease = await LoadAsync("a", needs);

        Assert.All(_router.Models.Demand.Read().Peaks, peak => Assert.Equal(0, peak));
    });

    [Fact]
    public void A_lease_that_only_inspects_cannot_wait_for_a_worker() =>
        Run(() => Assert.ThrowsAsync<NotReadyException>(() => LoadAsync("a", new(ModelUse.Inspect))));

    [Fact]
    public void Counting_the_tokens_of_an_image_wakes_the_fleet() => Run(async () =>
    {
        using var lease = await _router.Models.LeaseAsync("a", new(ModelUse.Inspect) { HasImages = true }, default);
        Assert.Equal((0, 0), Demand);
        var loading = lease.LoadAsync(0, 0, default);
        Assert.Equal((false, (1, 1)), (loading.IsCompleted, Demand));
        await StartAsync();
        await loading;
    });

    [Fact]
    public void A_request_that_waits_for_memory_gets_the_next_worker() => Run(async () =>
    {
        var first = await StartAsync(budget: 15);
        using var running = await LoadAsync("a");
        var (other, same) = (LoadAsync("b"), LoadAsync("a"));
        await Task.Delay(TimeSpan.FromSeconds(30), _time);
        Assert.False(other.IsCompleted || same.IsCompleted);

        var second = await StartAsync(budget: 15);

        using ModelLease one = await other, two = await same;
        Assert.Equal((ReplicaState.Ready, ReplicaState.Ready), (Row(first, "a").State, Row(second, "b").State));
    });

    [Fact]
    public void A_model_that_makes_room_on_one_worker_goes_on_at_another() => Run(async () =>
    {
        FleetWorker[] workers = [await StartAsync(budget: 15), await StartAsync(budget: 15)];
        var running = await LoadAsync("a");
        await _router.UntilAsync(() => workers.All(worker => Row(worker, "a").State == ReplicaState.Ready));
        var onBoth = await LoadAsync("a");
        var other = LoadAsync("b");
        await Task.Delay(TimeSpan.FromSeconds(1), _time);

        using var later = await LoadAsync("a");

        running.Dispose();
        onBoth.Dispose();
        using var loaded = await other;
        Assert.Equal(["a", "b"], _router.Models.Ready.Select(peer => peer.Id.Value[..1]).Order());
    });

    [Fact]
    public void An_expert_that_is_stopped_is_stopped_on_the_fleet_too() => Run(async () =>
    {
        var (worker, a) = (await StartAsync(), ExpertId.Parse("a"));
        (await LoadAsync("a")).Dispose();
        var quarantine = new ExpertFilter(null, barred: [a]);

        await _router.Experts.SetOfflineAsync(a, offline: true, default);

        Assert.Empty(_router.Models.Ready);
        Assert.False(quarantine.Admits(a, worker.ReplicaOf(a)));
        Assert.True(quarantine.Admits(a, ExpertId.Parse("a.2")));
    });

    [Fact]
    public void A_keep_alive_counts_from_the_last_request_of_any_router() => Run(async () =>
    {
        var (worker, keepAlive) = (await StartAsync(), TimeSpan.FromMinutes(1));
        (await LoadAsync("a", new(ModelUse.Write, KeepAlive: keepAlive))).Dispose();

        await Task.Delay(keepAlive * 0.9, _time);
        Row(worker, "a").Connection!.Load!.OthersAt = _time.GetTimestamp();
        await Task.Delay(keepAlive * 0.9, _time);

        Assert.Equal(ReplicaState.Ready, Row(worker, "a").State);
        await _router.UntilAsync(() => Row(worker, "a").State == ReplicaState.Inspected);
    });

    [Fact]
    public void A_new_worker_loads_the_models_that_are_in_use_and_no_others() => Run(async () =>
    {
        await StartAsync();
        using var lease = await LoadAsync("b");

        var second = await StartAsync();

        await _router.UntilAsync(() => Row(second, "b").State == ReplicaState.Ready);
        Assert.Equal(ReplicaState.Inspected, Row(second, "a").State);
        Assert.Equal(2, lease.Pool.Experts.Peers.Length);
        Assert.Equal(0, _router.Hosts["fixed"].UsedBytes);
    });

    [Fact]
    public void Models_that_do_not_fit_together_take_turns() => Run(async () =>
    {
        var worker = await StartAsync(budget: 15);

        foreach (var model in (string[])["a", "b", "a"])
            using (await LoadAsync(model))
                Assert.Equal((ReplicaState.Ready, 10), (Row(worker, model).State, _router.Hosts[worker.Name].UsedBytes));
    });

    [Fact]
    public void A_model_that_is_too_large_for_the_fleet_is_refused_with_the_reason() => Run(async () =>
    {
        var loading = LoadAsync("a");
        await StartAsync(budget: 5);

        Assert.Contains("memory budget", (await Assert.ThrowsAsync<NotReadyException>(() => loading)).Message, StringComparison.Ordinal);
    });

    [Theory, InlineData(true), InlineData(false)]
    public void An_answer_whose_last_worker_goes_waits_for_the_next_one(bool isKilled) => Run(async () =>
    {
        var first = await StartAsync();
        using var lease = await LoadAsync("a");
        _router.Hosts[first.Name].IsStopping = true;
        _router.Hosts.Push();
        if (isKilled)
            await KillAsync(first);
        await _router.UntilAsync(() => lease.AwaitsReplica);
        var later = LoadAsync("a");

        var second = await StartAsync();

        await _router.UntilAsync(() => lease.Follow(ExpertFilter.All) is not null && Row(second, "a").State == ReplicaState.Ready);
        (await later).Dispose();
    });

    [Fact]
    public void Requests_outlive_workers_that_die_at_any_moment_and_no_row_is_left() => Run(async () =>
    {
        var rows = _router.Table.Now.All.Count();
        for (var round = 0; round < 200; round++)
        {
            var loading = LoadAsync(round % 3 == 0 ? "mesh" : "a");
            var doomed = await StartAsync();
            await Task.Delay(TimeSpan.FromMilliseconds(_time.Random.Next(2500)), _time);
            await KillAsync(doomed);
            var next = await StartAsync();
            (await loading).Dispose();
            await KillAsync(next);
        }

        Assert.Equal((rows, (0, 0)), (_router.Table.Now.All.Count(), Demand));
    });

    private Replica Row(FleetWorker worker, string expert) => _router.Row(worker.ReplicaOf(ExpertId.Parse(expert)).Value);

    private async Task<ModelLease> LoadAsync(string model, ModelNeeds? needs = null)
    {
        var lease = await _router.Models.LeaseAsync(model, needs ?? new(ModelUse.Write), default);
        try
        {
            await lease.LoadAsync(1, 1, default);
            return lease;
        }
        catch
        {
            lease.Dispose();
            throw;
        }
    }

    private async Task<FleetWorker> StartAsync(long budget = 100)
    {
        var worker = new FleetWorker("gpu", $"{++_started:x8}");
        _router.Hosts.Add(SimulatedHosts.Worker(worker.Name, budget), isMachine: true);
        _workers.Add(worker);
        await _router.Experts.SetFleetWorkersAsync([.. _workers], default);
        return worker;
    }

    private async Task KillAsync(FleetWorker worker)
    {
        _router.Hosts.Kill(_router.Hosts[worker.Name]);
        _workers.Remove(worker);
        await Task.Delay(TimeSpan.FromSeconds(5), _time);
        await _router.Experts.SetFleetWorkersAsync([.. _workers], default);
    }

    private void Run(Func<Task> test) => _time.Run(async () =>
    {
        _router.Hosts.Add(SimulatedHosts.Worker("fixed", long.MaxValue / 4));
        _router.Hosts["fixed"].OnlyFleets = true;
        await _router.StartAsync(SimulatedRouter.CatalogueOf(((string[])["a", "b"]).Select(name => new ExpertSpec { Id = ExpertId.Parse(name), ModelPath = $"/{name}" })));
        await _router.UntilAsync(() => _router.Table.Now.All.All(row => row.IsParked));
        await test();
        await _router.StopAsync();
    });

    private sealed class Meter : IRequestMeter
    {
        public List<LoadReason?> Causes { get; } = [];

        public void OnNeeded(ExpertId replica, LoadCause? load) => Causes.Add(load?.Reason);

        public void Begin(string model, TimeSpan? keepAlive) { }

        public void Count(RequestPhase phase, int change) { }

        public void OnPrompt(int tokens, int? maxTokens) { }

        public void OnAsked(ExpertPeer replica) { }

        public void OnReleasing() { }
    }
}
