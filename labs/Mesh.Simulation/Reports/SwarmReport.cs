using Mesh.Platform.Labs;
using Mesh.Simulation.Pictures;
using Mesh.Swarm;
using Mesh.Swarm.Growth;

namespace Mesh.Simulation.Reports;

/// <summary>What a swarm costs as it grows, as figures and as a picture.</summary>
internal static class SwarmReport
{
    private const int WarmUps = 4;

    public static async Task WriteAsync(int[] sizes, int questions, int life, string? picture, ILabReport report, CancellationToken cancellationToken)
    {
        report.Say($"Growing a swarm over {life} questions.");
        var run = await LifeRun.LiveAsync(new SwarmOptions { MaxLearners = 64 }, life, ThreadClock.Read, cancellationToken);
        // These runs do not count: the runtime optimises code only after it has run for a while.
        for (var i = 0; i < WarmUps; i++)
            await CostRun.MeasureAsync(sizes[0], questions, ThreadClock.Read, cancellationToken);
        var costs = new List<SwarmCosts>();
        foreach (var size in sizes)
        {
            report.Say($"{size} agents");
            // The agents of the last size are gone before those of the next are made.
            GC.Collect();
            costs.Add(await CostRun.MeasureAsync(size, questions, ThreadClock.Read, cancellationToken));
        }
        SwarmTables.Write(report, costs, run);
        if (picture is not null)
            ChartPicture.Of("Costs of a swarm by the number of its learners, and its growth by division", Charts(costs, run)).Save(picture);
    }

    private static Chart[] Charts(IReadOnlyList<SwarmCosts> costs, LifeRun run)
    {
        var (agents, questions) = (new Axis("learners (log scale)", IsLogarithmic: true), new Axis("questions, each with a rating"));
        return
        [
            new("CPU time of a question and a training example", agents, new("milliseconds"),
                [Cost("question", c => c.Question.Time.TotalMilliseconds), Cost("example", c => c.Lesson.Time.TotalMilliseconds)]),
            new("Bytes of a question and a training example", agents, new("kilobytes"),
                [Cost("question, sent", c => c.Question.BytesSent / 1e3), Cost("example, written", c => c.Lesson.BytesWritten / 1e3),
                    Cost("broker's part", c => c.Report.BytesWritten / 1e3)]),
            new("The total is linear", agents, new("megabytes stored (log scale)", IsLogarithmic: true),
                [Cost("whole swarm", c => c.StoredBytes / 1e6), Cost("broker, read at a restart", c => c.BrokerBytes / 1e6)]),
            new("A changed vote calls every learner", agents, new("calls (log scale)", IsLogarithmic: true),
                [Cost("question", c => c.Question.Calls), Cost("example", c => c.Lesson.Calls), Cost("changed vote", c => c.ChangedVote.Calls)]),
            new($"Growth to the bound of {run.Options.MaxLearners}, then turnover", questions, new("learners"),
                [Life("living", p => p.Census.Living), Life("born so far", p => p.Census.Births),
                    Life("died so far", p => p.Census.Displaced + p.Census.Disused)]),
            new("Generations", questions, new("generation (founders are 0)"), [Life("highest so far", p => p.Census.Generation)]),
        ];

        Series Cost(string name, Func<SwarmCosts, double> value) => new(name, [.. costs.Select(c => ((double)c.Agents, value(c)))]);

        Series Life(string name, Func<LifePoint, double> value) => new(name, [.. run.Points.Select(p => ((double)p.Questions, value(p)))]);
    }
}
