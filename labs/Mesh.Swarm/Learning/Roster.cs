using System.Globalization;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Learning;

/// <summary>Picks the agents for a question from a sample that it keeps, so that most questions do not go to the broker. Safe for concurrent use.</summary>
internal sealed class Roster(ISwarmUnits units, SwarmOptions options, Calls calls)
{
    private const int QuestionsPerSample = Sample.Most / 8;

    private volatile IReadOnlyList<AgentId> _sample = [];
    private long _questions;

    /// <summary>The note of an advice: who took part.</summary>
    public static string? Note(IEnumerable<AgentId> agents) => string.Join(' ', agents) is { Length: > 0 } note ? note : null;

    /// <summary>Who took part; nobody if the note is of another learner.</summary>
    public static List<AgentId> Read(string? note)
    {
        var agents = new List<AgentId>();
        foreach (var word in note?.Split(' ') ?? [])
        {
            if (word.Split('.') is not [var first, var second]
                || !int.TryParse(first, NumberStyles.None, null, out var place) || !long.TryParse(second, NumberStyles.None, null, out var number))
                return [];
            agents.Add(new(place, number));
        }
        return [.. agents.Distinct().Take(SwarmOptions.MostAsked)];
    }

    public async Task<List<AgentId>> PickAsync(CancellationToken patience)
    {
        var question = Interlocked.Increment(ref _questions);
        var random = new SplitMix(SplitMix.Mix((ulong)options.Seed) + (ulong)question);
        if (_sample.Count == 0)
            await RenewAsync(random.Next(), patience);
        else if (question % QuestionsPerSample == 0)
            _ = RenewAsync(random.Next(), patience);
        var sample = _sample;
        return [.. random.Subset(options.Asked, sample.Count).Select(i => sample[i])];
    }

    /// <summary>It keeps the old sample if the broker does not answer.</summary>
    public Task RenewAsync(ulong seed, CancellationToken patience) =>
        calls.OrNullAsync<IReadOnlyList<AgentId>>(async token => _sample = await units.Broker.SampleAsync(new(Sample.Most, seed), token), patience);
}
