using Mesh.Swarm.Growth;

namespace Mesh.Swarm.Tests.Growth;

public sealed class BlueprintTests
{
    private static readonly Cost Any = new(0, 0, 0, 0, TimeSpan.FromMicroseconds(100));
    private static readonly SwarmCosts Built = new(1000, Any, Any, Any, Any, Any, Any, Any, 400_000, 0, AgentBytes: 500_000, BrokerBytes: 130_000, 0);

    [Fact]
    public void A_hundred_agents_need_125000_questions_for_a_generation()
    {
        var founders = new Blueprint(100, Built);
        Assert.Equal((125_000, 0, 0), (founders.QuestionsPerGeneration, founders.Doublings, founders.QuestionsToGrow));
        Assert.Equal((1, 125_000), (new Blueprint(200, Built).Doublings, new Blueprint(200, Built).QuestionsToGrow));
    }

    [Fact]
    public void The_numbers_are_followed_to_ten_to_the_fifteenth()
    {
        var all = new Blueprint(1e15, Built);
        (double Expected, double Actual)[] figures =
        [
            (4.096e18, all.Bytes), (5e20, all.BuiltBytes), (1e6, all.Watts), (4.6e9, all.ChipWatts), (43.185, all.Doublings), (1.25e18, all.QuestionsPerGeneration),
            (1.25e12, all.SecondsPerGeneration), (1.25e8, all.IdleSeconds), (1.3e17, all.BrokerBytes), (1.25e14, all.BrokerSecondsPerGeneration),
            (0.1, Blueprint.SecondsPerQuestion), (0.05, all.BuiltSecondsPerQuestion), (0.16384, Blueprint.BitsPerParameter), (1e-15, Blueprint.JoulesPerOperation),
        ];
        Assert.All(figures, figure => Assert.Equal(1, figure.Actual / figure.Expected, 4));
    }

    [Fact]
    public void Operations_follow_the_layers()
    {
        const int Pass = 21 * 128 + 128 * 16 + 16 * 128, Response = 128 * 256;
        Assert.Equal(2 * Pass + 4 * 128 + Response, Operations.OfQuestion(words: 20, experts: 4));
        Assert.Equal(17 * Pass + 15 * 128 + 7 * 2 * 16 * 128 + 3 * Response, Operations.OfLesson(words: 20));
    }
}
