using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Units;

namespace Mesh.Testing.Swarm;

/// <summary>What tests ask of a swarm, through the calls of its units alone.</summary>
public static class SwarmViews
{
    public static IReadOnlyList<Candidate> Experts { get; } = [new("small"), new("large")];

    public static Question Sum(int number = 0) =>
        QuestionReader.Read($"What is the sum of 3 and 4, part {(char)('a' + number % 26)}{(char)('a' + number / 26)}?", hasTools: false);

    /// <summary>Asks for advice, and makes a thumb on an answer of that expert. A higher number is a later lesson.</summary>
    public static async Task<Lesson> ThumbAsync(this ILearner learner, LearningMethod method, int number, float reward = 1, string expert = "small")
    {
        var advice = await learner.AdviseAsync(Sum(number), Experts, default);
        var decision = new Decision(method, Sum(number), [new(expert, 0, 0, default, 0, 1)], advice.Note);
        return new($"answer-{number}", "ann", DateTimeOffset.UnixEpoch.AddMinutes(number), reward, decision, 1);
    }

    public static async Task<List<Lesson>> TeachAsync(this ILearner learner, LearningMethod method, int count)
    {
        var lessons = new List<Lesson>();
        for (var number = 0; number < count; number++)
        {
            lessons.Add(await learner.ThumbAsync(method, number));
            await learner.LearnAsync(lessons[^1], default);
        }
        return lessons;
    }

    /// <summary>What each agent that the broker knows would hand down. It fails if one of them is not in its place.</summary>
    public static async Task<SortedDictionary<long, Heritage>> LivingAsync(this ISwarmUnits units)
    {
        var living = new SortedDictionary<long, Heritage>();
        foreach (var agent in await units.Broker.SampleAsync(new(Sample.Most, 0), default))
            living.Add(agent.Number, await units.Agent(agent.Place).BequeathAsync(agent, default) ?? throw new InvalidOperationException($"Agent {agent} is not in its place."));
        return living;
    }

    public static Task<int[]> MemoriesAsync(this ISwarmUnits units, int shards) =>
        Task.WhenAll(Enumerable.Range(0, shards).Select(shard => units.Shard(shard).CountAsync(default)));
}
