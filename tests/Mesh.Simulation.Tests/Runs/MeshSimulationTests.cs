using System.Collections.Concurrent;
using Mesh.Simulation.Runs;
using Mesh.Simulation.Scenarios;
using Mesh.Testing;

namespace Mesh.Simulation.Tests.Runs;

public sealed class MeshSimulationTests
{
    /// <summary>Over all scenarios.</summary>
    private static readonly int Seeds = Schedules.Or(50 * Scenario.All.Count);

    [Fact, Trait("Category", "Seeds"), Trait("Suite", "Full")]
    public void Whatever_goes_wrong_all_invariants_hold()
    {
        var runs = new ConcurrentDictionary<string, ConcurrentBag<MeshFigures>>();
        var failures = new ConcurrentQueue<string>();
        Parallel.For(0, Seeds, new() { MaxDegreeOfParallelism = 2 }, (seed, state) =>
        {
            var run = MeshRun.Of(Scenario.All[seed % Scenario.All.Count], seed);
            if (run.Fault is { } fault)
                failures.Enqueue(fault);
            if (failures.Count >= 5)
                state.Stop();
            runs.GetOrAdd(run.Scenario.Name, _ => []).Add(run.Figures);
        });
        Assert.True(failures.IsEmpty, string.Join(Environment.NewLine, failures));
        // The runs are worth something only if all of this happens in them.
        Assert.All(Scenario.All, s => Assert.True(runs[s.Name].Average(f => f.Finished) > 1 && runs[s.Name].Average(f => f.Heads) > 3, s.Name));
        Assert.All(runs.Values.SelectMany(r => r), f => Assert.Equal(0, f.SplitBrains));
        Assert.All(new Func<MeshFigures, int>[] { f => f.Errors, f => f.Cancelled, f => f.Halted, f => f.Crashed, f => f.Refused, f => f.Changes, f => f.Halts },
            count => Assert.True(runs.Values.Sum(r => r.Sum(count)) > Seeds / 100));
    }
}
