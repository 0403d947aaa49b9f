using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;
using Mesh.Simulation.Experts;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests.Table;

/// <summary>The life of a model of 150 bytes on workers with 100, on a virtual clock. The machine "sam" only hosts stages, and "whole" holds all of it.</summary>
public sealed class SplitTests : IExpertChannel
{
    private const string Missing = "50 bytes are missing.";
    private static readonly ExpertSpec Big = new() { Id = ExpertId.Parse("big"), ModelPath = "/big" };

    private readonly VirtualTime _time = new(1);
    private readonly ToyExpert _toy = new(Big.Id, new(30, 1), 4096);
    private readonly SimulatedRouter _router;
    private readonly List<string> _loads = [];
    private readonly List<JoinedExpert> _joined = [];
    private Func<string, bool> _reaches = _ => true, _isGateway = _ => true;
    private Task _hashing = Task.CompletedTask;
    private bool _isWhole, _isFetching, _isFreeing;
    private int _losses, _drafts, _continuations;

    public SplitTests()
    {
        _router = new(_time, CardOf, _time.Random);
        (_router.Hosts.Latency, _router.Hosts.ChannelOf, _router.Hosts.OnOrder) = (() => TimeSpan.FromMilliseconds(1), _ => this, OnOrder);
        _router.Hosts.Poll = (_, token) => Task.Delay(TimeSpan.FromMilliseconds(250), _time, token);
        _router.Hosts.Hashing = () => _hashing;
    }

    ExpertId IExpertChannel.Expert => Big.Id;

    private Replica Row => _router.Row("big");

    [Theory, InlineData("big"), InlineData("mesh")]
    public void A_model_says_what_is_missing_and_loads_whenever_its_machine_comes_even_to_a_sleeping_mesh(string name) => Run(async () =>
    {
        _router.Awake = new TaskCompletionSource().Task;
        for (var round = 0; round < 2; round++)
        {
            _reaches = _ => false;
            _router.Hosts.All.ToList().ForEach(host => host.Remove(Big.Id));
            await PassAsync(70);
            Assert.Contains(Missing, (await Assert.ThrowsAnyAsync<ApiException>(() => LeaseAsync(name))).Message);
            await JoinAsync("sam");
            await PassAsync(0.6);
            _reaches = _ => true;
            await PassAsync(0.5);
            Assert.Equal(ReplicaState.Ready, Row.State);
            Assert.Equal(40, (await AskAsync(name)).Count);
        }
    }, reaches: _ => false);

    [Theory, InlineData("a", true), InlineData("b", true), InlineData("a", false), InlineData("b", false)]
    public void It_goes_to_the_worker_that_the_machine_reaches(string worker, bool areAllGateways)
    {
        _isGateway = key => areAllGateways || key == worker;
        Run(async () =>
        {
            _reaches = key => key == worker;
            await JoinAsync("sam");
            await PassAsync(4);
            Assert.Equal((ReplicaState.Ready, worker), (Row.State, Row.Host));
        }, reaches: _ => false);
    }

    [Theory, InlineData(null), InlineData(2)]
    public void It_moves_only_to_a_worker_that_holds_it_whole_and_not_if_a_split_was_asked_for(int? stages) => Run(async () =>
    {
        var first = Row.Host!;
        _router.Hosts.Add(new("gpu", "gpu", new("cuda", [new("GPU0", "a GPU", 99, 99, false)]), new("gpu", 100, 99)));
        await PassAsync(60);
        _router.Hosts.Add(SimulatedHosts.Worker("large", 200));
        await PassAsync(400);
        Assert.Equal(stages is null ? [first, "large"] : [first], _loads);
        Assert.Equal((ReplicaState.Ready, stages is not null), (Row.State, Row.Card!.IsSplit));
        _router.Hosts.Kill(_router.Hosts["large"]);
        await _router.UntilAsync(() => Row is { State: ReplicaState.Ready, Card.IsSplit: true });
    }, stages);

    [Fact]
    public void It_gives_way_to_a_machine_with_the_whole_model_after_its_answers_and_comes_back_when_that_goes() => Run(async () =>
    {
        var running = await LeaseAsync("big");
        await JoinAsync("whole");
        await PassAsync(30);
        using var later = await LeaseAsync("big");
        Assert.Equal(ReplicaState.Ready, Row.State);
        running.Dispose();
        await PassAsync(30);
        Assert.Equal((ReplicaState.Inspected, WantedState.Unloaded), (Row.State, Row.Wanted));
        Assert.Equal(40, (await AskAsync("big", count =>
        {
            if (count == 5)
                _router.Hosts.Kill(_router.Hosts["whole"]);
        })).Count);
        Assert.Equal(2, _loads.Count);
    });

