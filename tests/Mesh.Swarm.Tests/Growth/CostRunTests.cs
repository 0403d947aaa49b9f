using Mesh.Swarm.Growth;
using Mesh.Swarm.Networks;

namespace Mesh.Swarm.Tests.Growth;

/// <summary>Counts only: the clock stands still.</summary>
public sealed class CostRunTests
{
    private static readonly Task<SwarmCosts[]> Measured = Task.WhenAll(new[] { 10, 1000, 10_000 }.Select(agents => CostRun.MeasureAsync(agents, 6, () => TimeSpan.Zero, default)));

    [Fact]
    public async Task A_question_costs_the_same_with_10_and_10000_agents()
    {
        var costs = await Measured;
        Assert.All(costs, size =>
        {
            Assert.Equal((8 + 4, 0, 0), (size.Question.Calls, size.Question.BytesRead, size.Question.BytesWritten));
            Assert.InRange(size.Question.BytesSent / costs[0].Question.BytesSent, 0.98, 1.02);
            Assert.Equal(costs[0].QuestionOperations, size.QuestionOperations);
        });
    }

    [Fact]
    public async Task A_lesson_makes_the_same_calls_and_writes_at_most_a_page_of_the_broker_for_each_agent()
    {
        var costs = await Measured;
        Assert.All(costs, size => Assert.Equal((8 + 1 + 3, 0), (size.Lesson.Calls, size.Lesson.BytesRead)));
        Assert.All(costs, size => Assert.InRange(size.Report.BytesWritten, 1000, 8 * 2500));
        Assert.InRange(costs[2].Lesson.BytesWritten / costs[1].Lesson.BytesWritten, 0.85, 1.15);
    }

    [Fact]
    public async Task A_division_moves_one_genome_in_a_swarm_of_any_size()
    {
        var costs = await Measured;
        Assert.All(costs, size =>
        {
            Assert.Equal(costs[0].Division.Calls, size.Division.Calls);
            Assert.InRange(size.Division.BytesWritten / (Genome.Parameters * sizeof(float)), 1, 1.6);
        });
    }

    [Fact]
    public async Task Ten_times_the_agents_store_ten_times_the_bytes()
    {
        var costs = await Measured;
        Assert.InRange(costs[2].StoredBytes / costs[1].StoredBytes, 9.8, 10.2);
        Assert.InRange((double)costs[2].BrokerBytes / costs[1].BrokerBytes, 9.8, 10.4);
        Assert.Equal([1, 1, 3], costs.Select(size => size.Hosts));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_changed_vote_and_forgetting_call_every_agent_and_a_restarted_broker_reads_all_it_has() => Assert.All(await Measured, size =>
    {
        Assert.Equal(size.Agents + size.Lesson.Calls + 2, size.ChangedVote.Calls);
        Assert.Equal(size.Agents + 4 + 2, size.Forgetting.Calls);
        Assert.Equal(size.BrokerBytes, size.Restart.BytesRead);
    });

    [Theory]
    [InlineData(9, 1), InlineData(1_000_001, 1), InlineData(10, 0), InlineData(10, 101)]
    public Task Sizes_out_of_range_are_refused(int agents, int questions) =>
        Assert.ThrowsAnyAsync<ArgumentException>(() => CostRun.MeasureAsync(agents, questions, () => TimeSpan.Zero, default));
}
