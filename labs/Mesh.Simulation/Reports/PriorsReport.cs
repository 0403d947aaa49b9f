using Mesh.Platform.Labs;
using Mesh.Simulation.Priors;
using Mesh.Statistics;

namespace Mesh.Simulation.Reports;

/// <summary>Fatigue against load balancing, and exploration noise against what explores already.</summary>
internal static class PriorsReport
{
    private const string Until = "tokens until";

    private static readonly (string Name, string Format, Func<PriorResult, double> Of)[] LoadMeasures =
    [
        ("p50 ms", "0", r => r.P50), ("p99 ms", "0", r => r.P99), ("Jain", "0.00", r => r.Jain), ("tokens/s", "0", r => r.TokensPerSecond),
        ("nats lost per token", "0.000", r => r.Nats),
    ];

    private static readonly (string Name, string Format, Func<PriorResult, double> Of)[] ChangeMeasures =
        [(Until, "0.0", r => r.TokensUntil), ("nats lost per token", "0.000", r => r.NatsAfter)];

    public static void Write(int seeds, TimeSpan length, ILabReport report, CancellationToken cancellationToken)
    {
        Table(PriorScenario.Load, PriorMechanism.ForLoad, LoadMeasures);
        Table(PriorScenario.Changes, PriorMechanism.ForChanges, ChangeMeasures);

        void Table(
            IReadOnlyList<PriorScenario> scenarios, IReadOnlyList<PriorMechanism> mechanisms,
            (string Name, string Format, Func<PriorResult, double> Of)[] measures)
        {
            List<string[]> rows = [];
            foreach (var scenario in scenarios)
            {
                report.Say(scenario.Name);
                var results = mechanisms.Select(mechanism => Enumerable.Range(1, seeds).AsParallel().AsOrdered().WithCancellation(cancellationToken)
                    .Select(seed => PriorSimulation.Run(scenario, mechanism, seed, length)).ToArray()).ToArray();
                foreach (var (name, format, of) in measures.Where(m => m.Name != Until || scenario.Change != ExpertChange.None))
                    rows.Add([scenario.Name, name, Mean(results[0].Select(of), format),
                        .. results.Skip(1).Select(r => Difference(r, results[0], of, format))]);
            }
            report.Table(["row", "", .. mechanisms.Select(m => m.Name)], rows);
        }
    }

    /// <summary>Seed by seed: the same sessions with the same texts.</summary>
    private static string Difference(PriorResult[] results, PriorResult[] baseline, Func<PriorResult, double> of, string format) =>
        Mean(results.Zip(baseline, (a, b) => of(a) - of(b)), format, sign: true);

    /// <summary>Of the runs that have something to show.</summary>
    private static string Mean(IEnumerable<double> values, string format, bool sign = false) =>
        values.Where(double.IsFinite).ToArray() is { Length: > 1 } seen ? Interval.OfMean(seen).ToString(format, sign) : "none";
}
