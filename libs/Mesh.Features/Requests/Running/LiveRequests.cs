using Mesh.Contracts.Experts;

namespace Mesh.Features.Requests.Running;

/// <param name="Door">The machine through whose door it came. Null: it came to the router itself.</param>
/// <param name="Replicas">A new one was asked after the revision that the reader knew.</param>
public sealed record LiveRequest(string? Door, bool IsRunning, IReadOnlyList<(ExpertId Name, bool IsNew)> Replicas);

/// <summary>
/// Where requests came from, and which replicas they went to. It knows no text and no key.
/// Those that have ended stay for a while, so that a reader misses no short one. Safe for concurrent use.
/// </summary>
public sealed class LiveRequests(TimeProvider time)
{
    private const int MaxEnded = 1024;
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly HashSet<Entry> _running = [];
    private readonly Queue<(Entry Entry, long At)> _ended = [];
    private TaskCompletionSource? _change;
    private int _revision;

    /// <inheritdoc cref="LiveRequest"/>
    public Entry Begin(string? door) => new(this, door);

    /// <summary>Completes when the revision is another one.</summary>
    public Task ChangeAfter(int revision)
    {
        lock (_gate)
            return revision != _revision ? Task.CompletedTask : (_change ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <summary>Those that run, and those that have gone to a replica after that revision.</summary>
    public (int Revision, List<LiveRequest> Requests) Read(int? after)
    {
        lock (_gate)
        {
            var ended = _ended.Where(one => time.GetElapsedTime(one.At) < MaxAge && one.Entry.Asked.Values.Any(at => at > after));
            return (_revision, [.. _running.Concat(ended.Select(one => one.Entry)).Select(entry =>
                new LiveRequest(entry.Door, !entry.HasEnded, [.. entry.Asked.Select(one => (one.Key, one.Value > after))]))]);
        }
    }

    private void Add(Entry entry, ExpertId replica)
    {
        lock (_gate)
        {
            if (entry.HasEnded || entry.Asked.ContainsKey(replica))
                return;
            _running.Add(entry);
            entry.Asked[replica] = Advance();
        }
    }

    private void End(Entry entry)
    {
        lock (_gate)
        {
            entry.HasEnded = true;
            if (!_running.Remove(entry))
                return;
            if (_ended.Count == MaxEnded)
                _ended.Dequeue();
            _ended.Enqueue((entry, time.GetTimestamp()));
            Advance();
        }
    }

    private int Advance()
    {
        _change?.SetResult();
        _change = null;
        return _revision = _revision % int.MaxValue + 1;
    }

    /// <summary>One request, which ends when this is disposed.</summary>
    public sealed class Entry(LiveRequests all, string? door) : IDisposable
    {
        public string? Door => door;
        public bool HasEnded { get; set; }

        /// <summary>The revision at which each replica was asked.</summary>
        public Dictionary<ExpertId, int> Asked { get; } = [];

        public void Add(ExpertId replica) => all.Add(this, replica);

        public void Dispose() => all.End(this);
    }
}
