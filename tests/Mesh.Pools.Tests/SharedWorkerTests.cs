using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests;

/// <summary>Two routers and one worker of a fleet, whose clients never pause. Each model takes 10 bytes. The clock is virtual.</summary>
public sealed class SharedWorkerTests
{
    private static readonly TimeSpan Answer = TimeSpan.FromSeconds(5), Load = TimeSpan.FromSeconds(8);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory, MemberData(nameof(Seeds))]
    public void Models_that_do_not_fit_together_take_turns_across_routers(int seed) => Lab.Run(seed, budget: 15, async lab =>
    {
        (int Router, string Model)[] clients = seed % 2 == 0 ? [(0, "a"), (0, "a"), (1, "b"), (1, "b")] : [(0, "a"), (0, "b"), (1, "a"), (1, "b")];

        var waits = await Task.WhenAll(clients.Select(client => lab.AskOftenAsync(client.Router, client.Model)));

        Assert.InRange(waits.Max(), TimeSpan.Zero, 5 * (Load + Answer));
    });

    [Theory, InlineData(true), InlineData(false)]
    public void A_stop_at_one_router_holds_up_nobody_while_another_uses_the_model(bool byKeepAlive) => Lab.Run(1, budget: 15, async lab =>
    {
        await lab.AskAsync(1, "a");
        var steady = Task.WhenAll(lab.AskOftenAsync(1, "a"), lab.AskOftenAsync(1, "a"));
        await lab.AskAsync(0, "a", byKeepAlive ? TimeSpan.Zero : null);
        if (!byKeepAlive)
            lab.Routers[0].Residency.Unload([ExpertId.Parse("a")]);
        await lab.PauseAsync(Answer);

        await lab.AskAsync(0, "a", TimeSpan.Zero);

        await steady;
        await lab.PauseAsync(Answer);
        Assert.Equal((1, 0), (lab.Loads.Count, lab.Worker.UsedBytes));
    });

    [Fact]
    public void An_idle_model_leaves_before_one_that_answers_another_router() => Lab.Run(1, budget: 25, async lab =>
    {
        var steady = Task.WhenAll(lab.AskOftenAsync(1, "a"), lab.AskOftenAsync(1, "a"));
        await lab.PauseAsync(2 * Load);

        await lab.AskAsync(0, "b");
        await lab.AskAsync(0, "c");

        await steady;
        Assert.Equal(["a", "b", "c"], lab.Loads);
    });

    private sealed class Lab(VirtualTime time, SimulatedRouter[] routers, FleetWorker name)
    {
        public SimulatedRouter[] Routers => routers;

        public SimulatedHost Worker => routers[0].Hosts[name.Name];

        public List<string> Loads { get; } = [];

        public static void Run(int seed, long budget, Func<Lab, Task> test)
        {
            var time = new VirtualTime(seed);
            var first = new SimulatedRouter(time, LostWorkerTests.CardOf, time.Random);
            var (hosts, name) = (first.Hosts, new FleetWorker("gpu", "00000001"));
            var lab = new Lab(time, [first, new(time, LostWorkerTests.CardOf, time.Random, hosts: hosts)], name);
            hosts.Latency = () => TimeSpan.FromMilliseconds(time.Random.Next(1, 50));
            hosts.Load = replica =>
            {
                lab.Loads.Add(replica.Value[..1]);
                return Task.Delay(Load, time);
            };
            time.Run(async () =>
            {
                hosts.Add(SimulatedHosts.Worker("fixed", long.MaxValue / 4));
                hosts["fixed"].OnlyFleets = true;
                hosts.Add(SimulatedHosts.Worker(name.Name, budget), isMachine: true);
                foreach (var router in lab.Routers)
                {
                    await router.StartAsync(SimulatedRouter.CatalogueOf(((string[])["a", "b", "c"])
                        .Select(model => new ExpertSpec { Id = ExpertId.Parse(model), ModelPath = $"/{model}" })));
                    await router.UntilAsync(() => router.Table.Now.All.All(row => row.IsParked));
                    await router.Experts.SetFleetWorkersAsync([name], default);
                }
                await test(lab);
                await Task.WhenAll(lab.Routers.Select(router => router.StopAsync()));
            });
        }

        public Task PauseAsync(TimeSpan pause) => Task.Delay(pause, time);

        /// <returns>The longest wait in ten minutes of requests.</returns>
        public async Task<TimeSpan> AskOftenAsync(int router, string model)
        {
            var longest = TimeSpan.Zero;
            for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < TimeSpan.FromMinutes(10);)
                longest = (await AskAsync(router, model)) is var wait && wait > longest ? wait : longest;
            return longest;
        }

        /// <returns>How long it has waited for the model.</returns>
        public async Task<TimeSpan> AskAsync(int router, string model, TimeSpan? keepAlive = null)
        {
            var (began, replica) = (time.GetTimestamp(), name.ReplicaOf(ExpertId.Parse(model)));
            using var lease = await routers[router].Models.LeaseAsync(model, new(ModelUse.Write, KeepAlive: keepAlive), default);
            await lease.LoadAsync(1, 1, default);
            var (waited, connection) = (time.GetElapsedTime(began), routers[router].Row(replica.Value).Connection!);
            AddSessions(replica, connection.Load!, 1);
            await PauseAsync(Answer * (0.5 + time.Random.NextDouble()));
            Assert.False(connection.Closed.IsCompleted, "The model was unloaded during an answer.");
            AddSessions(replica, connection.Load!, -1);
            return waited;
        }

        /// <summary>As a worker does, it tells each router of the others' sessions.</summary>
        private void AddSessions(ExpertId replica, ExpertLoad at, int count)
        {
            at.AddSessions(count);
            var loads = Worker.Models[replica].Connections.ConvertAll(connection => connection.Load);
            foreach (var load in loads.Where(load => load != at))
                (load.OtherSessions, load.OthersAt) = (loads.Sum(one => one.Sessions) - load.Sessions, time.GetTimestamp());
        }
    }
}
