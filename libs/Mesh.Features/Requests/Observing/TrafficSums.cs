using Mesh.Contracts.Observations;
using Mesh.Features.Requests.Storage;
using Mesh.Serving.Answers;

namespace Mesh.Features.Requests.Observing;

/// <summary>Adds up the counts of records, in one pass.</summary>
public static class TrafficSums
{
    public static (Traffic Traffic, IReadOnlyList<ExpertUse> Experts) Of(IEnumerable<TokenCounts> answers)
    {
        var (finished, failed, tokens, tokenTimes, firstTokens) = (0L, 0L, 0L, new LatencyCounts(), new LatencyCounts());
        var (spans, experts) = (new List<(DateTimeOffset, DateTimeOffset)>(), new Dictionary<string, Sum>());
        foreach (var answer in answers)
        {
            finished += answer.Ending == Ending.Finished ? 1 : 0;
            failed += answer.Ending == Ending.Failed ? 1 : 0;
            tokens += answer.Tokens;
            tokenTimes.Add(answer.TokenTimes);
            firstTokens.Add(answer.FirstTokens);
            spans.Add((answer.Begun, answer.Ended));
            foreach (var one in answer.Experts)
                (experts.GetValueOrDefault(one.Expert) ?? (experts[one.Expert] = new(one.Expert))).Add(one);
        }
        var speed = BusySeconds(spans) is > 0 and var busy ? tokens / busy : 0;
        var pools = experts.Values.GroupBy(sum => sum.Pool).ToDictionary(pool => pool.Key, pool => pool.Sum(sum => sum.Weight));
        var busiest = experts.Values.OrderByDescending(sum => sum.Asked).Take(RouterObservations.MostExperts);
        return (
            new(finished, failed, tokens, speed, tokenTimes.Percentile(0.5), tokenTimes.Percentile(0.99), firstTokens.Percentile(0.99)),
            [.. busiest.Select(sum => sum.Describe(pools[sum.Pool])).OrderBy(use => use.Expert, StringComparer.Ordinal)]);
    }

    /// <summary>While at least one answer ran.</summary>
    private static double BusySeconds(List<(DateTimeOffset, DateTimeOffset)> spans)
    {
        var (busy, covered) = (TimeSpan.Zero, DateTimeOffset.MinValue);
        foreach (var (begun, ended) in spans.Order())
            if (ended > covered)
                (busy, covered) = (busy + (ended - (begun > covered ? begun : covered)), ended);
        return busy.TotalSeconds;
    }

    private sealed class Sum(string expert)
    {
        private readonly LatencyCounts _times = new();
        private long _dropped;

        public string Pool { get; private set; } = "";
        public long Asked { get; private set; }
        public double Weight { get; private set; }

        public void Add(ExpertCounts counts)
        {
            (Pool, Asked, Weight, _dropped) = (counts.Pool, Asked + counts.Asked, Weight + counts.Weight, _dropped + counts.Dropped);
            _times.Add(counts.Times);
        }

        public ExpertUse Describe(double ofPool) =>
            new(expert, ofPool > 0 ? Weight / ofPool : 0, Asked, _dropped, _times.Percentile(0.5), _times.Percentile(0.99)) { Pool = Pool };
    }
}
