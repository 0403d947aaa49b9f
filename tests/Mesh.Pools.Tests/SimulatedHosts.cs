using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Tests;

/// <summary>Workers and joined machines that follow the table's orders as real ones do, by the clock that they are given. They load no files.</summary>
internal sealed class SimulatedHosts(TimeProvider time, Func<ExpertSpec, ModelCard> cardOf) : IReplicaHost
{
    /// <summary>A call to a worker that is gone ends only with its timeout.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<string, SimulatedHost> _hosts = [];
    private volatile TaskCompletionSource _pushed = new();

    public event Action<string?>? Changed;

    /// <summary>Of each call.</summary>
    public Func<TimeSpan> Latency { get; set; } = () => TimeSpan.Zero;

    /// <summary>Ends when the model is loaded.</summary>
    public Func<ExpertId, Task> Load { get; set; } = _ => Task.CompletedTask;

    public Func<ExpertId, IExpertChannel?> ChannelOf { get; set; } = _ => null;

    /// <summary>Sees each order, by its method's name, when it has reached a host that is up. It may throw, or give the report in the host's place.</summary>
    public Func<string, Replica, SimulatedHost, ExpertStatus?> OnOrder { get; set; } = (_, _, _) => null;

    /// <summary>Ends when a digest is known.</summary>
    public Func<Task> Hashing { get; set; } = () => Task.CompletedTask;

    /// <summary>Null: the hosts push their changes. They know nothing of reports that <see cref="OnOrder"/> gives.</summary>
    public Func<Replica, CancellationToken, Task>? Poll { get; set; }

    /// <summary>The table's loop calls it in the middle of a turn.</summary>
    public Func<bool> OnLookup { get; set; } = () => true;

    public bool IsSuspended { get; set; }

    public IEnumerable<SimulatedHost> All => _hosts.Values;

    public IReadOnlyList<WorkerProfile> Workers
    {
        get
        {
            lock (_gate)
                return [.. All.Where(host => !host.IsMachine).Select(host => host.IsMissed ? host.Profile with { Hardware = null } : host.Profile)];
        }
    }

    public SimulatedHost this[string key] => _hosts[key];

    public static WorkerProfile Worker(string key, long budget) => new(key, key, new(Hardware.Cpu, []), new(key, budget));

    public void Add(WorkerProfile profile, bool isMachine = false)
    {
        lock (_gate)
            Start(_hosts[profile.Key] = new(profile, isMachine));
    }

    /// <summary>The router hears of a worker's end from its streams, its feed and its calls. A gateway reports a machine's.</summary>
    public void Kill(SimulatedHost host)
    {
        lock (_gate)
        {
            host.IsUp = false;
            host.Models.Keys.ToList().ForEach(host.Remove);
            Push();
            if (host.IsMachine)
                Changed?.Invoke(host.Key);
        }
    }

    public void Start(SimulatedHost host)
    {
        lock (_gate)
        {
            (host.IsUp, host.IsMissed, host.Profile) = (true, false, host.Profile with { Started = time.GetUtcNow() });
            // Dapr deactivates the actors that belong on the new worker.
            foreach (var other in All.Where(other => !other.IsMachine))
                foreach (var name in other.Models.Where(model => model.Value.Owner is null && PlaceOf(model.Key) != other).Select(model => model.Key).ToList())
                    Leave(other, name);
            Changed?.Invoke(host.IsMachine ? host.Key : null);
        }
    }

    /// <summary>Changes a model behind the table's back. Its connections end, so the table hears of it.</summary>
    public void Refuse(ExpertId name)
    {
        lock (_gate)
            foreach (var model in All.Select(host => host.Models.GetValueOrDefault(name)).OfType<SimulatedModel>())
            {
                model.Unload();
                (model.State, model.Reason) = (ExpertState.Refused, "Its file is damaged.");
            }
        Push();
    }

    public bool RunsFleets => true;

    public bool Runs(ModelSource source) => OnLookup();

