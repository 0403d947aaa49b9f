using System.Security.Cryptography;
using Mesh.Learning;
using Mesh.Learning.Lessons;
using Mesh.Swarm.Learning;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Mesh.Testing;
using Mesh.Testing.Swarm;

namespace Mesh.Swarm.Tests.Simulation;

public sealed class CrashTests
{
    private const LearningMethod Both = LearningMethod.SwarmMemories;

    private static readonly SwarmOptions Options = SwarmContract.Options with { DivideAt = 3, MaxMemories = 100 };

    [Fact]
    public async Task A_kill_before_or_after_any_write_of_a_division_ends_in_the_same_stored_bytes()
    {
        var options = Options with { Founders = 1, MaxLearners = 2, Asked = 1, DivideAt = 1, Shards = 2 };
        var (expected, moments) = await RunAsync(-1);
        Assert.InRange(moments, 20, 60);

        for (var moment = 0; moment < moments; moment++)
            Assert.Equal(expected, (await RunAsync(moment)).Stored);

        async Task<(List<string> Stored, int Moments)> RunAsync(int kill)
        {
            var seen = 0;
            var hosts = new LocalHosts(2) { KillsAt = _ => seen++ == kill };
            var learner = new LocalSwarm(options, hosts).Learner(Both, Founders.Random(1, 1));
            await RepeatAsync(() => learner.StartAsync(default));
            // The second child finds the swarm full.
            foreach (var lesson in new[] { await learner.ThumbAsync(Both, 0), await learner.ThumbAsync(Both, 1) })
            {
                await RepeatAsync(() => learner.LearnAsync(lesson, default).AsTask());
                await learner.StartAsync(default);
            }
            return ([.. hosts.Stored().Select(value => $"{value.Key} {Convert.ToHexString(SHA256.HashData(value.Value))}").Order()], seen);
        }
    }

    [Fact]
    [Trait("Category", "Seeds")]
    public async Task Random_kills_and_late_repeats_lose_no_memory_and_give_one_child_per_division()
    {
        for (var seed = 0; seed < Math.Min(40, Schedules.Or(4)); seed++)
        {
            var (random, hosts) = (new Random(seed), new LocalHosts(3));
            var options = Options with { Seed = seed, Copies = 1 + seed % 3, MaxLearners = seed % 2 == 0 ? 4 : 32, DisuseAt = seed % 4 < 2 ? 100 : 2 };
            var swarm = new LocalSwarm(options, hosts);
            SwarmLearner[] routers = [swarm.Learner(Both, Founders.Random(seed, 2)), swarm.Learner(Both, Founders.Random(seed, 2))];
            var (waiting, acknowledged, kills) = (new List<Lesson>(), new List<Lesson>(), 0);
            await routers[0].StartAsync(default);
            hosts.KillsAt = _ => random.Next(16) == 0 && ++kills > 0;

            for (var number = 0; number < 24 || waiting.Count > 0; number++)
            {
                var router = routers[random.Next(2)];
                if (number < 24)
                    waiting.Add(await router.ThumbAsync(Both, number, random.Next(2) * 2 - 1));
                var lesson = acknowledged.Count > 0 && random.Next(5) == 0 ? acknowledged[random.Next(acknowledged.Count)] : waiting[random.Next(waiting.Count)];
                if (await SucceedsAsync(() => router.LearnAsync(lesson, default).AsTask()) && waiting.Remove(lesson))
                    acknowledged.Add(lesson);
                Assert.InRange((await swarm.Broker.CountAsync(default)).Places, 2, options.MaxLearners);
            }

            await RepeatAsync(() => routers[0].StartAsync(default));
            for (var host = 0; host < hosts.Count; host++)
                hosts.Kill(host);
            var (census, living) = (await swarm.Broker.CountAsync(default), await swarm.LivingAsync());
            Assert.True(kills > 5 && census.Divisions > 3, $"Seed {seed} had {kills} kills and {census.Divisions} divisions.");
            Assert.Equal(acknowledged.Select(Example.IdOf).Order(), (await routers[0].RecallAsync(SwarmViews.Sum(), default)).Select(memory => memory.Id).Order());
            Assert.Equal(24 * options.Copies, (await swarm.MemoriesAsync(options.Shards)).Sum());
            Assert.Equal(options.Founders + census.Divisions - census.Displaced - census.Disused, living.Count);
            Assert.Equal(living.Count, hosts.Stored().Keys.Count(key => key.Key == "genome"));
            Assert.All(living.Values, heritage => Assert.Equal(heritage.Fitness.Lessons, heritage.Journal.Count));
            if (options is { MaxLearners: 32, DisuseAt: 100 })
                Assert.Equal(await DivisionsDueAsync(swarm, acknowledged[0]), census.Divisions);
        }
    }

    [Fact]
    public async Task Forgetting_reaches_a_child_whose_birth_was_cut_off()
    {
        var hosts = new LocalHosts(1);
        var swarm = new LocalSwarm(Options with { DivideAt = 1 }, hosts);
        var learner = swarm.Learner(Both, Founders.Random(1, 2));
        await learner.StartAsync(default);
        var lesson = await learner.ThumbAsync(Both, 0);
        hosts.KillsAt = write => write is { Unit: "agent-2", IsStored: true };
        await learner.LearnAsync(lesson, default);
        Assert.Single((await swarm.Broker.CountAsync(default)).Unborn);
        hosts.KillsAt = _ => false;

        await learner.ForgetAsync([lesson], default);

        Assert.Equal([0, 0, 0, 0], (await swarm.LivingAsync()).Values.Select(heritage => heritage.Journal.Count));
    }

    [Fact]
    public async Task Routers_that_teach_at_the_same_time_give_one_child_per_division()
    {
        var swarm = new LocalSwarm(Options with { MaxLearners = 64 });
        var first = swarm.Learner(Both, Founders.Random(1, 2));
        await first.StartAsync(default);
        var lessons = await Task.WhenAll(Enumerable.Range(0, 30).Select(number => first.ThumbAsync(Both, number)));

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(async () =>
        {
            var router = swarm.Learner(Both, Founders.Random(1, 2));
            foreach (var lesson in lessons)
                await router.LearnAsync(lesson, default);
        })));

        Assert.Equal(2 + 2 * 30 / Options.DivideAt, (await swarm.LivingAsync()).Count);
        Assert.Equal(30 * Options.Copies, (await swarm.MemoriesAsync(Options.Shards)).Sum());
    }

    /// <summary>By the agents' own counters, which the reply to a lesson tells. That lesson itself is not counted.</summary>
    private static async Task<long> DivisionsDueAsync(LocalSwarm swarm, Lesson any)
    {
        var due = 0L;
        foreach (var agent in await swarm.Broker.SampleAsync(new(256, 0), default))
        {
            var example = Example.Of(any with { Answer = "one more" });
            await RepeatAsync(async () => due += ((await swarm.Agent(agent.Place).LearnAsync(new(agent, example, false), default))!.Status.Interactions - 1) / Options.DivideAt);
        }
        return due;
    }

    private static async Task RepeatAsync(Func<Task> call)
    {
        for (var tries = 0; !await SucceedsAsync(call); tries++)
            Assert.InRange(tries, 0, 100);
    }

    private static async Task<bool> SucceedsAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
