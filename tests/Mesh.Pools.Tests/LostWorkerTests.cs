using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests;

/// <summary>Requests that come just after the worker of their expert has died, on a virtual clock.</summary>
public sealed class LostWorkerTests
{
    private static readonly TimeSpan Grace = new Ensemble.EnsembleOptions().NoExpertGrace;
    private static readonly ExpertSpec A = Spec("a");

    private readonly VirtualTime _time = new(1);
    private readonly SimulatedRouter _router;

    public LostWorkerTests()
    {
        _router = new(_time, CardOf, _time.Random);
        _router.Hosts.Latency = () => TimeSpan.FromMilliseconds(100);
    }

    [Theory, InlineData("a", ModelUse.Write), InlineData("a", ModelUse.Embed), InlineData("mesh", ModelUse.Embed)]
    public void A_request_waits_while_its_expert_goes_to_another_worker(string model, ModelUse use) => Run(workers: 2, async () =>
    {
        var dead = await KillAsync();
        using var lease = await _router.Models.LeaseAsync(model, new(use), default);
        await lease.LoadAsync(1, 1, default);
        Assert.Equal(ReplicaState.Ready, _router.Row("a").State);
        Assert.NotEqual(dead.Key, _router.Row("a").Status.Worker);
    });

    [Fact]
    public void So_does_one_that_had_its_lease_before() => Run(workers: 2, async () =>
    {
        using var lease = await LeaseAsync("a");
        await KillAsync();
        await lease.LoadAsync(1, 1, default);
        Assert.Equal(ReplicaState.Ready, _router.Row("a").State);
    });

    [Fact]
    public void So_does_one_whose_worker_dies_during_the_load() => Run(workers: 2, async () =>
    {
        _router.Hosts.Load = _ => Task.Delay(TimeSpan.FromSeconds(5), _time);
        await KillAsync();
        await _router.UntilAsync(() => _router.Row("a").State == ReplicaState.Loading);
        using var lease = await LeaseAsync("a");
        var load = lease.LoadAsync(1, 1, default).AsTask();
        await KillAsync();
        _router.Hosts.Add(SimulatedHosts.Worker("new", 100));
        await load;
        Assert.Equal((ReplicaState.Ready, "new"), (_router.Row("a").State, _router.Row("a").Status.Worker));
    });

    [Fact]
    public void So_does_one_whose_expert_was_not_loaded() => Run(workers: 1, async () =>
    {
        _router.Models.Unload("a");
        await _router.UntilAsync(() => _router.Row("a").State == ReplicaState.Inspected);
        await Task.Delay(Grace * 3, _time);
        var dead = await KillAsync();
        using var lease = await LeaseAsync("a");
        var load = lease.LoadAsync(1, 1, default).AsTask();
        _router.Hosts.Start(dead);
        await load;
        Assert.Equal(ReplicaState.Ready, _router.Row("a").State);
    });

    [Fact]
    public void It_waits_however_often_the_worker_dies() => Run(workers: 1, async () =>
    {
        _router.Hosts.Load = _ => Task.Delay(TimeSpan.FromSeconds(5), _time);
        var worker = await KillAsync();
        using var lease = await LeaseAsync("a");
        var load = lease.LoadAsync(1, 1, default).AsTask();
        for (var deaths = 0; deaths < 6; deaths++)
        {
            _router.Hosts.Start(worker);
            await Task.Delay(TimeSpan.FromSeconds(4), _time);
            await KillAsync();
        }
        _router.Hosts.Start(worker);
        await load;
        Assert.Equal(ReplicaState.Ready, _router.Row("a").State);
    });

    [Theory, InlineData(true), InlineData(false)]
    public void Work_that_failed_is_done_again_only_if_its_worker_has_died(bool dies) => Run(workers: 2, async () =>
    {
        using var lease = await LeaseAsync("a");
        await lease.LoadAsync(1, 1, default);
        var attempts = 0;
        var fault = await Record.ExceptionAsync(() => lease.DespiteRestartsAsync(() =>
        {
            if (++attempts > 1)
                return Task.FromResult(Assert.Single(_router.Models.Ready));
            if (dies)
                _router.Hosts.Kill(_router.Hosts[_router.Row("a").Status.Worker!]);
            throw Contracts.Requests.ApiErrors.NoExperts("It has failed.");
        }, default));
        Assert.Equal(dies ? (2, null) : (1, "It has failed."), (attempts, fault?.Message));
    });

