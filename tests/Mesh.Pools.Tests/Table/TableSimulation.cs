using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests.Table;

/// <summary>One seeded run of the real table on a virtual clock: requests, loads, evictions, joins, kills and votes in random order, with more models than memory.</summary>
internal sealed class TableSimulation
{
    private const int Steps = 150, Experts = 6;
    private const string Template = "{{ messages[0].content }}";

    private readonly VirtualTime _time;
    private readonly Random _random;
    private readonly SimulatedRouter _router;
    private readonly bool _kills;
    private readonly List<Answer> _running = [];
    private readonly List<Task> _work = [];

    /// <summary>When Dapr last sent a load to this worker, and not to the one that the table knew of. Until its report, only the worker's own check keeps its budget.</summary>
    private readonly Dictionary<SimulatedHost, TimeSpan> _misdirectedAt = [];
    private GovernedExperts _governed = new([], []);

    /// <param name="kills">False: every host stays up.</param>
    public TableSimulation(int seed, bool kills)
    {
        _time = new(seed);
        (_random, _kills, _router) = (_time.Random, kills, new(_time, CardOf, _time.Random, maxQueued: Steps));
        _router.Hosts.Latency = () => _time.Some(TimeSpan.FromMilliseconds(20));
        _router.Hosts.Load = _ => Task.Delay(_time.Some(TimeSpan.FromSeconds(2)), _time);
        _router.Hosts.OnOrder = Check;
    }

    /// <summary>What the hosts were told and the clients got, with the times.</summary>
    public List<string> Transcript { get; } = [];

    public List<string> Violations { get; } = [];

    public int Count(string what) => Transcript.Count(line => line.Contains(what, StringComparison.Ordinal));

    public void Run() => _time.Run(async () =>
    {
        // Equal workers leave the placement to Dapr, and unequal ones to the table.
        var areAlike = _time.Chance(0.5);
        for (var i = _random.Next(1, 4); i > 0; i--)
            _router.Hosts.Add(SimulatedHosts.Worker($"worker{i}", areAlike ? 100 : 60 + 30 * i));
        await _router.StartAsync(SimulatedRouter.CatalogueOf(Enumerable.Range(0, Experts).Select(i => Spec($"e{i}"))));
        for (var step = 0; step < Steps; step++)
        {
            await Task.Delay(_time.Some(TimeSpan.FromSeconds(1.5)), _time);
            _work.Add(StepAsync(_random.Next(100)));
        }
        foreach (var host in _router.Hosts.All.Where(host => !host.IsUp))
            Disturb(() => _router.Hosts.Start(host));
        await Task.WhenAll(_work);
        await CheckAtRestAsync();
        await _router.StopAsync();
    });

