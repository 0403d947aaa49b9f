using Mesh.Contracts.Experts;
using Mesh.Governance.Http;

namespace Mesh.Workers;

/// <summary>The workers as this router knows them, from the list that they keep. One that has failed to answer is away until it does. Safe for concurrent use.</summary>
public sealed class LiveWorkers(IWorkers workers, NodeSleep sleep, TimeProvider time) : IAsyncDisposable
{
    /// <summary>After a change, the list is read so often at the fast pace.</summary>
    private const int FastReads = 10;

    /// <summary>A list that has moved is empty at first. So many reads outlast <see cref="WorkerActorContract.AnnounceInterval"/>, also at the fast pace.</summary>
    private const int MaxMissed = 20;

    private static readonly TimeSpan FastPace = TimeSpan.FromSeconds(1), SlowPace = TimeSpan.FromSeconds(5);

    /// <summary>A call to a worker that is gone does not fail: the sidecar waits for it. A worker that is only late costs a move and a move back.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromMilliseconds(150);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _entries = [];
    private readonly CancellationTokenSource _stop = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IReadOnlyList<WorkerProfile> _all = [];
    private Task? _running, _reading;
    private int _quietReads;

    /// <summary>A worker has come, gone or restarted. The argument is always null, as <see cref="Mesh.Pools.Replicas.IReplicaHost.Changed"/> has it.</summary>
    public event Action<string?>? Changed;

    /// <summary>One that is away has no <see cref="WorkerProfile.Hardware"/>. The list is followed from the first look at it on.</summary>
    public IReadOnlyList<WorkerProfile> All
    {
        get
        {
            if (_running is null)
                lock (_gate)
                    using (ExecutionContext.SuppressFlow())
                        _running ??= Task.Run(RunAsync);
            return _all;
        }
    }

    private CancellationToken Stopping => _stop.Token;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await (_running ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Reads the list now, unless that is under way. Never fails.</summary>
    public Task RefreshAsync()
    {
        lock (_gate)
            return _reading is { IsCompleted: false } ? _reading : _reading = Task.Run(ReadAsync);
    }

    /// <summary>Asks the worker whether it is there. Unless it answers at once, it is away.</summary>
    public async Task CheckAsync(string worker, CancellationToken cancellationToken)
    {
        Entry? entry;
        Task asking;
        lock (_gate)
        {
            if (!_entries.TryGetValue(worker, out entry) || entry.IsAway)
                return;
            asking = Ask(entry);
        }
        await asking.WaitAsync(AnswerTime, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        Change(() => entry.IsAway |= entry.IsAsked);
    }

    private async Task RunAsync()
    {
        while (true)
        {
            await RefreshAsync();
            lock (_gate)
                foreach (var entry in _entries.Values.Where(e => e.IsAway))
                    _ = Ask(entry);
            var (changed, isQuiet) = (Volatile.Read(ref _changed).Task, Interlocked.Increment(ref _quietReads) > FastReads);
            await sleep.Awake.WaitAsync(Stopping);
            await Task.Delay(FastPace, time, Stopping);
            if (isQuiet)
                await changed.WaitAsync(SlowPace - FastPace, time, Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            var listed = await workers.ListAsync(Stopping);
            Change(() =>
            {
                foreach (var (key, entry) in _entries)
                    if (++entry.Missed > MaxMissed)
                        _entries.Remove(key);
                foreach (var worker in listed.Take(WorkerActorContract.MaxWorkers))
                    (_entries.GetValueOrDefault(worker.Key) ?? (_entries[worker.Key] = new(worker))).Hear(worker);
            });
        }
        catch (Exception fault) when (fault is ExpertUnreachableException || Stopping.IsCancellationRequested)
        {
            // No worker is up. The experts' own states tell of that.
        }
    }

    /// <summary>To be called under the lock.</summary>
    private Task Ask(Entry entry)
    {
        if (!entry.IsAsked)
            (entry.IsAsked, entry.Asking) = (true, Task.Run(() => AskAsync(entry)));
        return entry.Asking!;
    }

    private async Task AskAsync(Entry entry)
    {
        WorkerProfile? told = null;
        try
        {
            told = await workers.ProfileAsync(entry.Profile.Key, Stopping);
        }
        catch (Exception fault) when (fault is ExpertUnreachableException || Stopping.IsCancellationRequested)
        {
            // It is away.
        }
        Change(() =>
        {
            (entry.IsAsked, entry.IsAway) = (false, told is null);
            if (told is not null)
                entry.Hear(told);
        });
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            var before = _all;
            _all = [.. _entries.Values.Select(e => e.IsAway ? e.Profile with { Hardware = null } : e.Profile).OrderBy(worker => worker.Key, StringComparer.Ordinal)];
            if (before.Select(Essence).SequenceEqual(_all.Select(Essence)))
                return;
            Volatile.Write(ref _quietReads, 0);
            sleep.Wake();
            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            Changed?.Invoke(null);
        }

        static (string, DateTimeOffset, bool) Essence(WorkerProfile worker) => (worker.Key, worker.Started, worker.Hardware is null);
    }

    private sealed class Entry(WorkerProfile profile)
    {
        public WorkerProfile Profile { get; private set; } = profile;
        public int Missed { get; set; }
        public bool IsAway { get; set; }
        public bool IsAsked { get; set; }
        public Task? Asking { get; set; }

        /// <summary>The list may be behind what the worker has told this router. It cannot be for long, unless the worker's clock was set back.</summary>
        public void Hear(WorkerProfile told)
        {
            if (told.Told >= Profile.Told || Profile.Told - told.Told > WorkerActorContract.AnnounceInterval * 6)
                Profile = told;
            Missed = 0;
        }
    }
}