    [Fact]
    public void It_comes_back_when_the_whole_replica_goes_while_it_is_unloaded() => Run(async () =>
    {
        _isFreeing = true;
        await JoinAsync("whole");
        await PassAsync(5);
        Assert.Equal(WantedState.Unloading, Row.Wanted);
        _router.Hosts.Kill(_router.Hosts["whole"]);
        await PassAsync(10);
        _isFreeing = false;
        await PassAsync(10);
        Assert.Equal(ReplicaState.Ready, Row.State);
    });

    [Fact]
    public void A_chain_with_another_context_stays_ready() => Run(async () =>
    {
        var shorter = Row.Report! with { Model = Row.Card! with { ContextLength = 2048 } };
        _router.Hosts.OnOrder = (order, _, _) => order == "DescribeAsync" ? shorter : null;
        for (; Row.Peer?.Card.ContextLength != 2048; await _router.Experts.Now.Replaced)
            Assert.Equal(ReplicaState.Ready, Row.State);
    });

    [Fact]
    public void A_model_whose_memory_a_stage_holds_is_refused_at_once_and_comes_back() => Run(async () =>
    {
        _router.Hosts.OnOrder = (order, replica, host) => OnOrder(order, replica, host)
            ?? (host.IsMachine ? new() { Id = replica.Id.Name, State = ExpertState.Unloaded, Model = CardOf(replica.Spec), Memory = new(host.Key, 1) } : null);
        await JoinAsync("whole");
        await PassAsync(5);
        var began = _time.GetTimestamp();
        Assert.Contains("A stage of a split model holds", (await Assert.ThrowsAsync<NotReadyException>(() => LeaseAsync("whole"))).Message);
        Assert.Equal(TimeSpan.Zero, _time.GetElapsedTime(began));
        _router.Hosts.OnOrder = OnOrder;
        await PassAsync(60);
        Assert.Equal(40, (await AskAsync("whole")).Count);
    }, stages: 2);

    [Fact]
    public void No_chain_is_built_while_a_machine_may_have_the_whole_model_unless_that_is_quarantined() => Run(async () =>
    {
        _hashing = PassAsync(40);
        await JoinAsync("whole");
        await PassAsync(1);
        _reaches = _ => true;
        await PassAsync(5);
        Assert.Equal(40, (await AskAsync("big")).Count);
        await PassAsync(5);
        Assert.Empty(_loads);
        _router.Quarantined.Add("whole");
        using var lease = await LeaseAsync("big");
        Assert.Equal(ReplicaState.Ready, Row.State);
    }, reaches: _ => false);

    [Fact]
    public void While_its_files_travel_it_keeps_its_memory_and_requests_wait()
    {
        _isFetching = true;
        Run(async () =>
        {
            var answer = AskAsync("big");
            await PassAsync(60);
            Assert.Equal((ReplicaState.Loading, WantedState.Loaded, false), (Row.State, Row.Wanted, Row.Status.HasProvenVocabulary));
            _isFetching = false;
            Assert.Equal(40, (await answer).Count);
        });
    }

    [Fact]
    public void A_machine_that_only_hosts_stages_is_in_no_list_of_models_even_while_it_is_away() => Run(async () =>
    {
        await JoinAsync("sam");
        await PassAsync(1);
        _router.Hosts.Kill(_router.Hosts["sam"]);
        await _router.UntilAsync(() => _router.Row("sam").Status.IsAway);
        Assert.Equal([Big.Id, Big.Id], _router.Experts.List().Select(e => e.Id).Concat(_router.Experts.Experts));
        Assert.Null(_router.Experts.Named("sam"));
    });

    [Fact]
    public void An_answer_outlasts_several_long_pauses_with_the_same_text() => Run(async () =>
    {
        Assert.Equal(await AskAsync("big"), await AskAsync("big", count => _losses += count == 5 ? 4 : 0));
        Assert.Equal(0, _losses);
    });

    [Fact]
    public void It_verifies_drafts_from_the_text_and_is_asked_for_no_continuation() => Run(async () =>
    {
        await AskAsync("big");
        Assert.Equal((true, 0), (_drafts > 0, _continuations));
    });

