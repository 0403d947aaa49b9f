using Mesh.Swarm.Agents;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Mesh.Testing.Swarm;

namespace Mesh.Swarm.Tests.Agents;

public sealed class AgentTests
{
    private static readonly AgentId Id = new(0, 1);
    private static readonly Heritage Founder = Heritage.OfFounder(Founders.Random(1, 1)[0]);

    [Fact]
    public void Fitness_fades_with_each_lesson_and_an_earlier_reward_can_be_taken_out()
    {
        var fitness = default(Fitness).After(1).After(-0.5);

        Assert.Equal(Math.Exp(-0.001) - 0.5, fitness.Value, 12);
        Assert.Equal(-0.5, fitness.Corrected(1, -1).Value, 12);
        Assert.Equal([1.25, 1, 0.25, -1.75], new[] { Fitness.Reward(1, 1), Fitness.Reward(1, 0), Fitness.Reward(1, -1), Fitness.Reward(-1, 1) });
    }

    [Fact]
    public async Task After_forgetting_or_a_changed_vote_it_prefers_exactly_what_it_would_have_without_the_mistake()
    {
        var mistaken = await TaughtAsync(null, [ExampleOf(0), ExampleOf(1, -1), ExampleOf(2, -1), ExampleOf(3)]);
        var expected = await OpinionAsync(await TaughtAsync(null, [ExampleOf(0), ExampleOf(2), ExampleOf(3)]));
        Assert.NotEqual(expected.Rewards, (await OpinionAsync(mistaken)).Rewards);

        await mistaken.ForgetAsync([ExampleOf(1).Id], default);
        await mistaken.ReviseAsync(ExampleOf(2), default);

        Assert.Equivalent(expected with { Fitness = 0 }, await OpinionAsync(mistaken) with { Fitness = 0 }, strict: true);
    }

    [Fact]
    public async Task A_full_journal_drops_its_older_half_and_the_agent_is_the_same_after_a_restart()
    {
        var hosts = new LocalHosts(1);
        var agent = await TaughtAsync(hosts, Enumerable.Range(0, Agent.MostLessons + 5).Select(number => ExampleOf(number, number % 3 == 0 ? -1 : 1)));
        var before = await OpinionAsync(agent);
        hosts.Kill(0);

        var repeat = await agent.LearnAsync(new(Id, ExampleOf(0, -1), false), default);

        Assert.Equal(Agent.MostLessons + 5, repeat!.Status.Interactions);
        Assert.Equal(Agent.MostLessons / 2 + 5, (await agent.BequeathAsync(Id, default))!.Journal.Count);
        Assert.Equivalent(before, await OpinionAsync(agent), strict: true);
        Assert.All(hosts.Stored().Values, value => Assert.InRange(value.Length, 1, 700_000));
    }

    [Fact]
    public async Task What_is_out_of_range_is_refused()
    {
        var agent = await TaughtAsync(null, []);
        Example[] bad = [ExampleOf(0, float.NaN), ExampleOf(0) with { Weight = 0 }, ExampleOf(0) with { Embedding = [1] }, ExampleOf(0) with { Credits = [new(new('x', 65), 1)] }];

        foreach (var example in bad)
            await Assert.ThrowsAsync<ArgumentException>(() => agent.LearnAsync(new(Id, example, false), default));
        await Assert.ThrowsAsync<ArgumentException>(() => agent.BearAsync(new(new(0, 2), Founder with { Genome = Founder.Genome with { Weights = [1] } }), default));
        Assert.Empty((await agent.BequeathAsync(Id, default))!.Journal);
    }

    private static Example ExampleOf(int number, float reward = 1) =>
        new(new(number, 0, 0, new byte[8]), DateTimeOffset.UnixEpoch.AddMinutes(number), SwarmViews.Sum(number % 100).Embedding, reward, 1, [new("small", 1)]);

    private static async Task<IAgent> TaughtAsync(LocalHosts? hosts, IEnumerable<Example> examples)
    {
        var agent = new LocalSwarm(new(), hosts).Agent(0);
        await agent.BearAsync(new(Id, Founder), default);
        foreach (var example in examples)
            await agent.LearnAsync(new(Id, example, false), default);
        return agent;
    }

    private static async Task<Opinion> OpinionAsync(IAgent agent) => (await agent.AskAsync(new(Id, SwarmViews.Sum().Embedding, ["small"], true), default))!;
}
