namespace Mesh.Accounts.Limits;

/// <summary>A router's counts of the last minute, by caller.</summary>
/// <param name="Segment">The number of the newest segment, by the router's clock.</param>
/// <param name="Counts">For each segment, the newest first.</param>
public sealed record CountsNote(long Segment, Dictionary<string, int[]> Counts);

/// <summary>Counts what each caller did in a sliding minute, here and at the other routers. Safe for concurrent use.</summary>
public sealed class MinuteCounts(TimeProvider time)
{
    public const int MaxCallers = 10_000, MaxNoted = 1000;

    private const int Segments = 12;

    private static readonly TimeSpan SegmentLength = TimeSpan.FromMinutes(1) / Segments;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, int[]> _own = [];
    private CountsNote[] _others = [];
    private long _segment;

    /// <summary>Counts one more, unless the caller has reached the limit.</summary>
    /// <returns>Null if it was counted, else how long the caller should wait.</returns>
    public TimeSpan? TryAdd(string caller, int limit) => TryAdd(caller, limit, out _, out _);

    /// <inheritdoc cref="TryAdd(string, int)"/>
    /// <param name="left">How many more the caller may do now.</param>
    /// <param name="reset">Until nothing of the caller counts any more.</param>
    public TimeSpan? TryAdd(string caller, int limit, out long left, out TimeSpan reset)
    {
        lock (_gate)
        {
            Advance();
            var (own, sums) = (_own.GetValueOrDefault(caller), new long[Segments]);
            Sum(own ?? [], 0);
            foreach (var note in _others)
                Sum(note.Counts.GetValueOrDefault(caller) ?? [], _segment - note.Segment);
            var total = 0L;
            (left, reset) = (0, SegmentLength * (Segments - Array.FindIndex(sums, sum => sum > 0)));
            for (var age = 0; age < Segments; age++)
                if ((total += sums[age]) >= limit)
                    return SegmentLength * (Segments - age);
            (own ?? Begin(caller))[0]++;
            (left, reset) = (limit - total - 1, SegmentLength * Segments);
            return null;

            // What a clock that is ahead has counted is of now.
            void Sum(int[] counts, long age)
            {
                for (var i = 0; i < counts.Length && i + age < Segments; i++)
                    sums[Math.Max(0, i + age)] += counts[i];
            }
        }
    }

    /// <summary>Takes back the caller's newest count.</summary>
    public void Remove(string caller)
    {
        lock (_gate)
            if (_own.GetValueOrDefault(caller) is { } counts && Array.FindIndex(counts, count => count > 0) is >= 0 and var newest)
                counts[newest]--;
    }

    /// <summary>Has only the busiest callers.</summary>
    public CountsNote ToNote()
    {
        lock (_gate)
        {
            Advance();
            return new(_segment, _own.OrderByDescending(one => one.Value.Sum()).Take(MaxNoted).ToDictionary(one => one.Key, one => one.Value[..]));
        }
    }

    public void SetOthers(IEnumerable<CountsNote> notes)
    {
        CountsNote[] others = [.. notes.Where(note => note.Counts.Count > 0)];
        lock (_gate)
            _others = others;
    }

    /// <summary>A flood of new callers pushes out those who are furthest from a limit.</summary>
    private int[] Begin(string caller)
    {
        if (_own.Count >= MaxCallers)
            foreach (var (quiet, _) in _own.OrderBy(one => one.Value.Sum()).Take(MaxCallers / 2).ToArray())
                _own.Remove(quiet);
        return _own[caller] = new int[Segments];
    }

    private void Advance()
    {
        var now = time.GetUtcNow().UtcTicks / SegmentLength.Ticks;
        var passed = (int)Math.Clamp(now - _segment, 0, Segments);
        _segment = now;
        if (passed == 0)
            return;
        foreach (var (caller, counts) in _own)
        {
            counts.AsSpan(0, Segments - passed).CopyTo(counts.AsSpan(passed));
            counts.AsSpan(0, passed).Clear();
            if (!counts.AsSpan().ContainsAnyExcept(0))
                _own.Remove(caller);
        }
    }
}
