using Mesh.Testing;

namespace Mesh.Pools.Tests.Table;

public sealed class TableSimulationTests
{
    [Theory, Trait("Category", "Seeds"), InlineData(false), InlineData(true)]
    public void No_budget_is_exceeded_no_answer_loses_its_last_replica_to_an_eviction_and_every_request_ends(bool kills)
    {
        var runs = Enumerable.Range(1, Schedules.Or(4)).Select(seed => Run(seed, kills)).Select(run => Events.Select(run.Count).ToArray()).ToList();
        // A run in which nothing happens would pass too.
        foreach (var (at, what) in Events.Index().Where(one => kills || one.Item != "kill"))
            Assert.True(runs.Sum(counts => counts[at]) >= 2 * runs.Count, $"Too few of '{what}'.");
    }

    /// <summary>Each of these once exceeded a budget: the memory of a second copy was freed too early, or set aside on the wrong worker.</summary>
    [Theory, InlineData(54), InlineData(288), InlineData(439), InlineData(565), InlineData(823)]
    public void A_copy_counts_for_as_long_as_its_worker_has_it(int seed) => Assert.Empty(Run(seed, kills: true).Violations);

    /// <summary>In the first, a request waited for the memory of its own spare. In the second, an answer began on a replica that it did not hold.</summary>
    [Theory, InlineData(1293, false), InlineData(1890, true)]
    public void A_request_holds_the_replica_that_answers_and_waits_for_none_of_its_own(int seed, bool kills) => Assert.Empty(Run(seed, kills).Violations);

    [Fact]
    public void A_replica_that_moves_after_its_grant_gets_room_before_waiting_requests() => Assert.Empty(Run(73, kills: false).Violations);

    [Fact]
    public void A_seed_gives_the_same_run_every_time() => Assert.Equal(Run(7, kills: true).Transcript, Run(7, kills: true).Transcript);

    private static string[] Events => ["answered", "UnloadAsync", "RetireAsync", "vote on m", "vote on e", "kill"];

    private static TableSimulation Run(int seed, bool kills)
    {
        var simulation = new TableSimulation(seed, kills);
        var fault = Record.Exception(simulation.Run);
        Assert.True(fault is null && simulation.Violations.Count == 0, $"Seed {seed}: {simulation.Violations.FirstOrDefault()} {fault}");
        return simulation;
    }
}
