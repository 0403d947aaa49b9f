using Mesh.Learning;
using Mesh.Learning.Questions;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Learning;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Mesh.Testing.Swarm;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Swarm.Tests.Learning;

public sealed class SwarmLearnerTests
{
    private const LearningMethod Both = LearningMethod.SwarmMemories;

    private static readonly SwarmOptions Small = new() { Founders = 4 };

    [Theory, Trait("Suite", "Full")]
    [InlineData(LearningMethod.Memories)]
    [InlineData(LearningMethod.Swarm)]
    [InlineData(Both)]
    public async Task Most_questions_go_to_the_best_of_four_experts_after_400_noisy_thumbs(LearningMethod method)
    {
        var (world, learner) = (new World(1), new LocalSwarm(new()).Learner(method));
        await world.TeachAsync(learner, method, 400, default);

        Assert.InRange(await world.TeachAsync(learner, method, 150, default), 0.55, 1);
    }

    [Theory]
    [InlineData(LearningMethod.Regression, 0, 0)]
    [InlineData(LearningMethod.Memories, 0, 3)]
    [InlineData(LearningMethod.Swarm, 4, 0)]
    [InlineData(Both, 4, 3)]
    public async Task The_lessons_method_says_who_learns(LearningMethod method, int agents, int memories)
    {
        var swarm = new LocalSwarm(Small);

        await swarm.Learner(Both, Founders.Random(1, 1)).TeachAsync(method, 1);

        Assert.Equal((agents, memories), ((await swarm.LivingAsync()).Values.Sum(heritage => heritage.Journal.Count), (await swarm.MemoriesAsync(4)).Sum()));
    }

    [Fact]
    public async Task Only_the_agents_in_the_note_learn_and_a_lesson_without_one_is_learned_once()
    {
        var swarm = new LocalSwarm(Small with { Asked = 2, DivideAt = 3 });
        var learner = swarm.Learner(Both, Founders.Random(1, 1));
        var first = (await learner.TeachAsync(Both, 1))[0];
        var second = await learner.ThumbAsync(Both, 1);
        await learner.LearnAsync(second, default);
        Assert.Null(first.Decision.Note);
        Assert.Equal(Roster.Read(second.Decision.Note).Select(agent => agent.Number).Order(), await HoldersAsync(Example.IdOf(second)));

        await new World(1).TeachAsync(learner, Both, 20, default);
        var before = await HoldersAsync(Example.IdOf(first));
        await learner.LearnAsync(first, default);
        Assert.Equal(before, await HoldersAsync(Example.IdOf(first)));

        async Task<List<long>> HoldersAsync(Guid id) => [.. (await swarm.LivingAsync()).Where(a => a.Value.Journal.Any(entry => entry.Example.Id == id)).Select(a => a.Key)];
    }

    [Fact]
    public async Task Advice_writes_nothing_and_goes_on_without_a_host_but_a_lesson_waits_for_it()
    {
        var hosts = new LocalHosts(4);
        var learner = new LocalSwarm(Small, hosts).Learner(Both, Founders.Random(1, 1));
        var lessons = await learner.TeachAsync(Both, 5);
        hosts.Kill(0, staysDown: true);
        hosts.KillsAt = _ => true;

        for (var i = 0; i < 40; i++)
        {
            var advice = await learner.AdviseAsync(SwarmViews.Sum(), SwarmViews.Experts, default);
            Assert.Equal([1, 2, 3], Roster.Read(advice.Note).Select(agent => agent.Place).Order());
            Assert.True(advice.Beliefs[0].Mean > 1);
        }
        Assert.Equal(5, (await learner.RecallAsync(SwarmViews.Sum(), default)).Count);
        await Assert.ThrowsAsync<IOException>(() => learner.LearnAsync(lessons[^1], default).AsTask());
        await Assert.ThrowsAsync<IOException>(() => learner.ForgetAsync(lessons, default).AsTask());
    }

