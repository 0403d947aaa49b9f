using Mesh.Learning.Swarms;
using Mesh.Swarm;
using Mesh.Swarm.Remote;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests.Features.Learning.Swarm;

/// <summary>The router with a swarm. Its units are in this process.</summary>
[Trait("Suite", "Full")]
public sealed class SwarmServicesTests
{
    private const string Route = "/mesh/learning/swarm";

    [Theory]
    [InlineData("Memories", 0, 12)]
    [InlineData("Swarm", 4, 0)]
    [InlineData("SwarmMemories", 4, 12)]
    public async Task Thumbs_change_who_leads_and_the_status_shows_what_learned_from_them(string method, int living, int memories)
    {
        // Outside the wait below: on a busy machine it takes many seconds.
        await Founders.EvolvedAsync(new SwarmOptions().Seed);
        await using var router = await LearningRouter.StartAsync(
            null, null, $"--Mesh:Learning:Method={method}", "--Mesh:Learning:AdviceTimeout=00:01:00", "--Mesh:Swarm:Founders=2", "--Mesh:Swarm:DivideAt=10");
        await router.AskAsync();
        await StatusAsync(router);
        Assert.True(await StatusAsync(router) is { Living: 0, Unborn: 0, Agents: [], Memories: 0, Shards: [0, 0, 0, 0] });

        await router.PreferAsync("delta");
        await Signals.UntilAsync(async () => await router.StatusAsync() is { Lessons: 12, Waiting: 0 });

        Assert.Equal("delta", (await router.AskAsync()).Weights[0].Expert);
        var status = await StatusAsync(router);
        Assert.Equal((living, living / 2, memories), (status.Living, status.Divisions, status.Memories));
        Assert.Equal(new[] { (0, 12L), (0, 12L), (1, 2L), (1, 2L) }[..living], status.Agents.Select(agent => (agent.Generation, agent.Lessons)));
    }

    [Fact]
    public async Task A_router_that_does_not_use_the_swarm_never_calls_it()
    {
        var calls = 0;
        await using var router = await StartAsync((_, _, _, _) => throw new HttpRequestException($"Call {Interlocked.Increment(ref calls)}."));

        await router.PreferAsync("delta", rounds: 1);
        await router.AskAsync();
        await router.StatusAsync();
        await router.ForgetAsync();

        Assert.Equal(0, calls);
    }

    [Fact]
    public async Task While_the_workers_are_away_answers_go_on_lessons_wait_and_the_status_says_so()
    {
        await using var router = await StartAsync((_, _, _, _) => throw new HttpRequestException("No host."), "--Mesh:Learning:Method=SwarmMemories");

        Assert.Equal("yes", await router.RateAsync((await router.AskAsync()).Id, "up"));

        Assert.Equal(1, (await router.StatusAsync()).Waiting);
        using var response = await router.Client.GetAsync(Route);
        Assert.Equal(503, (int)response.StatusCode);
        Assert.Contains("The swarm does not answer. No host.", await response.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("Founders=17", "Founders must be from 1 to 16")]
    [InlineData("Copies=0", "Copies must be from 1 to 3")]
    [InlineData("KeepsTexts=true", "keeps no texts")]
    [InlineData("AdviceDeadline=00:00:01", "Mesh:Learning:AdviceTimeout")]
    public async Task A_wrong_setting_ends_the_start(string setting, string said)
    {
        var fault = await Assert.ThrowsAsync<OptionsValidationException>(() => RouterHost.StartToysAsync(null, $"--Mesh:Swarm:{setting}"));
        Assert.StartsWith("Mesh:Swarm", fault.Message);
        Assert.Contains(said, fault.Message);
    }

    private static Task<LearningRouter> StartAsync(UnitTransport transport, params string[] settings) =>
        LearningRouter.StartAsync(null, builder => builder.Services.AddSingleton<ISwarmUnits>(new RemoteSwarm(transport, new())), settings);

    private static async Task<SwarmStatus> StatusAsync(LearningRouter router) => (await router.Client.GetFromJsonAsync(Route, SwarmStatusJson.Default.SwarmStatus))!;
}
