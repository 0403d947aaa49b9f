using Mesh.Accounts.Usage.Storage;

namespace Mesh.Accounts.Usage;

/// <summary>What a request needs of its key's budget.</summary>
/// <param name="Early">
/// Set for several answers, before their prompt is known. So many tokens must be free, unless nothing is reserved. It gets no more than is free.
/// </param>
public readonly record struct Admission(long? Early)
{
    /// <summary>Some of it must be free. So only the last request that is admitted can overshoot it.</summary>
    public static Admission Any => default;
}

/// <summary>One router's view of all usage: what the store last said, what is not yet written, and what runs. No I/O. Safe for concurrent use.</summary>
public sealed class UsageTracker(TimeProvider time)
{
    /// <summary>Of counters that wait for the store. Beyond it, a user's further models share one counter.</summary>
    private const int MaxUnwritten = 50_000;

    /// <summary>For so long after a user's request, the router reserves tokens for the next.</summary>
    private static readonly TimeSpan ActiveTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Account> _accounts = [];
    private Dictionary<Counter, Counts> _unwritten = [];
    private Dictionary<string, Standing>? _stored;
    private UsageBatch? _sent;
    private int _storedDay;
    private long _batches;

    /// <summary>The store has been read at least once.</summary>
    public bool IsLoaded => Volatile.Read(ref _stored) is not null;

    public bool IsIdle
    {
        get
        {
            lock (_gate)
                return _accounts.Count == 0 && _unwritten.Count == 0 && _sent is null;
        }
    }

    private int Today => UsageTable.DayOf(time.GetUtcNow());

    public long SpentBy(string user)
    {
        lock (_gate)
        {
            foreach (var charge in _accounts.GetValueOrDefault(user)?.Running ?? [])
                Collect(charge);
            return Spent(user);
        }
    }

    /// <summary>The tokens of the budget that are neither spent nor reserved by running requests. It can be negative.</summary>
    public long FreeOf(string user, long limit)
    {
        lock (_gate)
            return limit - SpentBy(user) - (_accounts.GetValueOrDefault(user)?.Running.Sum(one => one.Reserved) ?? 0) - StandingOf(user).Others;
    }

    /// <summary>Begins to count a request, and reserves <paramref name="size"/> tokens for it.</summary>
    /// <param name="needsGrant">Only what the store has granted to this router may be given out.</param>
    /// <returns>False: the budget is spent or reserved.</returns>
    public bool TryAdmit(Charge charge, long size, Admission admission, bool needsGrant)
    {
        lock (_gate)
        {
            if (!_accounts.TryGetValue(charge.User, out var account))
                account = _accounts[charge.User] = new();
            (account.Limit, account.AskedAt) = (charge.Limit, time.GetTimestamp());
            if (charge.Limit is { } limit)
            {
                // Early requests do not wait for each other, or none of them would start.
                var reserved = account.Running.Where(one => !(charge.IsEarly && one.IsEarly)).Sum(one => one.Reserved);
                var free = (needsGrant && !charge.IsEarly ? CeilingOf(charge.User, account, limit) : limit) - Spent(charge.User) - reserved;
                var held = reserved + (needsGrant ? StandingOf(charge.User).Others : 0);
                var left = limit - Spent(charge.User) - held;
                if (free <= 0 || (held > 0 && admission.Early > left))
                    return false;
                charge.Size = Math.Min(size, admission.Early is null ? limit : left);
            }
            (charge.IsEarly, charge.IsAdmitted) = (admission.Early is not null, admission.Early is null);
            account.Running.Add(charge);
            return true;
        }
    }

    public void Shrink(Charge charge, long size)
    {
        lock (_gate)
            charge.Size = Math.Min(charge.Size, size);
    }

    /// <summary>Counts the rest of a request, and frees its reservation.</summary>
    /// <returns>False: it was not running.</returns>
    public bool End(Charge charge)
    {
        lock (_gate)
        {
            if (_accounts.GetValueOrDefault(charge.User)?.Running.Contains(charge) != true)
                return false;
            Collect(charge);
            return _accounts[charge.User].Running.Remove(charge);
        }
    }