    [Fact]
    public void A_worker_that_pushes_is_not_asked_while_it_loads_or_rests() => Run(workers: 1, async () =>
    {
        _router.Hosts.Load = _ => Task.Delay(TimeSpan.FromMinutes(1), _time);
        _router.Hosts.Start(await KillAsync());
        await Task.Delay(TimeSpan.FromSeconds(10), _time);
        var orders = new List<string>();
        _router.Hosts.OnOrder = (order, _, _) =>
        {
            orders.Add(order);
            return null;
        };
        await Task.Delay(TimeSpan.FromHours(1), _time);
        Assert.Equal(["DescribeAsync", "ConnectAsync"], orders);
    });

    [Fact]
    public void Without_a_worker_it_is_refused_when_the_grace_ends_and_later_ones_at_once() => Run(workers: 1, async () =>
    {
        await KillAsync();
        var end = _time.Elapsed + Grace;
        await Task.Delay(Grace / 4, _time);
        using var lease = await LeaseAsync("a");
        var refusal = await Assert.ThrowsAsync<NotReadyException>(() => lease.LoadAsync(1, 1, default).AsTask());
        Assert.StartsWith("The expert 'a' is unreachable", refusal.Message);
        await Assert.ThrowsAsync<NotReadyException>(() => LeaseAsync("a"));
        Assert.Equal(end, _time.Elapsed);
    });

    [Fact]
    public void A_quarantine_is_no_reason_to_wait() => Run(workers: 1, async () =>
    {
        await KillAsync();
        _router.Quarantined.Add("a");
        Assert.Contains("quarantined", (await Assert.ThrowsAsync<Contracts.Requests.ApiException>(() => LeaseAsync("a"))).Message);
    });

    [Fact]
    public void Nobody_waits_while_another_replica_is_ready() => Run(workers: 2, A with { Replicas = 2 }, async () =>
    {
        await KillAsync();
        var since = _time.Elapsed;
        using var lease = await LeaseAsync("a");
        await lease.LoadAsync(1, 1, default);
        Assert.Equal(since, _time.Elapsed);
    });

    internal static ModelCard CardOf(ExpertSpec spec) => new()
    {
        Name = spec.Id.Value,
        ModelPath = spec.ModelPath,
        Family = "A",
        TokenizerFingerprint = "",
        TokenizerFile = "",
        VocabularySize = 2,
        ContextLength = 60,
        Parameters = 1,
        MemoryBytes = 10,
        TokensPerSecond = 0,
        PromptTokensPerSecond = 0,
    };

    private static ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = $"/{name}" };

    private void Run(int workers, Func<Task> test) => Run(workers, A, test);

    private void Run(int workers, ExpertSpec expert, Func<Task> test) => _time.Run(async () =>
    {
        for (var i = 0; i < workers; i++)
            _router.Hosts.Add(SimulatedHosts.Worker($"worker{i}", 100));
        await _router.StartAsync(SimulatedRouter.CatalogueOf([expert]));
        await _router.UntilAsync(() => _router.Table.Now.All.All(row => row.State == ReplicaState.Ready));
        // The grace must count from the loss, however old the connection is.
        await Task.Delay(Grace * 3, _time);
        await test();
        await _router.StopAsync();
    });

    private Task<ModelLease> LeaseAsync(string model) => _router.Models.LeaseAsync(model, new(ModelUse.Write), default).AsTask();

    /// <summary>Ends when the table knows that the worker of "a" is gone, and before another has reported.</summary>
    private async Task<SimulatedHost> KillAsync()
    {
        var worker = _router.Hosts[_router.Row("a").Status.Worker!];
        _router.Hosts.Kill(worker);
        await _router.UntilAsync(() => _router.Row("a").State == ReplicaState.Away);
        return worker;
    }
}
