namespace Mesh.Governance.Canaries;

/// <summary>What one governed router said at a look at a canary; null: it did not answer, or nothing of this proposal.</summary>
/// <param name="IsFleet">A sum over replicas. It shrinks when governance forgets those that have left, and that fails nothing.</param>
public sealed record RouterReport(string Router, CanaryReport? Report, bool IsFleet = false);

/// <summary>What a router had counted when it was last heard.</summary>
/// <param name="Run">Which start of its process counted.</param>
public sealed record Sighting(string Router, string Run, long Control, long Candidate);

/// <summary>
/// All governed routers at one look. Each has to be heard: one that crashed by the change would otherwise drop out of the judgement, and what the others measured would pass.
/// </summary>
/// <param name="earlier">Of the looks before.</param>
public sealed class RouterReports(IReadOnlyList<RouterReport> routers, IReadOnlyList<Sighting> earlier)
{
    /// <summary>What was measured, all together; null: nothing.</summary>
    public CanaryReport? Sum { get; } = routers.Select(r => r.Report).OfType<CanaryReport>().ToArray() is { Length: > 0 } reports ? reports.Aggregate((a, b) => a + b) : null;

    /// <summary>For the next look; whoever is silent now stays known as it was.</summary>
    public IReadOnlyList<Sighting> Sightings { get; } =
    [
        .. routers.Where(r => r is { Report: not null, IsFleet: false })
            .Select(r => new Sighting(r.Router, r.Report!.Run ?? "", r.Report.Control.Sessions, r.Report.Candidate.Sessions)),
        .. earlier.Where(e => routers.Any(r => r.Router == e.Router && r.Report is null)),
    ];

    /// <param name="sessions">Least sessions on either side that gave an answer.</param>
    /// <param name="isLast">Whether there is no more time: then a router that is silent is a fail.</param>
    /// <param name="mayBeSlower">The time of tokens is told, but fails nothing.</param>
    public Judgement Judge(int sessions, bool isLast, bool mayBeSlower = false)
    {
        if (Sightings.Select(Broken).FirstOrDefault(f => f is not null) is { } fault)
            return new(Verdict.Fail, fault);
        string[] silent = [.. routers.Where(r => r.Report is null).Select(r => r.Router)];
        var judgement = CanaryJudge.Judge(Sum, sessions, isLast && silent.Length == 0, mayBeSlower);
        if (silent.Length == 0 || judgement.Verdict == Verdict.Fail)
            return judgement;
        var missing = $"{string.Join(", ", silent)} did not report results for the change";
        return isLast ? new(Verdict.Fail, $"The canary cannot be evaluated: {missing}.") : new(Verdict.Wait, missing);
    }

    /// <summary>What it counted before is lost, and whatever ended its process may be the change.</summary>
    private string? Broken(Sighting now)
    {
        if (earlier.FirstOrDefault(e => e.Router == now.Router) is not { } before)
            return null;
        if (now.Run != before.Run)
            return $"{now.Router} was restarted during the canary.";
        return now.Control < before.Control || now.Candidate < before.Candidate ? $"{now.Router} lost its measurements during the canary." : null;
    }
}
