using Mesh.Platform.Labs;
using Mesh.Simulation.Runs;
using Mesh.Simulation.Scenarios;
using Mesh.Simulation.Timelines;
using Mesh.Statistics;

namespace Mesh.Simulation.Reports;

/// <summary>Figures of runs: a column for each scenario, means with 95 % intervals where there are several runs.</summary>
internal static class ScenarioReport
{
    private const int MaxFaults = 20;

    private static readonly (string Name, Func<MeshFigures, double?> Of)[] Figures =
    [
        ("tokens", f => f.Tokens),
        ("ms per token, p50 before", f => f.Before.P50), ("p50 during", f => f.During.P50),
        ("p50 between", f => f.Between.P50), ("p50 after", f => f.After.P50),
        ("slowest before", f => f.Before.Slowest), ("slowest during", f => f.During.Slowest),
        ("slowest between", f => f.Between.Slowest), ("slowest after", f => f.After.Slowest),
        ("streams finished", f => f.Finished), ("error", f => f.Errors), ("cancelled", f => f.Cancelled),
        ("halted", f => f.Halted), ("crashed", f => f.Crashed), ("refused", f => f.Refused),
        ("committed heads", f => f.Heads), ("split brains", f => f.SplitBrains), ("changes", f => f.Changes), ("halts", f => f.Halts),
        ("s until the majority serves", f => f.MajorityServes), ("s the minority held the lease", f => f.MinorityHeld),
    ];

    private static readonly Timeline None = new(new(0));

    public static bool One(MeshRun run, bool all, string? picture, ILabReport report)
    {
        report.Print($"{run.Scenario.Name}, seed {run.Seed}: {run.Nodes} nodes, quorum {run.Quorum}, routers {string.Join(", ", run.Routers)}. "
            + run.Scenario.Description);
        foreach (var line in TimelineText.Lines(run.Timeline, all))
            report.Print(line);
        if (picture is not null)
            TimelinePicture.Of(run).Save(picture);
        Write([[run]], report);
        report.Print(run.Fault ?? "All invariants held.");
        return run.Fault is null;
    }

    public static bool Many(Scenario[] scenarios, int firstSeed, int seeds, ILabReport report, CancellationToken cancellationToken)
    {
        var results = report.WithProgress(progress => Array.ConvertAll(scenarios, scenario =>
        {
            var bar = progress(scenario.Name, seeds);
            return Enumerable.Range(firstSeed, seeds).AsParallel().WithCancellation(cancellationToken).Select(seed =>
            {
                // Thousands of runs need not keep their timelines.
                var run = MeshRun.Of(scenario, seed) with { Timeline = None };
                bar(1);
                return run;
            }).ToArray();
        }));
        Write(results, report);
        var (faults, count) = (results.SelectMany(runs => runs).Select(run => run.Fault).OfType<string>().ToArray(), seeds * scenarios.Length);
        foreach (var fault in faults.Take(MaxFaults))
            report.Print(fault);
        report.Print(faults.Length == 0 ? $"All invariants held in {count} runs."
            : $"{faults.Length} of {count} runs broke an invariant{(faults.Length > MaxFaults ? $"; the first {MaxFaults} are above" : "")}.");
        return faults.Length == 0;
    }

    private static void Write(MeshRun[][] results, ILabReport report) => report.Table(
        ["", .. results.Select(runs => runs[0].Scenario.Name)],
        Figures.Select(string[] (figure) =>
            [figure.Name, .. results.Select(runs => Interval.OfMean(runs.Select(run => figure.Of(run.Figures) ?? double.NaN)).ToString())]));
}
