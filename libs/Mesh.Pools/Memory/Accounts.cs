using Mesh.Contracts.Experts;

namespace Mesh.Pools.Memory;

/// <summary>
/// The accounts of all machines, and the requests that wait for memory. Only the machines that have changed are settled, so a change costs the same in a mesh of
/// any size. Used under the lock of <see cref="Residency"/>.
/// </summary>
/// <param name="onExpiry">Gets the name of a machine on which an expert's time is up.</param>
/// <param name="onGranted">May change further machines.</param>
internal sealed class Accounts(TimeProvider time, TimerCallback onExpiry, Action<Hold> onGranted) : IDisposable
{
    private readonly Dictionary<string, MachineAccount> _machines = [];
    private readonly List<MachineAccount> _changed = [];

    /// <summary>The experts that have to go for a waiting request. Only valid during <see cref="Settle"/>.</summary>
    private readonly HashSet<Resident> _closed = [];

    private bool _isDisposed;

    /// <summary>The machine's account, which the next <see cref="Settle"/> looks at.</summary>
    public MachineAccount Open(string machine)
    {
        if (!_machines.TryGetValue(machine, out var account))
            _machines[machine] = account = new(machine, time, onExpiry);
        if (!account.IsChanged)
            _changed.Add(account);
        account.IsChanged = true;
        return account;
    }

    public MachineAccount? Open(Resident resident) => resident.Machine is { } own ? Open(own.Machine) : null;

    /// <summary>Follows a report, which may name another machine or none.</summary>
    /// <param name="counts">False: it was removed or replaced.</param>
    public void Place(Resident resident, bool counts)
    {
        var (old, now) = (resident.Account, Open(resident));
        if (now is not null)
            foreach (var hold in resident.Waiting)
                Link(hold, now);
        if ((resident.Account = counts ? now : null) == old)
            return;
        if (old is not null)
            Open(old.Name).Remove(resident);
        resident.Account?.Add(resident);
    }

    public void Enqueue(Hold hold)
    {
        hold.IsWaiting = true;
        foreach (var resident in hold.Experts)
        {
            resident.Waiting.Add(hold);
            if (Open(resident) is { } account)
                Link(hold, account);
        }
        if (hold.Accounts.Count == 0)
            Grant(hold);
    }

    public void GrantIfFree(Hold hold)
    {
        foreach (var (account, budget, wanted) in NeedsOf(hold))
            if (!account.HasSpareRoom(budget, wanted, hold.Demand))
                return;
        Grant(hold);
    }

    public void Withdraw(Hold hold)
    {
        if (hold.IsWaiting)
            Dequeue(hold);
        else if (hold.IsGranted)
            foreach (var resident in hold.Experts)
            {
                resident.Release(hold);
                Open(resident);
            }
        hold.IsGranted = false;
    }

    public void Settle()
    {
        // An expert that was never loaded leaves at once, which may be just what a request waits for.
        for (var waiting = Concerned(); waiting.Count > 0 && Admit(waiting);)
            waiting.RemoveAll(hold => !hold.IsWaiting);
        foreach (var account in _changed)
        {
            account.IsChanged = false;
            account.Restore();
            account.Trim();
            account.CheckRoom();
            if (!_isDisposed)
                account.Expire();
            account.UpdateClosed(_closed);
            if (account.IsEmpty && _machines.Remove(account.Name))
                account.Dispose();
        }
        _changed.Clear();
        _closed.Clear();
    }

    public void Dispose()
    {
        _isDisposed = true;
        foreach (var account in _machines.Values)
            account.Dispose();
    }

    private static void Link(Hold hold, MachineAccount account)
    {
        if (account.Waiting.Add(hold))
            hold.Accounts.Add(account);
    }

    private void Dequeue(Hold hold)
    {
        hold.IsWaiting = false;
        foreach (var resident in hold.Experts)
            resident.Waiting.Remove(hold);
        foreach (var account in hold.Accounts)
            Open(account.Name).Waiting.Remove(hold);
        hold.Accounts.Clear();
    }

    /// <summary>The holds that wait for a changed machine, and those that compete with them on their other machines, in the order of arrival. Flex requests come last.</summary>
    private List<Hold> Concerned()
    {
        var holds = new HashSet<Hold>();
        for (var i = 0; i < _changed.Count; i++)
            foreach (var hold in _changed[i].Waiting)
                if (holds.Add(hold))
                    hold.Accounts.ForEach(account => Open(account.Name));
        return [.. holds.OrderBy(hold => (hold.Demand.Requester.IsFlex, hold.Ticket))];
    }

    /// <returns>Whether memory has become free.</returns>
    private bool Admit(List<Hold> waiting)
    {
        // What an earlier request waits for is not given to a later one.
        var claimed = new HashSet<MachineMemory>();
        _closed.Clear();
        foreach (var hold in waiting)
        {
            var mustWait = hold.Experts.Any(r => (_closed.Contains(r) && hold.Ticket > r.OpenUntil) || hold.Ticket > r.OutdatedAt);
            foreach (var (account, budget, wanted) in mustWait ? [] : NeedsOf(hold))
            {
                var isFirst = !claimed.Contains(budget);
                if (isFirst && account.MakeRoomOnGpus(budget, wanted))
                {
                    claimed.Add(budget);
                    mustWait = true;
                    continue;
                }
                if (Array.TrueForAll(wanted, r => r.IsIn && r.With(hold.Demand) == r.With(0)))
                    continue;
                var fits = !Array.Exists(wanted, r => r.IsLeaving) && account.BytesOn(budget, wanted, hold.Demand) <= budget.BudgetBytes;
                if (fits && (isFirst || Array.TrueForAll(wanted, r => r.IsIn && hold.Ticket <= r.OpenUntil)))
                    continue;
                if (hold.Demand.Requester.IsFlex && account.NeedsBusyRoom(budget, wanted, hold.Demand))
                {
                    mustWait = true;
                    continue;
                }
                var victims = isFirst ? account.MakeRoom(budget, wanted, hold.Demand) : [];
                if (victims.Exists(r => !r.TakesMemory))
                    return true;
                // With nothing left to wait for, the worker's own check has the last word.
                if (isFirst && victims.Count == 0 && !account.IsFreeing(budget))
                    continue;
                _closed.UnionWith(victims);
                claimed.Add(budget);
                mustWait = true;
            }
            if (!mustWait)
                Grant(hold);
        }
        return false;
    }

    /// <summary>Each budget that the hold counts against, with its experts there.</summary>
    private IEnumerable<(MachineAccount, MachineMemory, Resident[])> NeedsOf(Hold hold) =>
        from here in hold.Experts.Where(r => r.Machine is not null).GroupBy(r => r.Machine!.Machine)
        let account = Open(here.Key)
        from budget in account.BudgetsOver([.. here.Select(r => r.Machine!)])
        select (account, budget, here.Where(r => budget.Covers(r.Machine!)).ToArray());

    private void Grant(Hold hold)
    {
        Dequeue(hold);
        foreach (var resident in hold.Experts)
            resident.Grant(hold);
        hold.IsGranted = true;
        onGranted(hold);
        if (hold.OnlyLoads)
            Withdraw(hold);
    }
}