    private static ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = $"/{name}" };

    private static ModelCard CardOf(ExpertSpec spec) => new()
    {
        Name = spec.Id.Value,
        ModelPath = spec.ModelPath,
        Family = Template,
        TokenizerFingerprint = "",
        TokenizerFile = "",
        VocabularySize = 2,
        ContextLength = 64,
        Parameters = 1,
        MemoryBytes = 20 + 10 * ((spec.ReplicaOf ?? spec.Id).Value[^1] % 5),
        TokensPerSecond = 1,
        PromptTokensPerSecond = 1,
    };

    private T Any<T>(IEnumerable<T> all) => all.ToList() is var list ? list[_random.Next(list.Count)] : default!;

    private void Note(string what) => Transcript.Add($"{_time.Elapsed} {what}");

    private Task StepAsync(int chance)
    {
        var expert = ExpertId.Parse($"e{_random.Next(Experts)}");
        switch (chance)
        {
            case < 60:
                return AskAsync(_time.Chance(0.15) ? ModelDirectory.Mixture : Any(_router.Experts.Experts).Value);
            case < 66:
                _router.Residency.Unload([expert]);
                return Task.CompletedTask;
            case < 74:
                return VoteAsync(expert, _governed with { Removed = _governed.Removed.Contains(expert) ? [] : [expert] });
            case < 80:
                return VoteAsync(expert, _governed with { Replicas = new Dictionary<ExpertId, int>(_governed.Replicas) { [expert] = _random.Next(1, 4) } });
            case < 84:
                var other = Spec(expert.Value) with { Threads = _random.Next(1, 4) };
                return VoteAsync(expert, _governed with { Admitted = [.. _governed.Admitted.Where(spec => spec.Id != expert), other] });
            case < 90:
                return JoinOrLeaveAsync($"m{_random.Next(3)}");
            case var _ when _kills && Any(_router.Hosts.All) is var host:
                Note($"{(host.IsUp ? "kill" : "start")} {host.Key}");
                Disturb(() => (host.IsUp ? _router.Hosts.Kill : (Action<SimulatedHost>)_router.Hosts.Start)(host));
                return Task.CompletedTask;
            default:
                return Task.CompletedTask;
        }
    }

    /// <summary>A kill or a vote may end the answers that are under way. An eviction may not.</summary>
    private void Disturb(Action change, ExpertId? only = null)
    {
        foreach (var answer in _running.Where(answer => only is null || answer.Model == only.Value.Value || answer.Model == ModelDirectory.Mixture))
            answer.IsDisturbed = true;
        change();
    }

    private async Task VoteAsync(ExpertId about, GovernedExperts next)
    {
        Note($"vote on {about}");
        // Another expert that was removed comes back, but none goes.
        Disturb(() => _governed = next, about);
        await _router.Experts.GovernAsync(next, default);
        Disturb(() => { }, about);
    }

    /// <summary>A machine has memory for one of its two models.</summary>
    private async Task JoinOrLeaveAsync(string machine)
    {
        var others = _governed.Joined.Where(joined => joined.Spec.Source.Machine != machine).ToList();
        var own = Enumerable.Range(1, 2).Select(i => Spec($"{machine}.{i}") with { ModelPath = ModelSource.OnMachine(machine).ModelPath }).ToList();
        var joins = others.Count == _governed.Joined.Count;
        if (_router.Hosts.All.All(host => host.Key != machine))
            _router.Hosts.Add(SimulatedHosts.Worker(machine, 70), isMachine: true);
        var next = _governed with { Joined = joins ? [.. others, .. own.Select(spec => new JoinedExpert(spec, _time.Chance(0.5)))] : others };
        await Task.WhenAll(own.Select(spec => VoteAsync(spec.Id, next)));
    }

    private async Task<bool> AskAsync(string model)
    {
        var (answer, began) = (new Answer(model), _time.Elapsed);
        _running.Add(answer);
        try
        {
            var keepAlive = _time.Chance(0.2) ? _time.Some(TimeSpan.FromSeconds(3)) : (TimeSpan?)null;
            using var lease = await _router.Models.LeaseAsync(model, new(ModelUse.Write, KeepAlive: keepAlive), default);
            await lease.LoadAsync(1, 1, default);
            answer.Expert = lease.Only;
            if (lease.Only is { } only && !answer.IsDisturbed && !_kills && !HasPeer(only))
                Violations.Add($"{_time.Elapsed}: the request for {model} was let in without a connected replica.");
            await Task.Delay(_time.Some(TimeSpan.FromSeconds(3)), _time);
            Note($"answered {model}");
            return true;
        }
        catch (ApiException refusal)
        {
            Note($"refused {model}: {refusal.Message}");
            if (_time.Elapsed - began >= TimeSpan.FromMinutes(5) && !_kills)
                Violations.Add($"{_time.Elapsed}: the request for {model} waited until its timeout.");
            return false;
        }
        finally
        {
            _running.Remove(answer);
        }
    }

    private bool HasPeer(ExpertId expert) => _router.Models.Ready.Any(peer => peer.Id == expert || peer.Replica.Name == expert);

    private ExpertStatus? Check(string order, Replica replica, SimulatedHost host)
    {
        var name = replica.Id.Name;
        if (order != "DescribeAsync")
            Note($"{order} {name} on {host.Key}");
        if (order == "LoadAsync" && replica.Host is null && replica.Report!.Worker != host.Key)
            _misdirectedAt[host] = _time.Elapsed;
        var isKnown = !_misdirectedAt.TryGetValue(host, out var at) || _time.Elapsed - at > TimeSpan.FromMilliseconds(300);
        if (order == "LoadAsync" && isKnown && host.Models.GetValueOrDefault(name) is { State: ExpertState.Unloaded } model
            && host.UsedBytes + model.Card.MemoryBytes > host.Profile.Memory.BudgetBytes)
            Violations.Add($"{_time.Elapsed}: {name} does not fit on {host.Key}, beside {string.Join(' ', host.Models.Where(m => m.Value.TakesMemory).Select(m => m.Key))}.");
        if (order != "UnloadAsync")
            return null;
        foreach (var answer in _running.Where(answer => answer is { IsDisturbed: false, Expert: { } expert } && (expert == name || expert == replica.Expert) && !HasPeer(expert)))
            Violations.Add($"{_time.Elapsed}: {name} was evicted, and an answer of {answer.Model} has no other replica.");
        return null;
    }

    /// <summary>With all hosts back, every expert answers again, and nothing is left that the table does not know of.</summary>
    private async Task CheckAtRestAsync()
    {
        await Task.Delay(TimeSpan.FromMinutes(1), _time);
        foreach (var expert in _router.Experts.Experts)
            if (!await AskAsync(expert.Value))
                Violations.Add($"At rest: {Transcript[^1]}");
        await Task.Delay(TimeSpan.FromMinutes(1), _time);
        foreach (var row in _router.Table.Now.All)
            if ((row.State, row.Wanted) is not ((ReplicaState.Ready, WantedState.Loaded) or (ReplicaState.Inspected, WantedState.Unloaded)))
                Violations.Add($"At rest: {row.Id} is {row.State}, and wanted {row.Wanted}.");
        foreach (var host in _router.Hosts.All)
        {
            var known = _router.Table.Now.All.Where(row => row.State == ReplicaState.Ready && row.Status.Worker == host.Key).Sum(row => row.Card!.MemoryBytes);
            if (host.UsedBytes != known && !_kills)
                Violations.Add($"At rest: {host.Key} holds {host.UsedBytes} bytes, but the table knows of {known}.");
            // Memory that is still set aside for a copy which is gone would be missing for ever.
            using var rest = _router.Residency.TryReserve(host.Profile.Memory, host.Profile.Memory.BudgetBytes - known);
            if (rest is null)
                Violations.Add($"At rest: the account of {host.Key} has more than the {known} bytes that are loaded.");
        }
    }

    private sealed class Answer(string model)
    {
        public string Model => model;

        /// <summary>Set once one expert writes it alone.</summary>
        public ExpertId? Expert { get; set; }

        public bool IsDisturbed { get; set; }
    }
}
