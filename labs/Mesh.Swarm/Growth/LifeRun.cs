using Mesh.Learning;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Simulation;

namespace Mesh.Swarm.Growth;

/// <summary>A swarm after so many questions.</summary>
/// <param name="Time">CPU time since the founders were born.</param>
public sealed record LifePoint(int Questions, Census Census, TimeSpan Time);

/// <summary>A swarm that grows by division and turns over by death. All its agents are real, and every question gets a thumb.</summary>
/// <param name="Points">The founders, then evenly spaced.</param>
public sealed record LifeRun(SwarmOptions Options, IReadOnlyList<LifePoint> Points)
{
    private const int QuestionsPerPoint = 25;

    /// <summary>The questions after which the average agent of the full swarm has had the lessons for one division.</summary>
    public double QuestionsPerGeneration => (double)Options.MaxLearners * Options.DivideAt / Options.Asked;

    /// <summary>Null if the swarm never reached its bound.</summary>
    public LifePoint? Full => Points.FirstOrDefault(point => point.Census.Living == Options.MaxLearners);

    /// <summary>The CPU time of a generation in the full swarm; null if no question went to it.</summary>
    public TimeSpan? GenerationTime =>
        Full is { } full && Points[^1] is var last && last != full ? (last.Time - full.Time) * QuestionsPerGeneration / (last.Questions - full.Questions) : null;

    /// <param name="cpuTime">The CPU time of the calling thread. All work is done on that thread.</param>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public static async Task<LifeRun> LiveAsync(SwarmOptions options, int questions, Func<TimeSpan> cpuTime, CancellationToken cancellationToken)
    {
        var (swarm, world) = (new LocalSwarm(options), new World(options.Seed));
        var learner = swarm.Learner(LearningMethod.Swarm, Founders.Random(options.Seed));
        List<LifePoint> points = [new(0, await learner.StartAsync(cancellationToken), TimeSpan.Zero)];
        for (var start = cpuTime(); points[^1].Questions < questions;)
        {
            var step = Math.Min(QuestionsPerPoint, questions - points[^1].Questions);
            await world.TeachAsync(learner, LearningMethod.Swarm, step, cancellationToken);
            points.Add(new(points[^1].Questions + step, await swarm.Broker.CountAsync(cancellationToken), cpuTime() - start));
        }
        return new(options, points);
    }
}
