using Mesh.Accounts.Usage.Storage;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Platform.Keys;
using Mesh.Pools.Metering;
using Mesh.Store;

namespace Mesh.Accounts.Usage;

/// <summary>
/// Admits requests by their keys' budgets, and exchanges the <see cref="UsageTracker"/> with the store in the background.
/// A request that finds the rest of a budget reserved waits, because most answers are much shorter than they may be. Safe for concurrent use.
/// </summary>
public sealed class Budgets(Database database, TimeProvider time, ILogger<Budgets> log) : SharedLoop(TimeSpan.FromSeconds(1), time, log)
{
    private const int MaxWaiting = 512;

    /// <summary>By so many tokens, a request's prompts may exceed what is left. So a usual request can spend the last of a budget.</summary>
    private const int MaxPromptExcess = 8192;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10), StoreTimeout = TimeSpan.FromSeconds(5), RetryAfter = TimeSpan.FromSeconds(5);

    private readonly TimeProvider _time = time;
    private readonly UsageTracker _usage = new(time);
    private readonly string _router = $"{Guid.NewGuid():n}";
    private readonly Dictionary<string, int> _waiting = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isNeeded, _isStale, _isStopping, _isResting = true;
    private bool _hasClaims;
    private int _trimmedDay;

    /// <summary>Until the next midnight in UTC.</summary>
    public TimeSpan UntilReset => TimeSpan.FromDays(1) - _time.GetUtcNow().UtcDateTime.TimeOfDay;

    /// <summary>The requests that wait for a reservation.</summary>
    public int Waiting
    {
        get
        {
            lock (_waiting)
                return _waiting.Values.Sum();
        }
    }

    /// <summary>As <see cref="Waiting"/>, of one user.</summary>
    public int WaitingOf(string user) => CountWaiting(user, 0);

    protected override bool FlushesAtStop => true;

    protected override bool MayRest
    {
        get
        {
            // Set first, so that a request that comes in between wakes the loop.
            _isResting = true;
            return _isResting = !database.IsShared && _usage.IsIdle;
        }
    }

    /// <returns>Null: the store has not been read yet.</returns>
    public long? LeftOf(string user, long limit) => _usage.IsLoaded ? Math.Max(0, limit - _usage.SpentBy(user)) : null;

    /// <inheritdoc cref="UsageTracker.FreeOf"/>
    public long FreeOf(Charge charge) => _usage.FreeOf(charge.User, charge.Limit ?? long.MaxValue);

    /// <summary>Only the first call after a start waits for the store.</summary>
    /// <returns>False: it is down, and has never been read.</returns>
    public async ValueTask<bool> LoadAsync(CancellationToken cancellationToken)
    {
        _isNeeded = true;
        return _usage.IsLoaded || (!IsFailing && await RunRoundAsync(StoreTimeout, cancellationToken)) || _usage.IsLoaded;
    }

    /// <inheritdoc cref="RequireAsync(string, string, long, CancellationToken)"/>
    public ValueTask RequireAsync(MeshIdentity identity, CancellationToken cancellationToken) =>
        identity.Key is { Limits.TokensPerDay: { } limit } key ? RequireAsync(identity.Caller.Id, key.Name, limit, cancellationToken) : default;

    /// <exception cref="ApiException">Busy: the budget is spent.</exception>
    /// <exception cref="StateStoreException">This router cannot know.</exception>
    private async ValueTask RequireAsync(string user, string key, long limit, CancellationToken cancellationToken)
    {
        if (!await LoadAsync(cancellationToken))
            throw new StateStoreException($"This router cannot read how much of its budget the API key '{key}' has used.");
        if (_usage.SpentBy(user) is var spent && spent >= limit)
            throw new ApiException(ErrorKind.Busy, $"The API key '{key}' has used {spent} of its {limit} tokens per day. "
                + "The budget resets at 00:00 UTC.", code: HttpErrors.QuotaSpent)
            {
                RetryAfter = UntilReset,
            };
    }

    /// <exception cref="ApiException">Busy: the request's prompts alone would overshoot its budget by far.</exception>
    public void RequireRoom(Charge charge, long promptTokens)
    {
        if (charge.Limit is { } limit && LeftOf(charge.User, limit) is { } left && promptTokens > left + MaxPromptExcess)
            throw new ApiException(ErrorKind.Busy, $"This request has {promptTokens} prompt tokens, but the API key '{charge.Key}' has only "
                + $"{left} of its {limit} tokens per day left. Send less at once. The budget resets at 00:00 UTC.", code: HttpErrors.QuotaSpent)
            {
                RetryAfter = UntilReset,
            };
    }

    /// <summary>Returns when the request may use <paramref name="size"/> tokens. <see cref="EndAsync"/> must follow.</summary>
    /// <param name="onWait">Is called once if it has to wait.</param>
    /// <inheritdoc cref="RequireAsync(MeshIdentity, CancellationToken)"/>
    public async Task AdmitAsync(
        Charge charge, long size, Admission admission, IRequestMeter? meter, Func<Task>? onWait, CancellationToken cancellationToken)
    {
        if (charge.Limit is { } limit)
            await RequireAsync(charge.User, charge.Key, limit, cancellationToken);
        if (TryAdmit(charge, size, admission))
            return;
        using (meter.Measure(RequestPhase.Budget))
            await WaitAsync(charge, size, admission, onWait, cancellationToken);
    }

    public void Shrink(Charge charge, long size)
    {
        _usage.Shrink(charge, size);
        Signal();
    }

    /// <summary>With a budget, it waits for the write, so that no restart gives back what a client has received. It may be called twice.</summary>
    public async Task EndAsync(Charge charge)
    {
        if (!_usage.End(charge) || charge.Limit is null)
            return;
        Signal();
        if (charge.Counted.Tokens > 0 && !IsFailing && !_isStopping)
            await RunRoundAsync(StoreTimeout, CancellationToken.None);
    }

    /// <summary>Writes what this router has counted, unless the store is down.</summary>
    public Task FlushAsync(CancellationToken cancellationToken) => IsFailing ? Task.CompletedTask : RunRoundAsync(StoreTimeout, cancellationToken);

    /// <summary>After the counters were changed past this router's book.</summary>
    public Task ReloadAsync(CancellationToken cancellationToken)
    {
        _isStale = true;
        return FlushAsync(cancellationToken);
    }

    public override Task StopAsync(CancellationToken cancellationToken)
    {
        _isStopping = true;
        return base.StopAsync(cancellationToken);
    }

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (!await ExchangeAsync(cancellationToken))
            {
                // An earlier batch had to be sent first.
            }
        }
        finally
        {
            Signal();
        }
    }

    /// <returns>False: there is more to write.</returns>
    private async Task<bool> ExchangeAsync(CancellationToken cancellationToken)
    {
        var (batch, isAll, claims) = _usage.BeginExchange(reserves: database.IsShared && !_isStopping);
        var (now, writes) = (_time.GetUtcNow(), batch is not null || claims.Count > 0 || _hasClaims);
        if (!writes && (_isStopping || !(database.IsShared || _isStale || (_isNeeded && !_usage.IsLoaded))))
            return true;
        _isStale = false;
        _hasClaims |= claims.Count > 0;
        var today = UsageTable.DayOf(now);
        _usage.EndExchange(await (writes ? database.WriteAsync(sql =>
        {
            var table = new UsageTable(sql);
            if (batch is not null && _trimmedDay != today)
                table.Trim(now);
            return table.Exchange(_router, batch, claims, now);
        }, cancellationToken) : database.ReadAsync(sql => new UsageTable(sql).ReadStandings(_router, now), cancellationToken)), today);
        (_hasClaims, _trimmedDay) = (claims.Count > 0, batch is null ? _trimmedDay : today);
        return isAll;
    }

    /// <summary>Without the store, a router has all that it knows to be left.</summary>
    public bool TryAdmit(Charge charge, long size, Admission admission)
    {
        var isAdmitted = _usage.TryAdmit(charge, size, admission, needsGrant: database.IsShared && !IsFailing);
        if (_isResting)
        {
            _isResting = false;
            _ = Wake();
        }
        return isAdmitted;
    }

    private async Task WaitAsync(Charge charge, long size, Admission admission, Func<Task>? onWait, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(MaxWait, _time, cancellationToken);
        try
        {
            if (CountWaiting(charge.User, 1) > MaxWaiting)
                throw Reserved(charge);
            _ = Wake();
            await (onWait?.Invoke() ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            while (true)
            {
                var changed = Volatile.Read(ref _changed).Task;
                await RequireAsync(charge.User, charge.Key, charge.Limit!.Value, cancellationToken);
                if (TryAdmit(charge, size, admission))
                    return;
                await changed.WaitAsync(deadline.Token);
            }
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            throw Reserved(charge);
        }
        finally
        {
            CountWaiting(charge.User, -1);
        }
    }

    private static ApiException Reserved(Charge charge) => ApiErrors.Busy(
        $"Running requests of the API key '{charge.Key}' have reserved the rest of its {charge.Limit} tokens per day. "
        + "Try again when they have ended. A lower max_tokens reserves less.", RetryAfter);

    private int CountWaiting(string user, int change)
    {
        lock (_waiting)
        {
            var count = _waiting[user] = _waiting.GetValueOrDefault(user) + change;
            if (count == 0)
                _waiting.Remove(user);
            return count;
        }
    }

    private void Signal() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
