using Mesh.Learning;
using Mesh.Learning.Lessons;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Learning;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Networks;
using Mesh.Swarm.Simulation;

namespace Mesh.Swarm.Growth;

/// <summary>Measures a full swarm of one size, with agents and memories. Every size gets the same questions, and the same counts come out in every run.</summary>
public sealed class CostRun
{
    private const LearningMethod Method = LearningMethod.SwarmMemories;

    /// <summary>With so many memories each of four shards has more than it sends in a reply.</summary>
    private const int Memories = 128;

    private const int Reports = 32, Divisions = 5;

    private readonly SwarmOptions _options;
    private readonly LocalHosts _hosts = new(1);
    private readonly World _world = new(seed: 1);
    private readonly Meter _meter;
    private readonly LocalSwarm _real;

    private CostRun(SwarmOptions options, Func<TimeSpan> cpuTime) => (_options, _meter, _real) = (options.Checked(), new(_hosts, cpuTime), new(options, _hosts));

    /// <param name="agents">10 to 1,000,000.</param>
    /// <param name="questions">1 to 100; each gets a thumb. In a large swarm each needs 8 more agents, about 12 MB.</param>
    /// <param name="cpuTime">The CPU time of the calling thread. All work is done on that thread.</param>
    /// <exception cref="ArgumentException">A number is out of range.</exception>
    public static Task<SwarmCosts> MeasureAsync(int agents, int questions, Func<TimeSpan> cpuTime, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(agents, 10);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(questions);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(questions, 100);
        var options = new SwarmOptions { Founders = agents, MaxLearners = agents, AdviceDeadline = TimeSpan.FromMinutes(1), CallDeadline = TimeSpan.FromMinutes(10) };
        return new CostRun(options, cpuTime).RunAsync(questions, cancellationToken);
    }

    private async Task<SwarmCosts> RunAsync(int questions, CancellationToken cancellationToken)
    {
        var ancestor = await PrepareAsync(cancellationToken);
        var learner = new SwarmLearner(Method, new LazySwarm(_real, _hosts, _meter, ancestor), _options, TimeProvider.System, [ancestor.Genome]);
        await learner.StartAsync(cancellationToken);

        var (asked, taught, lessons) = (new List<Reading>(), new List<Reading>(), new List<Lesson>());
        for (var i = 0; i < questions; i++)
        {
            asked.Add(await _meter.MeasureAsync(async () => lessons.Add((await _world.AnswerAsync(learner, Method, cancellationToken)).Lesson)));
            taught.Add(await _meter.MeasureAsync(() => learner.LearnAsync(lessons[^1], cancellationToken).AsTask()));
        }
        var last = lessons[^1];
        var changed = await _meter.MeasureAsync(() => learner.LearnAsync(last with { At = last.At.AddSeconds(1), Reward = -last.Reward }, cancellationToken).AsTask());
        var forgotten = await _meter.MeasureAsync(() => learner.ForgetAsync([last], cancellationToken).AsTask());
        var report = await ReportAsync(questions, cancellationToken);
        var division = await DivideAsync(learner, cancellationToken);
        _hosts.Kill(0);
        var restart = await _meter.MeasureAsync(() => _real.Broker.CountAsync(cancellationToken));

        var words = lessons.Average(lesson => lesson.Decision.Question.Embedding.Count(value => value != 0));
        var stored = _hosts.Stored().GroupBy(value => value.Key.Unit, value => (long)value.Value.Length).ToLookup(unit => unit.Key.Split('-')[0], unit => unit.Sum());
        return new(
            _options.MaxLearners, Cost.Of(asked), Cost.Of(taught), report, division, Cost.Of([changed]), Cost.Of([forgotten]), Cost.Of([restart]),
            _options.Asked * Operations.OfQuestion(words, _world.Experts.Count), _options.Asked * Operations.OfLesson(words),
            stored["agent"].Average(), stored["broker"].Sum(), stored["shard"].Sum());
    }

    /// <summary>One agent lives alone for a while. Its lessons fill the shards, and the founders descend from it.</summary>
    private async Task<Heritage> PrepareAsync(CancellationToken cancellationToken)
    {
        var alone = new LocalSwarm(_options with { Founders = 1 });
        await _world.TeachAsync(alone.Learner(LearningMethod.Swarm, [Genome.Random(1)]), LearningMethod.Swarm, Memories, cancellationToken);
        var (id, ring) = (new AgentId(0, 1), new ShardRing(_options.Shards));
        var ancestor = (await alone.Agent(0).BequeathAsync(id, cancellationToken))!;
        foreach (var example in ancestor.Journal.Select(entry => entry.Example))
        {
            var opinion = (await alone.Agent(0).AskAsync(new(id, example.Embedding, [], WithResponse: true), cancellationToken))!;
            foreach (var shard in ring.Owners(example.Id, _options.Copies))
                await _real.Shard(shard).KeepAsync(new(example, id, opinion.Fitness, opinion.Response), cancellationToken);
        }
        return ancestor;
    }

    private async Task<Cost> ReportAsync(int lessons, CancellationToken cancellationToken)
    {
        var readings = new List<Reading>();
        for (var i = 1; i <= Reports; i++)
        {
            var report = ReportOf(await _real.Broker.SampleAsync(new(_options.Asked, (ulong)i), cancellationToken), lessons + i);
            readings.Add(await _meter.MeasureAsync(() => _real.Broker.ReportAsync(report, cancellationToken)));
        }
        return Cost.Of(readings);
    }

    /// <summary>The broker is told that an agent has had enough lessons: real ones would not bring an agent of a large swarm that far.</summary>
    private async Task<Cost> DivideAsync(SwarmLearner learner, CancellationToken cancellationToken)
    {
        var (readings, parent) = (new List<Reading>(), await _real.Broker.SampleAsync(new(1, 0), cancellationToken));
        for (var i = 1; i <= Divisions; i++)
            readings.Add(await _meter.MeasureAsync(async () =>
            {
                await _real.Broker.ReportAsync(ReportOf(parent, i * _options.DivideAt), cancellationToken);
                await learner.StartAsync(cancellationToken);
            }));
        return Cost.Of(readings);
    }

    private static Report ReportOf(IEnumerable<AgentId> agents, long lessons) =>
        new([.. agents.Select(agent => new AgentStatus(agent, lessons, new Fitness(1, lessons)))], [], []);
}