    public Task<ExpertStatus> WantAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken) => wanted switch
    {
        Wanted.Unchanged => DescribeAsync(replica, cancellationToken),
        Wanted.Inspected => InspectAsync(replica, cancellationToken),
        Wanted.Loaded => LoadAsync(replica, cancellationToken),
        Wanted.Unloaded => UnloadAsync(replica, cancellationToken),
        Wanted.Elsewhere => LeaveAsync(replica, cancellationToken),
        _ => RetireAsync(replica, cancellationToken),
    };

    public async Task FollowAsync(Replica replica, CancellationToken cancellationToken)
    {
        await (Poll?.Invoke(replica, cancellationToken) ?? Task.CompletedTask);
        while (Poll is null && _pushed.Task is var pushed)
        {
            lock (_gate)
                if (HostOf(replica) is not { IsUp: true } host || Describe(host, replica) != replica.Report)
                    return;
            await pushed.WaitAsync(cancellationToken);
        }
    }

    public void Push() => Interlocked.Exchange(ref _pushed, new()).SetResult();

    private SimulatedHost? HostOf(Replica replica) => replica.Host is { } key ? _hosts.GetValueOrDefault(key) : PlaceOf(replica.Id.Name);

    private Task<ExpertStatus> InspectAsync(Replica replica, CancellationToken cancellationToken) =>
        OrderAsync(nameof(InspectAsync), replica, host => Keep(host, replica), cancellationToken);

    private Task<ExpertStatus> LoadAsync(Replica replica, CancellationToken cancellationToken) => OrderAsync(nameof(LoadAsync), replica, host =>
    {
        if (Keep(host, replica) is not { State: ExpertState.Unloaded } model)
            return;
        model.Reason = host.UsedBytes + model.Card.MemoryBytes > host.Profile.Memory.BudgetBytes ? "Too little memory is free." : null;
        if (model.Reason is null)
            _ = LoadAsync(host, model);
    }, cancellationToken);

    private Task<ExpertStatus> UnloadAsync(Replica replica, CancellationToken cancellationToken) => OrderAsync(nameof(UnloadAsync), replica, host =>
    {
        if (host.Models.GetValueOrDefault(replica.Id.Name) is not { TakesMemory: true } model)
            return;
        model.AwaitsUnload = model.Connections.Exists(connection => connection.Load.Sessions > 0);
        model.WasEvicted = !model.AwaitsUnload;
        if (model.WasEvicted)
            model.Unload();
    }, cancellationToken);

    private Task<ExpertStatus> DescribeAsync(Replica replica, CancellationToken cancellationToken) => OrderAsync(nameof(DescribeAsync), replica, _ => { }, cancellationToken);

    public Task CheckAsync(Replica replica, CancellationToken cancellationToken)
    {
        lock (_gate)
            if (replica.Host is { } key && _hosts.GetValueOrDefault(key) is { IsMachine: false, IsUp: false, IsMissed: false } host)
            {
                host.IsMissed = true;
                Changed?.Invoke(null);
            }
        return Task.CompletedTask;
    }

    public async Task<IExpertConnection> ConnectAsync(Replica replica, CancellationToken cancellationToken)
    {
        SimulatedConnection? connection = null;
        await OrderAsync(nameof(ConnectAsync), replica, host =>
        {
            if (host.Models.GetValueOrDefault(replica.Id.Name) is { State: ExpertState.Ready } model)
                model.Connections.Add(connection = new(replica.Id.Name, ChannelOf(replica.Id.Name), closed => OnClosed(host, model, closed)));
        }, cancellationToken);
        return connection ?? throw new ExpertUnreachableException(replica.Id.Name, "It is not loaded.");
    }

    public async Task<string> FetchAsync(Replica replica, ModelPart part, CancellationToken cancellationToken)
    {
        if (part == ModelPart.Digest)
            await Hashing();
        return replica.Spec.ModelPath;
    }

    private Task<ExpertStatus> LeaveAsync(Replica replica, CancellationToken cancellationToken) => OrderAsync(nameof(LeaveAsync), replica, host =>
    {
        if (host.Models.GetValueOrDefault(replica.Id.Name) is { } model && model.Owner == replica.Host)
            Leave(host, replica.Id.Name);
    }, cancellationToken);

    private Task<ExpertStatus> RetireAsync(Replica replica, CancellationToken cancellationToken) =>
        OrderAsync(nameof(RetireAsync), replica, host => host.Remove(replica.Id.Name), cancellationToken);

    private static void Leave(SimulatedHost host, ExpertId name)
    {
        if (host.Models[name] is { Connections.Count: > 0 } model)
            model.IsLeaving = true;
        else
            host.Remove(name);
    }

    private static ExpertStatus Describe(SimulatedHost host, Replica replica) => host.Models.GetValueOrDefault(replica.Id.Name) is { IsLeaving: false } model
        ? new()
        {
            Id = replica.Id.Name,
            State = host.IsStopping ? ExpertState.Draining : model.State,
            IsParked = host.OnlyFleets,
            AwaitsUnload = model.AwaitsUnload,
            WasEvicted = model.WasEvicted,
            Reason = model.Reason,
            Model = model.State == ExpertState.Refused ? null : model.Card,
            Worker = host.Profile.Name,
            StreamUrl = host.Key,
            Memory = host.Profile.Memory,
        }
        : new() { Id = replica.Id.Name, State = ExpertState.Unknown, Worker = host.Profile.Name };

    private SimulatedModel Keep(SimulatedHost host, Replica replica)
    {
        if (host.Models.GetValueOrDefault(replica.Id.Name) is not { } model || model.Spec != replica.Spec)
        {
            host.Remove(replica.Id.Name);
            model = host.Models[replica.Id.Name] = new(replica.Spec, cardOf(replica.Spec));
            if (model.Card.MemoryBytes > host.Profile.Memory.BudgetBytes)
                (model.State, model.Reason) = (ExpertState.Refused, "It needs more than the memory budget.");
        }
        (model.Owner, model.IsLeaving) = (replica.Host, false);
        return model;
    }

    private async Task LoadAsync(SimulatedHost host, SimulatedModel model)
    {
        var loaded = new TaskCompletionSource();
        (model.State, model.Loading, model.WasEvicted) = (ExpertState.Loading, loaded.Task, false);
        await Load(model.Spec.Id);
        lock (_gate)
            if (model.Loading == loaded.Task)
                (model.State, model.Loading) = (ExpertState.Ready, null);
        loaded.SetResult();
        Push();
        if (host.IsMachine)
            Changed?.Invoke(host.Key);
    }

    private void OnClosed(SimulatedHost host, SimulatedModel model, SimulatedConnection connection)
    {
        lock (_gate)
            if (model.Connections.Remove(connection) && model is { IsLeaving: true, Connections.Count: 0 })
                host.Remove(model.Spec.Id);
    }

    /// <summary>As Dapr places an actor: by a hash of its name and each worker that is up.</summary>
    private SimulatedHost? PlaceOf(ExpertId name) =>
        All.Where(host => host is { IsMachine: false, IsUp: true }).MaxBy(host => $"{host.Key} {name}".Aggregate(2166136261, (hash, c) => (hash ^ c) * 16777619) % 1009);

    private async Task<ExpertStatus> OrderAsync(string order, Replica replica, Action<SimulatedHost> obey, CancellationToken cancellationToken)
    {
        // The table does not wait for a worker to give up a replica. If that order is late, only the worker's own check keeps its budget.
        await Task.Delay(order == nameof(LeaveAsync) ? TimeSpan.Zero : Latency(), time, cancellationToken);
        SimulatedHost? host;
        Task? loading = null;
        lock (_gate)
            if ((host = HostOf(replica)) is { IsUp: true })
            {
                if (OnOrder(order, replica, host) is { } scripted)
                    return scripted;
                obey(host);
                loading = host.IsMachine || order == nameof(LeaveAsync) ? null : host.Models.GetValueOrDefault(replica.Id.Name)?.Loading;
            }
        Push();
        // A worker answers when the model is loaded, or after its turn.
        await (loading is null ? Task.CompletedTask : Task.WhenAny(loading.WaitAsync(Turn, time, cancellationToken)));
        ExpertStatus? report;
        lock (_gate)
            report = host is { IsUp: true } ? Describe(host, replica)
                : replica.IsRelayed ? new() { Id = replica.Id.Name, State = ExpertState.Unreachable, IsAway = true, Reason = "It is away.", Model = replica.Card }
                : null;
        await Task.Delay(report is null ? CallTimeout : Latency(), time, cancellationToken);
        return report ?? throw new ExpertUnreachableException(replica.Id.Name, "Its worker does not answer.");
    }
}