    [Fact]
    public void A_chain_that_cannot_be_mended_ends_the_answer_with_the_workers_reason() => Run(async () =>
    {
        var grace = PassAsync(5);
        var fault = await Assert.ThrowsAsync<NoExpertException>(() => AskAsync("mesh", _ =>
        {
            _reaches = _ => false;
            _router.Hosts[Row.Host!].Remove(Big.Id);
        }));
        Assert.Contains(Missing, fault.Message);
        Assert.False(grace.IsCompleted);
    });

    [Theory, InlineData("big"), InlineData("mesh")]
    public void It_gives_no_embeddings(string name) => Run(async () =>
        Assert.Equal(ErrorKind.Invalid, (await Assert.ThrowsAnyAsync<ApiException>(async () => await _router.Models.LeaseAsync(name, new(ModelUse.Embed), default))).Kind));

    async ValueTask IExpertChannel.StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        (_drafts, _continuations) = (_drafts + request.Drafts, _continuations + request.Continuation);
        var isLost = _losses > 0 && request.Position > 0;
        await Task.Delay(TimeSpan.FromSeconds(isLost ? 420 : 0.05), _time, cancellationToken);
        if (!isLost)
        {
            await _toy.StepAsync(request, reply, cancellationToken);
            return;
        }
        _losses--;
        _toy.Restart();
        reply.Reset(request.Session, request.Turn, StepStatus.NeedFrom);
    }

    void IExpertChannel.Release(SessionId session) => _toy.Release(session);

    private ModelCard CardOf(ExpertSpec spec) => _toy.Card with
    {
        ModelPath = spec.ModelPath,
        Family = "{{ messages[0].content }}",
        TokenizerFile = "",
        Digest = spec.Source.Machine is null ? null : Big.ModelPath,
        MemoryBytes = _isWhole ? 150 : 80,
        WholeBytes = _isWhole ? 0 : 150,
    };

    private ExpertStatus? OnOrder(string order, Replica replica, SimulatedHost host)
    {
        _isWhole = host.Profile.Memory.BudgetBytes >= 150 && replica.Spec.Stages is null;
        if (order == "LoadAsync" && !host.IsMachine)
            _loads.Add(host.Key);
        var refused = new ExpertStatus { Id = replica.Id.Name, State = ExpertState.Refused, Worker = host.Key, Memory = host.Profile.Memory };
        return host.Key == "sam" ? refused with { HostsOnlyStages = true }
            : _isFreeing && order == "UnloadAsync" ? refused with { State = ExpertState.Draining, Model = CardOf(Big) }
            : _isFetching && _loads.Count > 0 ? refused with { State = ExpertState.Loading, Reason = "Files travel.", Progress = 0.5f, Model = CardOf(Big), Download = new(1, 2) }
            : _isWhole || _reaches(host.Key) ? null
            : refused with { IsTooLarge = true, Reason = Missing, MissingBytes = _isGateway(host.Key) ? 50 : 0 };
    }

    private void Run(Func<Task> test, int? stages = null, Func<string, bool>? reaches = null) => _time.Run(async () =>
    {
        _reaches = reaches ?? _reaches;
        _router.Hosts.Add(SimulatedHosts.Worker("a", 100));
        _router.Hosts.Add(SimulatedHosts.Worker("a", 100) with { Key = "b", Name = "b" });
        await _router.StartAsync(SimulatedRouter.CatalogueOf([Big with { Stages = stages }]));
        await PassAsync(5);
        await test();
        await _router.StopAsync();
    });

    private Task PassAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), _time);

    private Task JoinAsync(string machine)
    {
        _joined.Add(new(new() { Id = ExpertId.Parse(machine), ModelPath = ModelSource.OnMachine(machine).ModelPath }, IsOwn: true));
        _router.Hosts.Add(SimulatedHosts.Worker(machine, 200), isMachine: true);
        return _router.Experts.GovernAsync(new([], []) { Joined = [.. _joined] }, default);
    }

    private async Task<ModelLease> LeaseAsync(string name)
    {
        var lease = await _router.Models.LeaseAsync(name, new(ModelUse.Write), default);
        await lease.LoadAsync(1, 1, default);
        return lease;
    }

    private async Task<List<int>> AskAsync(string name, Action<int>? reading = null)
    {
        using var lease = await LeaseAsync(name);
        var request = new GenerationRequest { Prompt = new[] { 1, 2 }, EndTokens = new HashSet<int>(), MaxTokens = 40, Only = lease.Only, Sampling = new() { Temperature = 0 } };
        var tokens = new List<int>();
        await foreach (var next in lease.Pool.Loop.RunAsync(request, default))
        {
            tokens.Add(next.Token);
            reading?.Invoke(tokens.Count);
        }
        return tokens;
    }
}
