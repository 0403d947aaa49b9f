using System.Globalization;
using Mesh.Inference.Windows;
using Mesh.Platform.Labs;
using Mesh.Simulation.Reports;
using Mesh.Simulation.Runs;
using Mesh.Simulation.Scenarios;
using Mesh.Simulation.Windows;
using Mesh.Statistics;

namespace Mesh.Simulation;

public sealed class SimulationLab : ISimulationLab
{
    private const int Seed = 1;
    private static readonly WindowPolicy[] Pictured = [WindowPolicy.AtOnce, WindowPolicy.AllExpected, WindowPolicy.Phases];

    public IReadOnlyList<(string Name, string Description)> Scenarios => [.. Scenario.All.Select(one => (one.Name, one.Description))];

    public bool RunScenario(string name, int seed, bool showsAllEvents, string? picture, ILabReport report) =>
        ScenarioReport.One(MeshRun.Of(Scenario.Find(name)!, seed), showsAllEvents, picture, report);

    public bool RunScenarios(IReadOnlyList<string> names, int firstSeed, int seeds, ILabReport report, CancellationToken cancellationToken) =>
        ScenarioReport.Many([.. names.Select(name => Scenario.Find(name)!)], firstSeed, seeds, report, cancellationToken);

    public void CompareWindows(int? row, int seeds, double seconds, ILabReport report, CancellationToken cancellationToken)
    {
        var (policies, rows) = (Enum.GetValues<WindowPolicy>(), new List<string[]>());
        foreach (var mesh in row is { } one ? [WindowRow.All[one - 1]] : WindowRow.All)
        {
            report.Say($"{mesh}");
            var results = policies.Select(policy => Enumerable.Range(1, seeds).AsParallel().WithCancellation(cancellationToken)
                .Select(seed => WindowSimulation.Run(mesh, policy, seed, seconds * 1000)).ToArray()).ToArray();
            rows.Add([
                mesh.ToString(), .. results.Select(r => Interval.OfMean(r.Select(x => x.TokensPerSecond)).ToString("0")),
                results[Array.IndexOf(policies, WindowPolicy.Phases)].Average(r => r.Order).ToString("0.00", CultureInfo.InvariantCulture)]);
        }
        report.Table(["row", .. policies.Select(p => p.ToString()), "oscillator order"], rows);
    }

    public void DrawWindows(int row, double seconds, string picture) =>
        WindowPicture.Of(WindowRow.All[row - 1], Pictured, Seed, seconds * 1000).Save(picture);

    public void ComparePriors(int seeds, double seconds, ILabReport report, CancellationToken cancellationToken) =>
        PriorsReport.Write(seeds, TimeSpan.FromSeconds(seconds), report, cancellationToken);

    public Task MeasureSwarmAsync(int[] sizes, int questions, int life, string? picture, ILabReport report, CancellationToken cancellationToken) =>
        SwarmReport.WriteAsync(sizes, questions, life, picture, report, cancellationToken);
}
