using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;

namespace Mesh.Pools.Memory;

/// <summary>What one machine holds, and who waits for it. Its workers may have different budgets. Used under the lock of <see cref="Residency"/>.</summary>
internal sealed class MachineAccount(string name, TimeProvider time, TimerCallback onExpiry) : IDisposable
{
    /// <summary>A timer takes 49 days at most, and waking early does no harm.</summary>
    private static readonly TimeSpan MaxSleep = TimeSpan.FromDays(1);

    /// <summary>How often a replica whose time is up is looked at while it answers other routers.</summary>
    private static readonly TimeSpan Recheck = TimeSpan.FromSeconds(1);

    /// <summary>A KV cache grows by so many tokens at a time.</summary>
    private const int CacheStep = 1024;

    private readonly List<Resident> _residents = [];
    private ITimer? _expiry;

    public string Name => name;

    public List<Copy> Copies { get; } = [];

    /// <summary>Those that need one of its experts, or did before that moved.</summary>
    public HashSet<Hold> Waiting { get; } = [];

    /// <summary>It has changed and is yet to be settled.</summary>
    public bool IsChanged { get; set; }

    public bool IsEmpty => _residents.Count + Copies.Count + Waiting.Count == 0;

    public List<Copy> CopiesOnGpus => Copies.FindAll(c => c.GpuBytes > 0);

    /// <summary>In the order of registration, which decides between experts that are equally old.</summary>
    public void Add(Resident resident) => _residents.Insert(_residents.FindLastIndex(other => other.Number < resident.Number) + 1, resident);

    public void Remove(Resident resident) => _residents.Remove(resident);

    /// <summary>These, and the larger ones of the machine's other workers.</summary>
    public MachineMemory[] BudgetsOver(MachineMemory[] budgets) =>
        [.. budgets.Union(_residents.Where(r => r.TakesMemory && Array.Exists(budgets, r.Machine!.Covers)).Select(r => r.Machine!))];

    /// <summary>What counts against the budget now, and these experts with one more request.</summary>
    /// <param name="isLeftOut">Null: none is.</param>
    public long BytesOn(MachineMemory budget, Resident[] wanted, Demand demand, Predicate<Resident>? isLeftOut = null) =>
        Footprint.Sum(On(budget).Where(r => r.TakesMemory && isLeftOut?.Invoke(r) != true).Except(wanted).Select(r => r.With(0)).Concat(wanted.Select(r => r.With(demand))))
        + Copies.Where(c => budget.Covers(c.Machine)).Sum(c => c.Bytes);

    /// <summary>Whether it can be loaded into free memory that nobody waits for. Idle further replicas give way to an expert's first one.</summary>
    public bool HasRoomFor(Resident resident) => Waiting.Count == 0 && Array.TrueForAll(
        BudgetsOver([resident.Machine!]), budget => BytesOn(budget, [resident], 0, other => !resident.IsFurther && other is { IsFurther: true, IsIdle: true }) <= budget.BudgetBytes);

    /// <summary>Whether a request fits without any expert having to leave, now or once the caches have grown.</summary>
    public bool HasSpareRoom(MachineMemory budget, Resident[] wanted, Demand demand)
    {
        if (Waiting.Count > 0 || Array.Exists(wanted, r => r.IsLeaving))
            return false;
        // A worker keeps a lone model within the budget by itself.
        if (wanted.Length == 1 && Copies.Count == 0 && !_residents.Except(wanted).Any(r => r.TakesMemory))
            return BytesOn(budget, wanted, demand) <= budget.BudgetBytes;
        // Its tokens come on top of the conversations in the caches.
        var growth = demand.Tokens == 0 ? 0 : wanted.Sum(r => (demand.Tokens + CacheStep) * r.Facts!.Model!.BytesPerToken);
        return BytesOn(budget, wanted, demand with { Tokens = 0 }) + growth <= budget.BudgetBytes
            && (Array.TrueForAll(wanted, r => r.IsIn || r.WholeOnGpu.Bytes == 0) || Gpus(wanted).FitsWhole);
    }

    /// <summary>Whether the model fits beside those that the workers have now. Caches are left out: where a request alone is too large, the worker has the last word.</summary>
    public bool CanLoadNow(Resident resident) => Array.TrueForAll(BudgetsOver([resident.Machine!]), budget =>
    {
        var copies = Copies.FindAll(c => budget.Covers(c.Machine));
        var others = On(budget).Where(r => r.IsAtWorker && r != resident).ToList();
        if (others.Count + copies.Count == 0 || Footprint.Sum(others.Append(resident).Select(r => Footprint.Of(r.Facts!, 0))) + copies.Sum(c => c.Bytes) <= budget.BudgetBytes)
            return true;
        copies.ForEach(c => c.Recall());
        return false;
    });

    /// <summary>For the replicas that wait for others to leave.</summary>
    public void CheckRoom()
    {
        foreach (var resident in _residents)
            if (resident is { IsIn: true, LacksMemory: true })
                resident.CheckRoom();
    }

    public void UpdateClosed(HashSet<Resident> victims)
    {
        foreach (var resident in _residents)
            resident.UpdateClosed(victims.Contains(resident));
    }

