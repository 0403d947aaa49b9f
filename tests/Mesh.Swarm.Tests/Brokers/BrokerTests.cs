using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Simulation;

namespace Mesh.Swarm.Tests.Brokers;

public sealed class BrokerTests
{
    [Fact]
    public async Task In_a_full_swarm_the_child_takes_the_place_of_the_least_fit_but_never_its_parents()
    {
        var broker = await FoundedAsync(new() { Founders = 3, MaxLearners = 3, DivideAt = 10 });
        var report = ReportOf(Status(0, 10, fitness: -9), Status(1, 1, fitness: 5), Status(2, 1, fitness: -1));

        await broker.ReportAsync(report, default);
        var census = await broker.ReportAsync(report, default);

        Assert.Equal([new Division(new(0, 1), new(2, 4))], census.Unborn);
        Assert.Equal([1, 2], (await broker.SampleAsync(new(8, 0), default)).Select(agent => agent.Number).Order());
    }

    [Fact]
    public async Task A_parent_keeps_its_place_until_its_child_is_born()
    {
        var broker = await FoundedAsync(new() { Founders = 2, MaxLearners = 3, DivideAt = 1 });
        var report = ReportOf(Status(0, 1), Status(1, 1));

        var first = Assert.Single((await broker.ReportAsync(report, default)).Unborn);
        var second = Assert.Single((await broker.ReportAsync(report with { Born = [first.Child] }, default)).Unborn);

        Assert.Equal((0, 1), (first.Parent!.Value.Place, second.Parent!.Value.Place));
    }

    [Fact]
    public async Task Agents_without_lessons_die_but_enough_for_a_question_stay_and_a_free_place_is_used_again()
    {
        var broker = await FoundedAsync(new() { Founders = 4, Asked = 2, DisuseAt = 5, DivideAt = 50 });
        for (var lesson = 1; lesson <= 20; lesson++)
            Assert.Equal(4, (await broker.ReportAsync(ReportOf(Status(0, lesson)), default)).Living);

        var census = await broker.ReportAsync(ReportOf(Status(0, 21)), default);
        Assert.Equal((2, 2, 2), (census.Living, census.Disused, census.Unburied.Count));
        Assert.Contains(new(0, 1), await broker.SampleAsync(new(8, 0), default));

        var later = await broker.ReportAsync(ReportOf(Status(0, 50)) with { Buried = census.Unburied }, default);
        Assert.Empty(later.Unburied);
        Assert.Contains(Assert.Single(later.Unborn).Child.Place, census.Unburied.Select(agent => agent.Place));
    }

    [Fact]
    public async Task A_large_population_is_sampled_evenly_and_a_report_writes_a_small_part_of_it()
    {
        var hosts = new LocalHosts(1);
        var broker = await FoundedAsync(new() { Founders = 2000, MaxLearners = 2000 }, hosts);
        hosts.Kill(0);
        hosts.KillsAt = write => write.Bytes > 12_000;

        Assert.Equal(2000, (await broker.ReportAsync(ReportOf(Status(1234, 1)), default)).Living);

        var samples = await Task.WhenAll(Enumerable.Range(0, 500).Select(seed => broker.SampleAsync(new(8, (ulong)seed), default)));
        Assert.All(samples, sample => Assert.Equal(8, sample.Distinct().Count()));
        Assert.All(samples.SelectMany(sample => sample).CountBy(agent => agent.Place / 500), quarter => Assert.InRange(quarter.Value, 900, 1100));
    }

    private static AgentStatus Status(int founder, long interactions, double fitness = 0) => new(new(founder, founder + 1), interactions, new(fitness, 10));

    private static Report ReportOf(params AgentStatus[] learned) => new(learned, [], []);

    private static async Task<IBroker> FoundedAsync(SwarmOptions options, LocalHosts? hosts = null)
    {
        var broker = new LocalSwarm(options, hosts).Broker;
        for (var census = await broker.ReportAsync(Report.Nothing, default); census.Unborn.Count > 0;)
            census = await broker.ReportAsync(new([], [.. census.Unborn.Select(division => division.Child)], []), default);
        return broker;
    }
}
