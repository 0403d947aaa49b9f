using Mesh.Contracts.Observations;

namespace Mesh.Features.Requests.Observing;

/// <summary>Refusals and the use of keys on all routes, most of which leave no record. Only in RAM. Safe for concurrent use.</summary>
public sealed class RecentAccess(ObservedPeriod period)
{
    private const int MaxPath = 256, MaxSources = 256;

    private readonly Lock _gate = new();
    private readonly Queue<SecurityEvent> _refused = new();
    private readonly List<KeyCounts> _keys = [];

    /// <param name="isBackground">It says nothing of how the key's owner uses it.</param>
    public void OnKey(string name, int status, string source, bool isBackground = false)
    {
        lock (_gate)
        {
            if (_keys.FindLast(one => one.Name == name) is not { } counts || !period.IsCurrent(counts.From))
            {
                _keys.RemoveAll(one => one.From < period.From);
                _keys.Add(counts = new(name, period.Now));
            }
            // Whoever copied a key would call its use background work: where it comes from is seen all the same.
            if (counts.Sources.Count < MaxSources)
                counts.Sources.Add(source);
            if (isBackground)
                return;
            counts.Requests++;
            if (status is StatusCodes.Status400BadRequest or StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden)
                counts.Errors++;
            else if (status == StatusCodes.Status429TooManyRequests)
                counts.RateLimited++;
        }
    }

    public void OnRefused(string kind, string? key, string source, string path)
    {
        lock (_gate)
        {
            if (_refused.Count == RouterObservations.MostEvents)
                _refused.Dequeue();
            _refused.Enqueue(new(period.Now, kind, key, source, ObservedText.Cut(path, MaxPath)!));
        }
    }

    public (IReadOnlyList<SecurityEvent> Security, IReadOnlyList<KeyUse> Keys) Read()
    {
        var from = period.From;
        lock (_gate)
        {
            var keys = _keys.Where(one => one.From >= from).GroupBy(one => one.Name, (name, all) => new KeyUse(
                name, all.Sum(one => one.Requests), all.Sum(one => one.Errors), all.Sum(one => one.RateLimited),
                all.SelectMany(one => one.Sources).Distinct().Count()));
            return ([.. _refused.Where(one => one.At >= from).Reverse()], [.. keys.OrderBy(one => one.Key, StringComparer.Ordinal)]);
        }
    }

    private sealed record KeyCounts(string Name, DateTimeOffset From)
    {
        public long Requests, Errors, RateLimited;

        public HashSet<string> Sources { get; } = [];
    }
}
