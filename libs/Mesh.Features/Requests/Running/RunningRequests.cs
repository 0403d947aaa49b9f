using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Mesh.Contracts.Records;
using Mesh.Features.Requests.Measuring;

namespace Mesh.Features.Requests.Running;

/// <summary>The requests that run or wait at this router. Safe for concurrent use.</summary>
public sealed class RunningRequests(TimeProvider time)
{
    /// <summary>The work ends at once, unless it waits for a store.</summary>
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<Guid, Entry> _entries = [];

    /// <summary>Lists the request until the result is disposed.</summary>
    public Entry Add(Recording recording, CancellationToken aborted)
    {
        var entry = new Entry(this, Guid.NewGuid(), recording, aborted);
        if (recording.IsListed)
            _entries[entry.Key] = entry;
        return entry;
    }

    /// <summary>All of them, the oldest first.</summary>
    public List<RunningRequest> Read() => [.. _entries.Values.Select(entry => entry.Describe()).OfType<RunningRequest>().OrderBy(one => one.At)];

    /// <summary>Cancels those with these unique ids, and waits a moment for them to end.</summary>
    /// <returns>How many of them were still running here.</returns>
    public async Task<int> CancelAsync(HashSet<string> uniqueIds, CancellationToken cancellationToken)
    {
        Entry[] found = [.. _entries.Values.Where(entry => entry.Describe() is { } request && uniqueIds.Contains(request.UniqueId))];
        await CancelAsync(found, cancellationToken);
        return found.Length;
    }

    /// <summary>Cancels all requests of these users. They leave no record.</summary>
    public Task DiscardAsync(IReadOnlyList<string> users, CancellationToken cancellationToken)
    {
        Entry[] found = [.. _entries.Values.Where(entry => users.Contains(entry.Recording.User))];
        foreach (var entry in found)
            entry.Recording.Discard();
        return CancelAsync(found, cancellationToken);
    }

    private async Task CancelAsync(Entry[] found, CancellationToken cancellationToken)
    {
        foreach (var entry in found)
            entry.CancelByAdmin();
        await Task.WhenAll(found.Select(Task (entry) => entry.Ended.Task)).WaitAsync(EndTimeout, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Cancelling it ends the request's work, but not its connection, so that its client can be told.</summary>
    [SuppressMessage("Usage", "CA2213", Justification = "The source has no timer and no link, and an admin may cancel while the request ends.")]
    public sealed class Entry : IDisposable
    {
        private readonly CancellationTokenSource _work = new();
        private readonly RunningRequests _all;
        private readonly CancellationTokenRegistration _aborted;
        private volatile bool _isCancelledByAdmin;

        public Entry(RunningRequests all, Guid key, Recording recording, CancellationToken aborted)
        {
            (_all, Key, Recording) = (all, key, recording);
            _aborted = aborted.UnsafeRegister(static work => ((CancellationTokenSource)work!).Cancel(), _work);
        }

        public Guid Key { get; }

        public Recording Recording { get; }

        public CancellationToken Cancellation => _work.Token;

        public bool IsCancelledByAdmin => _isCancelledByAdmin;

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public RunningRequest? Describe() =>
            Recording.DescribeRunning() is { } request ? request with { UniqueId = $"{request.Id}-{Key.ToString("n")[..8]}" } : null;

        /// <summary>Does not wait for the work to end.</summary>
        public void CancelByAdmin()
        {
            _isCancelledByAdmin = true;
            _ = _work.CancelAsync();
        }

        public void Dispose()
        {
            _aborted.Dispose();
            _all._entries.TryRemove(Key, out _);
            Ended.SetResult();
        }
    }
}