    /// <summary>What the next exchange sends. A batch that was not acknowledged comes again, unchanged.</summary>
    /// <param name="reserves">Whether to claim tokens for later requests.</param>
    /// <returns>With the batch, whether it has all that was counted.</returns>
    public (UsageBatch? Batch, bool IsAll, List<Claim> Claims) BeginExchange(bool reserves)
    {
        lock (_gate)
        {
            foreach (var charge in _accounts.Values.SelectMany(account => account.Running))
                Collect(charge);
            if (_sent is null && _unwritten.Count > 0)
                (_sent, _unwritten) = (new(++_batches, _unwritten), []);
            List<Claim> claims = [];
            foreach (var (user, account) in _accounts)
            {
                var (isActive, running) = (time.GetElapsedTime(account.AskedAt) < ActiveTime, account.Running.Sum(one => one.Reserved));
                if (reserves && account.Limit is { } limit && (isActive || running > 0))
                {
                    // The reply may grant less than before. Until it comes, only what is kept may be given out.
                    var (taken, ceiling) = (Spent(user) + running, CeilingOf(user, account, limit));
                    var kept = isActive ? Math.Max(0, ceiling - taken) / 2 : 0;
                    account.Ceiling = Math.Min(ceiling, taken + Math.Max(kept, 1));
                    claims.Add(new(user, limit, running, kept, isActive));
                }
                else if (account.Running.Count == 0 && account.Unstored.Count == 0)
                    _accounts.Remove(user);
            }
            return (_sent, _unwritten.Count == 0, claims);
        }
    }

    /// <summary>The store has the batch, and these are its figures for that day.</summary>
    public void EndExchange(Dictionary<string, Standing> standings, int day)
    {
        lock (_gate)
        {
            (_stored, _storedDay, _sent) = (standings, day, null);
            foreach (var account in _accounts.Values)
                (account.Unstored, account.Ceiling) = ([], null);
            foreach (var (counter, counts) in _unwritten)
                _accounts[counter.User].Add(counter.Day, counts.Tokens);
        }
    }

    private Standing StandingOf(string user) =>
        (_stored?.GetValueOrDefault(user) ?? default) is var standing && _storedDay == Today ? standing : standing with { Spent = 0 };

    private long Spent(string user) => StandingOf(user).Spent + (_accounts.GetValueOrDefault(user)?.Unstored.GetValueOrDefault(Today) ?? 0);

    /// <summary>
    /// What the user's spent tokens and this router's reservations may add up to. It is one token above them even without a grant,
    /// so a lone request needs no call to the store.
    /// </summary>
    private long CeilingOf(string user, Account account, long limit)
    {
        var (spent, others, running, granted) = StandingOf(user);
        return Math.Min(Math.Min(limit - others, spent + running + Math.Max(granted, 1)), account.Ceiling ?? limit);
    }

    private void Collect(Charge charge)
    {
        var (model, counts) = charge.Read();
        if (counts == charge.Counted)
            return;
        var (counter, added) = (new Counter(charge.Day ??= Today, charge.User, charge.Key, model), counts - charge.Counted);
        if (_unwritten.Count >= MaxUnwritten && !_unwritten.ContainsKey(counter))
            counter = counter with { Model = "" };
        _unwritten[counter] = _unwritten.GetValueOrDefault(counter) + added;
        _accounts[charge.User].Add(counter.Day, added.Tokens);
        charge.Counted = counts;
    }

    private sealed class Account
    {
        public HashSet<Charge> Running { get; } = [];

        /// <summary>By day, the tokens that the store's last reply lacks.</summary>
        public Dictionary<int, long> Unstored { get; set; } = [];

        public long? Limit { get; set; }

        /// <summary>Set during an exchange.</summary>
        public long? Ceiling { get; set; }

        public long AskedAt { get; set; }

        public void Add(int day, long tokens) => Unstored[day] = Unstored.GetValueOrDefault(day) + tokens;
    }
}
