using Expert.Worker.Tunnels;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Microsoft.Extensions.Options;

namespace Expert.Worker.Experts;

/// <summary>
/// The experts of this process. Actors say what shall be here; loading and unloading happen behind their backs, so that turns stay short.
/// Models are loaded one after the other, so that the first is ready soon; those on standby wait for none.
/// </summary>
internal sealed partial class ExpertHost(
    IExpertLoader loader, HubModels hub, MachineTunnels machines, ModelRoots roots, MemoryBudget budget, HardwareSearch hardware,
    IOptions<WorkerOptions> options, TimeProvider time, ILogger<ExpertHost> logger,
    ISplitter? splitter = null)
    : BackgroundService, IHostedLifecycleService
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ExpertId, HostedExpert> _experts = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _draining;

    /// <summary>Completes when the next loading or unloading has ended.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    public HostedExpert? Find(ExpertId id)
    {
        lock (_gate)
            return _experts.GetValueOrDefault(id);
    }

    /// <summary>Has the expert of this specification loaded, in the background, unless it is already.</summary>
    /// <param name="again">One that was refused is tried anew.</param>
    public HostedExpert Ensure(ExpertSpec spec, bool again = false)
    {
        lock (_gate)
        {
            if (Keep(spec) is not { } expert || expert is { Machine: null, State: ExpertState.Unloaded } || (again && expert is { Machine: null, IsRefused: true }))
                return Replace(Find(spec.Id), spec, isWanted: true);
            expert.IsWanted = true;
            expert.Machine?.Order(MachineOrder.Load);
            return expert;
        }
    }

    /// <summary>Has the expert downloaded and its header read, in the background. One that is loaded stays so.</summary>
    /// <param name="again">One that was refused is tried anew, and one whose file has changed is read anew.</param>
    public HostedExpert Inspect(ExpertSpec spec, bool again = true)
    {
        lock (_gate)
        {
            if (Keep(spec) is not { } expert || (again && expert.Machine is null && (expert.IsRefused || IsOutdated(expert))))
                return Replace(Find(spec.Id), spec, isWanted: false);
            if (again)
                expert.Machine?.Order(MachineOrder.Inspect);
            return expert;
        }
    }

    /// <summary>
    /// Frees its memory in the background, or ends its loading, unless it is in use: another router may have asked it. It is <see cref="ExpertState.Draining"/> until
    /// the memory is free.
    /// </summary>
    /// <returns>The expert after a moment, in which most are freed; null: it is not here.</returns>
    public async Task<HostedExpert?> UnloadAsync(ExpertId id)
    {
        HostedExpert? expert;
        lock (_gate)
        {
            expert = Find(id);
            if (expert?.Machine is { } machine)
                machine.Order(MachineOrder.Unload);
            else if (expert is { HoldsMemory: false })
                expert.IsWanted = false;
            else if (expert is { IsInUse: false } && !_draining)
                (expert = Replace(expert, expert.Spec, isWanted: false)).WasEvicted = true;
        }
        if (expert is not null)
            await expert.SettleAsync(options.Value.StepTurn);
        return expert;
    }

    /// <summary>The expert of this specification, which stays here from now on. To be called under the lock.</summary>
    private HostedExpert? Keep(ExpertSpec spec)
    {
        if (_experts.GetValueOrDefault(spec.Id) is not { } expert || expert.Spec != spec)
            return null;
        expert.Touch();
        expert.IsLeaving = false;
        return expert;
    }

    private bool IsOutdated(HostedExpert expert) => expert is { State: ExpertState.Unloaded, Card: { Weights: { } weights } card }
        && (FileStamp.Of(card.ModelPath).Id != weights.Id || ProjectorSearch.Find(expert.Spec, roots, hub) != expert.Projector);

    /// <summary>To be called under the lock.</summary>
    private HostedExpert Replace(HostedExpert? old, ExpertSpec spec, bool isWanted)
    {
        var expert = _experts[spec.Id] = new HostedExpert(spec, time, old)
        {
            IsWanted = isWanted,
            Memory = spec.Source.Machine is null ? old?.Memory ?? new(SystemMemory.Here.Id, budget.Bytes) : null,
            Computer = spec.Source.Machine is null ? old?.Computer ?? OwnComputer.With(null) : null,
            KeepAlive = spec.KeepAlive ?? options.Value.ParseKeepAlive(),
        };
        if (_draining)
            expert.BeginDrain();
        else
            expert.Loading = Task.Run(() => BringUpAsync(expert, old));
        return expert;
    }

    /// <summary>Unloads and forgets it, if it is here.</summary>
    public async Task RemoveAsync(ExpertId id)
    {
        HostedExpert? expert;
        lock (_gate)
            if (!_experts.Remove(id, out expert))
                return;
        await FreeAsync(expert);
    }

    /// <summary>Its actor goes elsewhere: it is unloaded once no router has a stream to it, which is when it is ready there, unless the actor comes back before.</summary>
    public async Task LeaveAsync(ExpertId id)
    {
        if (Find(id) is not { } expert)
            return;
        expert.IsLeaving = true;
        await GoAsync(expert);
    }

    public async Task OnStreamClosedAsync(HostedExpert expert)
    {
        expert.OnStreamClosed();
        await GoAsync(expert);
    }

    /// <summary>Whether nothing is being loaded; a download takes no processor from others.</summary>
    public bool IsAtRest
    {
        get
        {
            lock (_gate)
                return _experts.Values.All(e => e.Loading.IsCompleted || e.IsFetching);
        }
    }

    /// <summary>Refuses new sessions, waits for the running steps within <see cref="WorkerOptions.DrainTimeout"/> and unloads everything.</summary>
    public async Task DrainAsync()
    {
        HostedExpert[] experts;
        lock (_gate)
        {
            _draining = true;
            experts = [.. _experts.Values];
        }
        using var deadline = new CancellationTokenSource(options.Value.DrainTimeout, time);
        try
        {
            await Task.WhenAll(experts.Select(e => e.DrainAsync(deadline.Token)));
        }
        catch (OperationCanceledException)
        {
            LogDrainTimedOut(options.Value.DrainTimeout);
        }
        await Task.WhenAll(experts.Select(e => RemoveAsync(e.Spec.Id)));
    }

    /// <summary>SIGTERM: drained before the server stops listening, so that what runs can still be answered.</summary>
    Task IHostedLifecycleService.StoppingAsync(CancellationToken cancellationToken) => DrainAsync();

    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Unloads experts whose actor has moved on without a word: its sidecar died, say.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(options.Value.OrphanTimeout / 10, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            HostedExpert[] orphans;
            lock (_gate)
                orphans = [.. _experts.Values.Where(e => e.Unused > options.Value.OrphanTimeout)];
            foreach (var orphan in orphans)
            {
                if (orphan.Spec.Source.Machine is null)
                    LogOrphan(orphan.Spec.Id, orphan.Unused);
                await RemoveAsync(orphan.Spec.Id);
            }
        }
    }

    private async Task GoAsync(HostedExpert expert)
    {
        lock (_gate)
            if (expert is not { IsLeaving: true, HasStreams: false } || Find(expert.Spec.Id) != expert || !_experts.Remove(expert.Spec.Id))
                return;
        await FreeAsync(expert);
    }

    private void OnChanged() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    [LoggerMessage(LogLevel.Information, "Expert {Expert} is loaded: {MiB} MiB, in {Milliseconds:0} ms")]
    private partial void LogLoaded(ExpertId expert, long miB, double milliseconds);

    [LoggerMessage(LogLevel.Warning, "Memory limits the context of expert {Expert} to {Tokens} tokens. "
        + "Raise Mesh__Worker__MemoryBudget (now {Budget}), set Mesh__Inference__CacheType=q8_0, or use a smaller model.")]
    private partial void LogShortContext(ExpertId expert, int tokens, string budget);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} reads text, but no images: {Reason}")]
    private partial void LogProjectorRefused(ExpertId expert, string reason);

    [LoggerMessage(LogLevel.Debug, "Expert {Expert} is ready on the machine {Machine}")]
    private partial void LogReached(ExpertId expert, string machine);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} failed to load: {Reason}")]
    private partial void LogRefused(ExpertId expert, string reason, Exception? fault);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} is unloaded")]
    private partial void LogUnloaded(ExpertId expert);

    [LoggerMessage(LogLevel.Error, "Unloading expert {Expert} failed")]
    private partial void LogUnloadFailed(ExpertId expert, Exception fault);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} has not been used on this worker for {Unused}")]
    private partial void LogOrphan(ExpertId expert, TimeSpan unused);

    [LoggerMessage(LogLevel.Warning, "Cancelling the steps that are still running after {Timeout}")]
    private partial void LogDrainTimedOut(TimeSpan timeout);
}
