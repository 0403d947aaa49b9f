using Mesh.Swarm.Simulation;

namespace Mesh.Swarm.Tests.Simulation;

public sealed class FoundersTests
{
    [Fact]
    public async Task The_same_seed_evolves_the_same_founders()
    {
        var (one, other) = (await Founders.EvolvedAsync(1), await Founders.EvolveAsync(1));

        Assert.Equal(8, one.DistinctBy(genome => genome.Salt).Count());
        Assert.All(one.Zip(other), pair => Assert.True(pair.First.Weights.AsSpan().SequenceEqual(pair.Second.Weights)));
        Assert.Empty(one.Select(genome => genome.Salt).Intersect(Founders.Random(1, 16).Select(genome => genome.Salt)));
    }
}
