namespace Mesh.Pools.Queueing;

/// <summary>Counts the requests that run or wait, for a platform that scales by them. Safe for concurrent use.</summary>
public sealed class DemandCounter(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly int[] _peaks = new int[DemandSample.Seconds];
    private long _second;
    private int _requests;

    /// <summary>One more request counts until the result is disposed.</summary>
    public IDisposable Begin()
    {
        Add(1);
        return new Entry(this);
    }

    public DemandSample Read()
    {
        lock (_gate)
        {
            Add(0);
            return new(_requests, _second, [.. Enumerable.Range(0, _peaks.Length).Select(age => _peaks[(_second - age + _peaks.Length) % _peaks.Length])]);
        }
    }

    private void Add(int change)
    {
        var now = time.GetUtcNow().ToUnixTimeSeconds();
        lock (_gate)
        {
            // Nothing has changed in the seconds since the last call. A clock that was set back begins anew.
            for (var second = now < _second ? now - _peaks.Length : Math.Max(_second, now - _peaks.Length); second < now;)
                _peaks[(++second + _peaks.Length) % _peaks.Length] = _requests;
            (_second, _requests) = (now, _requests + change);
            _peaks[now % _peaks.Length] = Math.Max(_peaks[now % _peaks.Length], _requests);
        }
    }

    private sealed class Entry(DemandCounter counter) : IDisposable
    {
        private bool _hasEnded;

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _hasEnded, true))
                counter.Add(-1);
        }
    }
}

/// <summary>One router's demand.</summary>
/// <param name="Requests">Those that run or wait now.</param>
/// <param name="Second">Unix time.</param>
/// <param name="Peaks">The most in that second, and in each of those before it, the newest first.</param>
public sealed record DemandSample(int Requests, long Second, IReadOnlyList<int> Peaks)
{
    public const int Seconds = 60;

    /// <summary>Routers are added second by second. A sum of their peaks would count one client again for each router that it has asked.</summary>
    /// <param name="second">The last one of the minute, in Unix time.</param>
    public static (int Requests, int Peak) Sum(IReadOnlyCollection<DemandSample> routers, long second) => (
        routers.Sum(router => router.Requests),
        Enumerable.Range(0, Seconds).Max(age => routers.Sum(router => router.At(second - age))));

    /// <summary>A sample may be a little old. Its requests then still count.</summary>
    private int At(long second) => second > Second ? Requests : Second - second < Peaks.Count ? Peaks[(int)(Second - second)] : 0;
}
