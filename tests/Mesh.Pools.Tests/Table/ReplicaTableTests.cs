using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests.Table;

/// <summary>Two workers with different budgets and the machine sam, on a virtual clock.</summary>
public sealed class ReplicaTableTests
{
    private const string Template = "{{ messages[0].content }}";
    private static readonly ExpertSpec A = Spec("a"), B = Spec("b"), Sam = Spec("sam") with { ModelPath = ModelSource.OnMachine("sam").ModelPath };

    private readonly VirtualTime _time = new(1);
    private readonly SimulatedRouter _router;
    private Func<ModelCard, ModelCard> _claim = card => card;

    public ReplicaTableTests() => _router = new(_time, spec => _claim(new()
    {
        Name = spec.Id.Value,
        ModelPath = spec.ModelPath,
        Family = Template,
        TokenizerFingerprint = "",
        TokenizerFile = "",
        VocabularySize = 2,
        ContextLength = 60,
        Parameters = 1,
        MemoryBytes = 60,
        TokensPerSecond = 0,
        PromptTokensPerSecond = 0,
    }), _time.Random);

    [Fact]
    public void A_model_passes_through_its_states_in_order() => Run([], async () =>
    {
        var seen = new List<ReplicaState>();
        await _router.Experts.RegisterAsync(A, default);
        await _router.UntilAsync(() => Note() == ReplicaState.Ready);
        _router.Residency.Unload([A.Id]);
        await _router.UntilAsync(() => Note() == ReplicaState.Inspected);
        Assert.Equal("Inspecting Inspected Loading Connecting Ready Draining Inspected", string.Join(' ', seen));

        ReplicaState Note()
        {
            if (_router.Row("a").State is var state && !seen.TakeLast(1).Contains(state))
                seen.Add(state);
            return state;
        }
    });

    [Theory, InlineData(true), InlineData(false)]
    public void While_the_mesh_sleeps_a_replica_is_checked_at_most_once_a_minute(bool isLoaded) => Run([A], async () =>
    {
        if (!isLoaded)
            _router.Residency.Unload([A.Id]);
        await Task.Delay(TimeSpan.FromSeconds(5), _time);
        var (awake, calls) = (new TaskCompletionSource(), 0);
        _router.Awake = awake.Task;
        _router.Hosts.OnOrder = (_, _, _) =>
        {
            calls++;
            return null;
        };
        await Task.Delay(TimeSpan.FromMinutes(10), _time);
        Assert.InRange(calls, 7, 11);
        calls = 0;
        awake.SetResult();
        await Task.Delay(TimeSpan.FromMinutes(1), _time);
        Assert.InRange(calls, 3, 12);
    });

    [Fact]
    public void A_decision_of_the_memory_s_accounts_reaches_the_snapshot_only_through_the_loop() => Run([A], async () =>
    {
        var before = _router.Table.Now;
        _router.Residency.Unload([A.Id]);
        Assert.Same(before, _router.Table.Now);
        await _router.Table.Settled;
        Assert.Equal((ExpertState.Unloaded, false), (_router.Row("a").Status.State, _router.Row("a").IsLoading));
        await _router.UntilAsync(() => _router.Row("a").State == ReplicaState.Inspected);
        using var hold = _router.Residency.Hold([A.Id], 0, null);
        await _router.Table.Settled;
        Assert.Equal((true, ExpertState.Loading, true), (hold.IsGranted, _router.Row("a").Status.State, _router.Row("a").IsLoading));
    });

    [Fact]
    public void A_replica_whose_worker_has_died_waits_for_room_on_the_next_one() => Run([A, B], async () =>
    {
        using var ofA = _router.Residency.Hold([A.Id], 0, null);
        var ofB = _router.Residency.Hold([B.Id], 0, null);
        _router.Hosts.Kill(_router.Hosts[_router.Row("a").Host!]);
        await _router.UntilAsync(() => _router.Row("a").Obstacle == Obstacle.NoMemory);
        Assert.Equal("It waits for memory that other models are still using.", _router.Row("a").Status.Reason);
        var since = _time.Elapsed;
        ofB.Dispose();
        await _router.UntilAsync(() => _router.Row("a").State == ReplicaState.Ready);
        Assert.Equal(ReplicaState.Inspected, _router.Row("b").State);
        Assert.InRange(_time.Elapsed - since, TimeSpan.Zero, TimeSpan.FromSeconds(1.1));
    });

    [Fact]
    public void A_row_that_is_replaced_leaves_no_copy_on_its_worker() => Run([A], async () =>
    {
        await _router.Experts.GovernAsync(new([A with { Threads = 2 }], []), default);
        await _router.UntilAsync(() => _router.Row("a").State == ReplicaState.Ready);
        Assert.Equal(2, Assert.Single(_router.Hosts.All.SelectMany(host => host.Models.Values)).Spec.Threads);
    });

    [Fact]
    public void A_machine_that_is_away_is_not_asked_until_it_has_news() => Run([], async () =>
    {
        await JoinAsync();
        _router.Hosts.Kill(_router.Hosts["sam"]);
        await _router.UntilAsync(() => _router.Row("sam").Status.IsAway);
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        var snapshot = _router.Table.Now;
        await Task.Delay(TimeSpan.FromHours(1), _time);
        Assert.Same(snapshot, _router.Table.Now);
        _router.Hosts.Start(_router.Hosts["sam"]);
        await _router.UntilAsync(() => _router.Row("sam").State == ReplicaState.Ready);
    });

    [Fact]
    public void A_machine_whose_card_names_no_tokenizer_stops_nobody_else() => Run([A], async () =>
    {
        _claim = card => card with { Family = null, TokenizerFingerprint = null! };
        await JoinAsync();
        Assert.Equal(A.Id, Assert.Single(_router.Table.Now.Families.All[0].Peers).Id);
    });

    private static ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = $"/{name}" };

    private async Task JoinAsync()
    {
        await _router.Experts.GovernAsync(new([], []) { Joined = [new JoinedExpert(Sam, IsOwn: false)] }, default);
        await _router.UntilAsync(() => _router.Row("sam").Card is not null);
        _router.Residency.Preload(Sam.Id, evicts: false);
        await _router.UntilAsync(() => _router.Row("sam").State == ReplicaState.Ready);
    }

    /// <summary>The test begins when all of the catalogue are ready.</summary>
    private void Run(ExpertSpec[] catalogue, Func<Task> test) => _time.Run(async () =>
    {
        _router.Hosts.Latency = () => TimeSpan.FromMilliseconds(1);
        _router.Hosts.Load = _ => Task.Delay(TimeSpan.FromSeconds(1), _time);
        _router.Hosts.Add(SimulatedHosts.Worker("small", 70));
        _router.Hosts.Add(SimulatedHosts.Worker("large", 100));
        _router.Hosts.Add(SimulatedHosts.Worker("sam", 100), isMachine: true);
        await _router.StartAsync(SimulatedRouter.CatalogueOf(catalogue));
        foreach (var spec in catalogue)
        {
            using var lease = await _router.Models.LeaseAsync(spec.Id.Value, new(ModelUse.Write), default);
            await lease.LoadAsync(1, 1, default);
            await Task.Delay(TimeSpan.FromSeconds(30), _time);
        }
        await test();
        await _router.StopAsync();
    });
}
