using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Swarm;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Learning;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Xunit;
using static Mesh.Testing.Swarm.SwarmViews;

namespace Mesh.Testing.Swarm;

/// <summary>What a swarm does wherever its units are hosted.</summary>
public abstract class SwarmContract
{
    private const LearningMethod Both = LearningMethod.SwarmMemories;

    /// <summary>The units must have these.</summary>
    public static SwarmOptions Options { get; } = new()
    {
        Founders = 2,
        MaxLearners = 4,
        Asked = 2,
        DivideAt = 4,
        Shards = 4,
        Copies = 3,
        MaxMemories = 12,
        AdviceDeadline = TimeSpan.FromMinutes(1),
        CallDeadline = TimeSpan.FromMinutes(2),
    };

    /// <summary>Units without any state.</summary>
    protected abstract Task<ISwarmUnits> StartAsync();

    /// <summary>All units lose what they hold in memory. It returns when they answer again.</summary>
    protected abstract Task RestartAsync();

    [SkippableTheory]
    [InlineData(LearningMethod.Memories)]
    [InlineData(LearningMethod.Swarm)]
    [InlineData(Both)]
    public async Task It_is_neutral_until_a_lesson_follows_thumbs_and_is_neutral_when_they_are_forgotten(LearningMethod method)
    {
        var (_, learner) = await SwarmAsync(method);
        Assert.Equal([default, default], await BeliefsAsync(learner));

        var lessons = await learner.TeachAsync(method, 5);
        lessons.Add(await learner.ThumbAsync(method, 5, reward: -1, "large"));
        await learner.LearnAsync(lessons[^1], default);
        var beliefs = await BeliefsAsync(learner);
        Assert.InRange(beliefs[0].Mean, 1, Belief.MostNats);
        Assert.InRange(beliefs[1].Mean, -Belief.MostNats, 0);
        Assert.True(beliefs[1].Spread > beliefs[0].Spread);

        await learner.ForgetAsync(lessons, default);
        await RestartAsync();
        Assert.Equal([default, default], await BeliefsAsync(learner));
    }

    [SkippableFact]
    public async Task A_repeated_lesson_changes_nothing_also_after_a_restart()
    {
        var (units, learner) = await SwarmAsync(Both);
        var lessons = await learner.TeachAsync(Both, 6);
        var before = await StateAsync(units);

        await RestartAsync();
        foreach (var lesson in lessons)
            await learner.LearnAsync(lesson, default);

        Assert.Equal(before, await StateAsync(units));
        Assert.Equal(6 * Options.Copies, (await units.MemoriesAsync(Options.Shards)).Sum());
    }

    [SkippableFact]
    public async Task A_changed_vote_reaches_descendants_and_a_late_repeat_does_not_undo_it()
    {
        var (units, learner) = await SwarmAsync(Both);
        var first = (await learner.TeachAsync(Both, Options.DivideAt))[0];

        await learner.LearnAsync(first with { Reward = -1, At = first.At.AddHours(1) }, default);
        await learner.LearnAsync(first, default);

        var living = await units.LivingAsync();
        Assert.Equal([0, 0, 1, 1], living.Values.Select(heritage => heritage.Generation - 1));
        Assert.All(living.Values, heritage => Assert.Equal([-1, 1, 1, 1], heritage.Journal.Select(entry => entry.Example.Reward)));
        Assert.Equal(-1, (await learner.RecallAsync(first.Decision.Question, default)).Single(memory => memory.Id == Example.IdOf(first)).Reward);
    }

    [SkippableFact]
    public async Task Each_division_has_one_child_and_the_bounds_hold()
    {
        var (units, learner) = await SwarmAsync(Both);

        await learner.TeachAsync(Both, 20);

        var census = await units.Broker.CountAsync(default);
        Assert.InRange(census.Divisions, 3, 20 * Options.Asked / Options.DivideAt);
        Assert.Equal(Options.Founders + census.Divisions, census.Births);
        Assert.Equal(census.Births - census.Displaced, (await units.LivingAsync()).Count);
        Assert.Equal((Options.MaxLearners, Options.MaxLearners), (census.Living, census.Places));
        Assert.Equal(Options.MaxMemories, (await units.MemoriesAsync(Options.Shards)).Max());
    }

    [SkippableFact]
    public async Task A_late_birth_brings_no_dead_child_back_and_a_late_death_takes_no_successor()
    {
        var place = (await StartAsync()).Agent(0);
        var (child, successor, heritage) = (new AgentId(0, 1), new AgentId(0, 2), Heritage.OfFounder(Founders.Random(1, 1)[0]));
        await place.BearAsync(new(child, heritage), default);
        await place.DieAsync(child, default);
        await RestartAsync();

        await place.BearAsync(new(child, heritage), default);
        Assert.Null(await place.BequeathAsync(child, default));

        await place.BearAsync(new(successor, heritage), default);
        await place.DieAsync(child, default);
        await place.BearAsync(new(child, heritage), default);
        Assert.NotNull(await place.BequeathAsync(successor, default));
    }

    private async Task<(ISwarmUnits Units, SwarmLearner Learner)> SwarmAsync(LearningMethod method)
    {
        var units = await StartAsync();
        var learner = new SwarmLearner(method, units, Options, TimeProvider.System, Founders.Random(1, Options.Founders));
        await learner.StartAsync(default);
        return (units, learner);
    }

    private static async Task<IReadOnlyList<Belief>> BeliefsAsync(SwarmLearner learner) => (await learner.AdviseAsync(Sum(), Experts, default)).Beliefs;

    private static async Task<List<(long, Fitness, int)>> StateAsync(ISwarmUnits units) =>
        [.. (await units.LivingAsync()).Select(agent => (agent.Key, agent.Value.Fitness, agent.Value.Journal.Count))];
}
