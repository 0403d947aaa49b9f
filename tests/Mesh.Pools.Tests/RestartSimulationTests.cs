using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests;

/// <summary>Five models in a budget for three, ten clients, and one worker that is killed again and again. On a virtual clock.</summary>
public sealed class RestartSimulationTests
{
    public static TheoryData<int> MoreSeeds => [.. Enumerable.Range(3, 10)];

    [Theory, MemberData(nameof(MoreSeeds)), Trait("Suite", "Full")]
    public void No_request_is_refused_with_more_seeds(int seed) => No_request_is_refused(seed);

    [Theory, InlineData(1), InlineData(2)]
    public void No_request_is_refused(int seed)
    {
        var time = new VirtualTime(seed);
        var router = new SimulatedRouter(time, LostWorkerTests.CardOf, time.Random, maxQueued: 10);
        router.Hosts.Latency = () => time.Some(TimeSpan.FromMilliseconds(50));
        router.Hosts.Load = _ => Task.Delay(time.Some(TimeSpan.FromSeconds(2)), time);
        time.Run(async () =>
        {
            router.Hosts.Add(SimulatedHosts.Worker("worker", 30));
            var specs = Enumerable.Range(0, 5).Select(i => new ExpertSpec { Id = ExpertId.Parse($"e{i}"), ModelPath = $"/e{i}" });
            await router.StartAsync(SimulatedRouter.CatalogueOf(specs));
            var clients = Task.WhenAll(Enumerable.Range(0, 10).Select(_ => AskAsync()));
            while (!clients.IsCompleted)
            {
                await Task.Delay(TimeSpan.FromSeconds(4) + time.Some(TimeSpan.FromSeconds(10)), time);
                router.Hosts.Kill(router.Hosts["worker"]);
                await Task.Delay(time.Some(TimeSpan.FromSeconds(5)), time);
                router.Hosts.Start(router.Hosts["worker"]);
            }
            await clients;
            await router.StopAsync();
        });

        async Task AskAsync()
        {
            for (var i = 0; i < 50; i++)
            {
                using var lease = await router.Models.LeaseAsync($"e{time.Random.Next(5)}", new(ModelUse.Write), default);
                await lease.LoadAsync(1, 1, default);
                Assert.Contains(router.Models.Ready, peer => peer.Id == lease.Only);
                await Task.Delay(time.Some(TimeSpan.FromSeconds(1)), time);
            }
        }
    }
}
