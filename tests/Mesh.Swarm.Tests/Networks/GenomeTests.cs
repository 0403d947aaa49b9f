using System.Numerics.Tensors;
using Mesh.Swarm.Networks;

namespace Mesh.Swarm.Tests.Networks;

public sealed class GenomeTests
{
    private static readonly Genome Parent = Genome.Random(1);

    [Fact]
    public void A_mutation_moves_each_layer_by_a_hundredth_of_its_scale_and_the_memory_by_a_thousandth()
    {
        var child = Parent.Mutated(2);

        foreach (var layer in new[] { Genome.Input, Genome.Down, Genome.Up, Genome.Response })
        {
            var before = Genome.Floats(Parent.Weights)[layer];
            Assert.Equal(0.01, TensorPrimitives.Distance(before, Genome.Floats(child.Weights)[layer]) / TensorPrimitives.Norm(before), tolerance: 0.0006);
        }
        Assert.Equal(0.001, TensorPrimitives.Distance(Genome.Floats(Parent.Memory), Genome.Floats(child.Memory)) / Math.Sqrt(512), tolerance: 0.0001);
        Assert.Equal(102_400, Genome.Response.End.Value);
    }

    [Fact]
    public void The_seed_decides_the_child()
    {
        Assert.True(Parent.Mutated(2).Weights.AsSpan().SequenceEqual(Parent.Mutated(2).Weights));
        Assert.False(Parent.Mutated(2).Weights.AsSpan().SequenceEqual(Parent.Mutated(3).Weights));
    }
}