    /// <summary>The workers of a machine share its GPUs, whatever their budgets are.</summary>
    public GpuRoom Gpus(Resident[] wanted) => new(_residents, wanted);

    public bool IsFreeing(MachineMemory budget) => On(budget).Any(r => r.IsLeaving) || Copies.Exists(c => budget.Covers(c.Machine));

    /// <summary>Whether <see cref="MakeRoom"/> would choose an expert that is in use.</summary>
    public bool NeedsBusyRoom(MachineMemory budget, Resident[] wanted, Demand demand) =>
        Eviction.Choose(Staying(budget), wanted, demand, budget.BudgetBytes).Exists(r => r.IsHeld || r.AnswersOtherRouters);

    /// <returns>The experts that have to go. The idle ones are on their way.</returns>
    public List<Resident> MakeRoom(MachineMemory budget, Resident[] wanted, Demand demand)
    {
        foreach (var copy in Copies.Where(c => budget.Covers(c.Machine)))
            copy.Recall();
        var victims = Eviction.Choose(Staying(budget), wanted, demand, budget.BudgetBytes);
        victims.FindAll(r => !r.IsHeld).ForEach(r => r.LeaveFor(wanted));
        return victims;
    }

    /// <returns>Whether GPU memory is being freed that the request should wait for.</returns>
    public bool MakeRoomOnGpus(MachineMemory budget, Resident[] wanted) =>
        GpuRoom.IsNeeded(wanted) && (RecallFromGpus(budget, wanted)
            || Gpus(wanted).Make(r => r.IsIdle && !r.AnswersOtherRouters, r => time.GetElapsedTime(r.UnusedSince)));

    /// <summary>Unloads idle experts where a budget is exceeded.</summary>
    public void Trim()
    {
        // A replica may move here after its request was granted. Waiting requests then keep nobody in, or both would wait for each other.
        var isNeeded = _residents.Exists(r => r is { IsIn: true, IsHeld: true, IsAtWorker: false });
        foreach (var budget in _residents.Where(r => r.IsIn).Select(r => r.Machine!).Distinct().ToArray())
            if (BytesOn(budget, [], 0) > budget.BudgetBytes)
                Eviction.Choose(Staying(budget), [], 0, budget.BudgetBytes).FindAll(r => isNeeded ? !r.IsHeld : r.IsIdle)
                    .ForEach(r => r.LeaveFor(Staying(budget).OrderByDescending(other => other.LastTicket)));
    }

    /// <summary>Loads again what the checks have pushed out, once their copies are freed. It takes only free memory.</summary>
    public void Restore()
    {
        if (Copies.Count > 0 || _residents.Exists(static r => r.IsOnTrial))
            return;
        foreach (var resident in _residents)
            if (resident is { Displaced: { } was, TakesMemory: false })
            {
                resident.Displaced = null;
                if (!resident.CanLoad || !HasRoomFor(resident))
                    continue;
                resident.Enter();
                resident.AskedKeepAlive = was.KeepAlive;
            }
    }

    /// <summary>Unloads the experts whose time is up, and sets the timer for the next.</summary>
    public void Expire()
    {
        foreach (var resident in _residents.Where(r => r is { IsIn: true, OutdatedAt: not null, IsHeld: false }))
        {
            resident.Reloads = resident.KeepAlive != TimeSpan.Zero && !resident.Facts!.AwaitsUnload;
            resident.Leave();
        }
        TimeSpan? next = null;
        foreach (var resident in _residents.Where(r => r is { IsIn: true, GivesWay: true, IsIdle: true }))
            resident.Leave();
        foreach (var resident in _residents.Where(r => r is { IsIn: true, IsReady: true, KeepAlive: not null, IsIdle: true }))
            if (TimeLeft(resident) is { Ticks: > 0 } left)
                next = left > (next ?? MaxSleep) ? next ?? MaxSleep : left;
            else
                resident.Leave(new(LoadReason.Expired));
        if (next is not null)
            _expiry ??= CreateTimer();
        _expiry?.Change(next is { } due ? due + TimeSpan.FromMilliseconds(1) : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public TimeSpan TimeLeft(Resident resident) => resident.AnswersOtherRouters && resident.KeepAlive < Recheck ? Recheck
        : resident.KeepAlive!.Value - time.GetElapsedTime(resident.UnusedSince);

    public void Dispose() => _expiry?.Dispose();

    /// <summary>It must not keep the context of the request that happens to create it.</summary>
    private ITimer CreateTimer()
    {
        using (ExecutionContext.SuppressFlow())
            return time.CreateTimer(onExpiry, name, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <returns>Whether second copies are leaving the GPUs, because experts that are not loaded need the room.</returns>
    private bool RecallFromGpus(MachineMemory budget, Resident[] wanted)
    {
        var copies = CopiesOnGpus;
        if (Array.TrueForAll(wanted, r => r.IsIn) || Gpus(wanted).Bytes + copies.Sum(c => c.GpuBytes) <= budget.GpuBytes)
            return false;
        copies.ForEach(c => c.Recall());
        return copies.Exists(c => c.CanBeRecalled);
    }

    private IEnumerable<Resident> On(MachineMemory budget) => _residents.Where(r => budget.Covers(r.Machine!));

    private Resident[] Staying(MachineMemory budget) => [.. On(budget).Where(r => r.IsIn)];
}
