using System.Collections.Concurrent;
using Mesh.Learning;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Networks;

namespace Mesh.Swarm.Simulation;

/// <summary>The genomes that a swarm starts from. They are evolved from a seed, so no file is shipped, and they bring no lessons along.</summary>
public static class Founders
{
    private const int Agents = 16, Kept = 8, Lessons = 240, DivideAt = 100;

    private static readonly ConcurrentDictionary<int, Lazy<Task<IReadOnlyList<Genome>>>> Evolved = new();

    /// <summary>Without evolution.</summary>
    public static IReadOnlyList<Genome> Random(int seed, int count = Kept) => [.. Enumerable.Range(0, count).Select(i => Genome.Random((ulong)seed << 32 | (uint)i))];

    /// <summary>The fittest 8 of 16 agents that lived in a <see cref="World"/>. It takes one or two seconds, once for each seed in a process.</summary>
    public static Task<IReadOnlyList<Genome>> EvolvedAsync(int seed) => Evolved.GetOrAdd(seed, _ => new(() => Task.Run(() => EvolveAsync(seed)))).Value;

    internal static async Task<IReadOnlyList<Genome>> EvolveAsync(int seed)
    {
        // All agents get every lesson, so luck with the questions does not decide who is fit.
        var swarm = new LocalSwarm(new() { Seed = seed, Founders = Agents, MaxLearners = Agents, Asked = Agents, DivideAt = DivideAt, CallDeadline = TimeSpan.FromMinutes(10) });
        await new World(~seed).TeachAsync(swarm.Learner(LearningMethod.Swarm, Random(seed, Agents)), LearningMethod.Swarm, Lessons, CancellationToken.None);
        var living = await swarm.Broker.SampleAsync(new Sample(Agents, 0), CancellationToken.None);
        var heritages = await Task.WhenAll(living.Select(agent => swarm.Agent(agent.Place).BequeathAsync(agent, CancellationToken.None)));
        return [.. heritages.OfType<Heritage>().OrderByDescending(heritage => heritage.Fitness.Mean()).Take(Kept).Select(heritage => heritage.Genome)];
    }
}
