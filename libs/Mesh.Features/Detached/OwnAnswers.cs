using Mesh.Contracts.Requests;
using Mesh.Store;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Detached;

/// <summary>
/// The detached answers that this router writes. Each round stores their new events, renews their claims and looks for cancellations.
/// An answer stays in memory until all of it is stored, so this router serves it while the store is down.
/// One that must not be stored stays until it is deleted, expires or has to make room. Safe for concurrent use.
/// </summary>
public sealed class OwnAnswers(
    AnswerStore store, AnswerLimits limits, IOptions<RouterOptions> options, IHostApplicationLifetime life, TimeProvider time, ILogger<OwnAnswers> log)
    : SharedLoop(Interval, time, log), IHostedLifecycleService
{
    /// <summary>What an answer without events counts for.</summary>
    private const int EntryBytes = 16 << 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500), StoreTimeout = TimeSpan.FromSeconds(5), LastWord = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinSweepInterval = TimeSpan.FromMinutes(1), MaxSweepInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan EndedClaimInterval = TimeSpan.FromSeconds(2);
    private static readonly AnswerEnd TooLong = AnswerEnd.Failed("answer_too_long", "The answer took longer than the router allows without a reader.");

    private readonly Dictionary<string, Entry> _entries = [];
    private readonly TimeProvider _time = time;
    private DateTimeOffset _sweptAt;
    private ITimer? _sweeper;
    private bool _isStopping;

    protected override bool FlushesAtStop => true;

    protected override bool MayRest => All().All(entry => entry.EndedAt is not null && !HasRow(entry));

    /// <summary>Runs its work apart from the current request. It is stored only after <see cref="Publish"/>.</summary>
    /// <param name="work">Must end the answer, and must not throw.</param>
    /// <returns>Null: the owner has too many.</returns>
    /// <exception cref="ApiException">503: the router is stopping.</exception>
    public DetachedAnswer? TryStart(string id, IReadOnlyList<string> ownerIds, string owner, bool isStored, Func<DetachedAnswer, Func<Task>> work)
    {
        lock (_entries)
        {
            if (_isStopping)
                throw ApiErrors.Stopping();
            if (_entries.Values.Count(one => ownerIds.Contains(one.Answer.Owner) && one.Answer.State.End is null) >= limits.MaxRunning)
                return null;
            var answer = new DetachedAnswer(id, owner, _time.GetUtcNow(), limits.MaxAnswerBytes, isStored);
            var run = work(answer);
            // Else it would keep the request's scopes of logging for as long as it runs.
            using (ExecutionContext.SuppressFlow())
                _entries.Add(id, new(answer, Task.Run(run)));
            return answer;
        }
    }

    /// <summary>Its client gets its id. It is stored from now on.</summary>
    public void Publish(DetachedAnswer answer)
    {
        EntryOf(answer.Id)?.IsPublished = true;
        _ = Wake();
    }

    public DetachedAnswer? Find(string id, IReadOnlyList<string> owners) => EntryOf(id)?.Answer is { } answer && owners.Contains(answer.Owner) ? answer : null;

    public DetachedAnswer[] Of(IReadOnlyList<string> owners) => [.. All().Select(one => one.Answer).Where(answer => owners.Contains(answer.Owner))];

    public string[] ListOwners() => [.. All().Select(one => one.Answer.Owner).Distinct()];

    /// <summary>Waits until what has happened so far is stored.</summary>
    /// <returns>False: the store has failed or is late.</returns>
    public Task<bool> FlushAsync(CancellationToken cancellationToken) => RunRoundAsync(StoreTimeout, cancellationToken);

    /// <summary>Stops it, and stores nothing more of it. A round that has begun may still write it.</summary>
    public void Drop(DetachedAnswer answer)
    {
        answer.Stop(AnswerEnd.Cancelled);
        Remove(answer);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        _sweeper = _time.CreateTimer(_ => Wake(), null, MaxSweepInterval, MaxSweepInterval);
        return Task.CompletedTask;
    }

    /// <summary>Before the services that answers need stop. The pools end what still runs after the grace.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        lock (_entries)
            _isStopping = true;
        life.StopApplication();   // starts the pools' grace; a host that is stopped directly would do that only after this method
        await WorkAsync(options.Value.ShutdownGrace + LastWord);
        foreach (var entry in All())
            entry.Answer.Stop(AnswerEnd.Failed(ApiErrors.Stopping()));
        await WorkAsync(LastWord);

        async Task WorkAsync(TimeSpan timeout) => await Task.WhenAll(All().Select(entry => entry.Work)).WaitAsync(timeout, _time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Dispose()
    {
        _sweeper?.Dispose();
        base.Dispose();
    }

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        Limit();
        Entry[] due = [.. All().Where(IsDue).OrderBy(entry => entry.Answer.Id, StringComparer.Ordinal)];
        while (due.Length > 0)
            due = await WriteAsync(due, cancellationToken);
        if (_time.GetUtcNow() - _sweptAt < MinSweepInterval)
            return;
        _sweptAt = _time.GetUtcNow();
        await store.SweepAsync(cancellationToken);
    }

    /// <summary>Only other routers need to know of an answer that is not stored.</summary>
    private bool HasRow(Entry entry) => entry.Answer.IsStored || store.IsShared;

    private bool IsDue(Entry entry) => entry.IsPublished && HasRow(entry)
        && (entry.Answer.IsStored || entry.EndedAt is null || _time.GetUtcNow() - entry.ClaimedAt >= EndedClaimInterval);

    /// <returns>Those that have ended, and are not stored to their end yet.</returns>
    private async Task<Entry[]> WriteAsync(Entry[] entries, CancellationToken cancellationToken)
    {
        var batches = Array.ConvertAll(entries, entry => entry.NextBatch());
        var orders = await store.WriteAsync(batches, cancellationToken);
        var unfinished = new List<Entry>();
        foreach (var (entry, batch, order) in entries.Zip(batches, orders))
        {
            (entry.Stored, entry.ClaimedAt) = (batch.Start + batch.Page.Events.Count, _time.GetUtcNow());
            if (order is not null)
                entry.Answer.Stop(order);
            if (order is not null && batch.IsInMemory)
            {
                Remove(entry.Answer);
                await store.EndAsync(batch.Id, order, cancellationToken);
            }
            else if (batch.Page.End is not null)
                Remove(entry.Answer);
            else if (entry.Answer is { IsStored: true, State.End: not null })
                unfinished.Add(entry);
        }
        return [.. unfinished];
    }

    /// <summary>Where memory is short, the oldest answers that have ended go first, and then the largest that run.</summary>
    private void Limit()
    {
        var (now, total, ofOwners) = (_time.GetUtcNow(), 0L, new Dictionary<string, (long Bytes, int Count)>());
        var all = All();
        foreach (var entry in all.Where(entry => entry.Answer.State.End is not null))
            entry.EndedAt ??= now;
        foreach (var entry in all.OrderByDescending(entry => entry.EndedAt ?? DateTimeOffset.MaxValue).ThenBy(entry => entry.Answer.Bytes))
        {
            var answer = entry.Answer;
            if (now - answer.Began > limits.MaxDuration)
                answer.Stop(TooLong);
            var bytes = answer.Bytes + EntryBytes;
            var own = ofOwners.GetValueOrDefault(answer.Owner);
            var isSurplus = entry.EndedAt is { } ended && (own.Count >= limits.MaxUserAnswers || now - ended > limits.Retention);
            if (own.Bytes + bytes <= limits.MaxUserBytes && total + bytes <= limits.MaxMemoryBytes && !isSurplus)
                (ofOwners[answer.Owner], total) = ((own.Bytes + bytes, own.Count + 1), total + bytes);
            else if (entry.EndedAt is null)
                answer.Stop(DetachedAnswer.TooLarge);
            else if (IsFailing || !answer.IsStored)
                Remove(answer);
        }
    }

    private void Remove(DetachedAnswer answer)
    {
        lock (_entries)
            _entries.Remove(answer.Id);
    }

    private Entry? EntryOf(string id)
    {
        lock (_entries)
            return _entries.GetValueOrDefault(id);
    }

    private Entry[] All()
    {
        lock (_entries)
            return [.. _entries.Values];
    }

    private sealed class Entry(DetachedAnswer answer, Task work)
    {
        public DetachedAnswer Answer => answer;
        public Task Work => work;
        public bool IsPublished { get; set; }

        /// <summary>How many events are stored. Null: not even its row is.</summary>
        public int? Stored { get; set; }

        public DateTimeOffset ClaimedAt { get; set; }

        /// <summary>When a round first found it ended.</summary>
        public DateTimeOffset? EndedAt { get; set; }

        public AnswerBatch NextBatch()
        {
            var (page, bytes) = answer.IsStored ? (answer.Read(Stored ?? 0), answer.Bytes) : (new EventPage([], null), 0L);
            return new(answer.Id, answer.Owner, answer.Began, Stored is null, Stored ?? 0, page, bytes)
            {
                Completion = answer.Completion,
                IsInMemory = !answer.IsStored,
            };
        }
    }
}
