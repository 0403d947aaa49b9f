namespace Mesh.Governance.Canaries;

/// <summary>Adds up the replicas of a router fleet. The platform starts and stops them at any time, so one that has left says nothing against a change.</summary>
public static class FleetCanary
{
    /// <param name="gone">The last reports of those that have left. Their sessions and errors count, but nothing that they were still waiting for.</param>
    /// <returns>Null: there is no report.</returns>
    public static CanaryReport? Sum(IReadOnlyList<CanaryReport> live, IReadOnlyList<CanaryReport> gone)
    {
        if (live.Count + gone.Count == 0)
            return null;
        var counts = live.Concat(gone.Select(report => report with { Pairs = report.Pairs is { } pairs ? pairs with { Waiting = 0 } : null })).Aggregate((a, b) => a + b);
        var now = live.Count > 0 ? live.Aggregate((a, b) => a + b) : counts;
        return now with { Control = counts.Control, Candidate = counts.Candidate, Pairs = counts.Pairs, DownloadSeconds = counts.DownloadSeconds, Run = null };
    }
}
