using System.Collections.Concurrent;
using Mesh.Contracts.Records;
using Router.Api.Features.Requests.Measuring;
using Router.Api.Http.Live;

namespace Router.Api.Features.Requests.Running;

/// <summary>The requests that run or wait at this router. Safe for concurrent use.</summary>
internal sealed class RunningRequests(TimeProvider time)
{
    /// <summary>The work ends at once. Only a client that does not read its error takes longer.</summary>
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<Guid, Entry> _entries = [];

    /// <summary>Lists the request from when it names a model until its record is made.</summary>
    public async Task FollowAsync(HttpContext context, Recording recording, Func<RequestCancellation, Task> work)
    {
        var entry = new Entry(Guid.NewGuid(), recording);
        using var attached = entry.Cancellation.AttachTo(context);
        _entries[entry.Key] = entry;
        try
        {
            await work(entry.Cancellation);
        }
        finally
        {
            _entries.TryRemove(entry.Key, out _);
            entry.Ended.SetResult();
        }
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

    /// <summary>Cancels all requests of these users, also those that are not listed yet. They leave no record.</summary>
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
            entry.Cancellation.CancelByAdmin();
        await Task.WhenAll(found.Select(Task (entry) => entry.Ended.Task)).WaitAsync(EndTimeout, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed class Entry(Guid key, Recording recording)
    {
        public Guid Key => key;
        public Recording Recording => recording;
        public RequestCancellation Cancellation { get; } = new();
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public RunningRequest? Describe() =>
            recording.DescribeRunning() is { } request ? request with { UniqueId = $"{request.Id}-{key.ToString("n")[..8]}" } : null;
    }
}
