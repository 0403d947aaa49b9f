using Mesh.Swarm.Growth;

namespace Mesh.Swarm.Tests.Growth;

public sealed class LifeRunTests
{
    private static readonly SwarmOptions Small = new() { Founders = 2, MaxLearners = 8, Asked = 2, DivideAt = 10 };

    [Fact]
    public async Task A_swarm_grows_to_its_bound_and_then_each_child_costs_a_life()
    {
        // A clock that moves one second for each point, which is 25 questions.
        var seconds = 0;
        var run = await LifeRun.LiveAsync(Small, 200, () => TimeSpan.FromSeconds(seconds++), default);
        var last = run.Points[^1].Census;
        Assert.Equal(2, run.Points[0].Census.Living);
        Assert.All(run.Points, point => Assert.Equal(Math.Min(8, point.Census.Births), point.Census.Living));
        Assert.All(run.Points, point => Assert.InRange(point.Census.Divisions, 0, point.Questions * Small.Asked / Small.DivideAt));
        Assert.Equal(last.Divisions - 6, last.Displaced);
        Assert.InRange(last.Displaced, 8, 34);
        Assert.Equal(40, run.QuestionsPerGeneration);
        Assert.Equal(TimeSpan.FromSeconds(40.0 / 25), run.GenerationTime);
    }

    [Fact]
    public async Task A_swarm_that_never_fills_has_no_time_for_a_generation()
    {
        var run = await LifeRun.LiveAsync(Small, 3, () => TimeSpan.Zero, default);
        Assert.Equal([0, 3], run.Points.Select(point => point.Questions));
        Assert.Null(run.GenerationTime);
    }
}