    [Fact]
    public async Task A_unit_that_hangs_is_left_out_of_advice_at_the_deadline_and_fails_a_lesson()
    {
        var (swarm, time) = (new LocalSwarm(Small), new FakeTimeProvider());
        var lesson = (await swarm.Learner(LearningMethod.Memories).TeachAsync(LearningMethod.Memories, 1))[0];
        var learner = new SwarmLearner(LearningMethod.Memories, new WithHangingShard(swarm, new ShardRing(4).Owners(Example.IdOf(lesson), 1)[0]), Small, time);
        var (advising, learning) = (learner.AdviseAsync(SwarmViews.Sum(), SwarmViews.Experts, default), learner.LearnAsync(lesson, default));
        Assert.False(advising.IsCompleted);

        time.Advance(Small.AdviceDeadline);
        Assert.True((await advising).Beliefs[0].Mean > 1);

        time.Advance(Small.CallDeadline);
        await Assert.ThrowsAsync<TimeoutException>(learning.AsTask);
    }

    [Fact]
    public async Task An_agent_that_no_longer_answers_dies_and_leaves_only_its_number()
    {
        var hosts = new LocalHosts(4);
        var swarm = new LocalSwarm(Small with { Asked = 3, DisuseAt = 3 }, hosts);
        var learner = swarm.Learner(LearningMethod.Swarm, Founders.Random(1, 1));
        await learner.StartAsync(default);
        hosts.Kill(3, staysDown: true);

        await learner.TeachAsync(LearningMethod.Swarm, 20);
        hosts.Kill(3);
        await learner.StartAsync(default);

        Assert.Equal([1, 2, 3], (await swarm.LivingAsync()).Keys);
        Assert.Equal(["agent"], hosts.Stored().Keys.Where(key => key.Unit == "agent-3").Select(key => key.Key));
    }

    [Fact]
    public void Fitter_agents_count_more()
    {
        var beliefs = Beliefs.Of(["small"], [new(new(0, 1), 1, [1], [5], 5, null), new(new(1, 2), 0, [-1], [5], 5, null)], []);

        Assert.Equal(4 * Math.Tanh(0.5), beliefs[0].Mean, 4);
    }

    [Fact]
    public async Task A_question_without_words_gives_finite_beliefs()
    {
        var (learner, empty) = (new LocalSwarm(Small).Learner(Both, Founders.Random(1, 1)), QuestionReader.Read("", hasTools: false));
        var lesson = (await learner.TeachAsync(Both, 1))[0];
        await learner.LearnAsync(lesson with { Answer = "other", Decision = lesson.Decision with { Question = empty } }, default);

        Assert.All((await learner.AdviseAsync(empty, SwarmViews.Experts, default)).Beliefs, belief => Assert.True(float.IsFinite(belief.Mean + belief.Spread)));
    }

    [Fact]
    public void All_options_that_are_out_of_range_are_named() => Assert.Equal(
        "Founders must be from 1 to 16, not 17. Copies must be from 1 to 3, not 4.",
        Assert.Throws<ArgumentException>(() => new SwarmOptions { Founders = 17, Copies = 4 }.Checked()).Message);

    private sealed class WithHangingShard(ISwarmUnits units, int hanging) : ISwarmUnits, IShard
    {
        public IBroker Broker => units.Broker;

        public IAgent Agent(int place) => units.Agent(place);

        public IShard Shard(int number) => number == hanging ? this : units.Shard(number);

        public Task<IReadOnlyList<Neighbour>> RecallAsync(Cue cue, CancellationToken cancellationToken) => new TaskCompletionSource<IReadOnlyList<Neighbour>>().Task;

        public Task KeepAsync(Memory memory, CancellationToken cancellationToken) => new TaskCompletionSource().Task;

        public Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken) => new TaskCompletionSource().Task;

        public Task<int> CountAsync(CancellationToken cancellationToken) => new TaskCompletionSource<int>().Task;
    }
}
