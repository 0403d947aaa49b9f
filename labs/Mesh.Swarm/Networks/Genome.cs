using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using Mesh.Learning.Questions;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Networks;

/// <summary>What an agent is born with. It holds nothing of any lesson and never changes.</summary>
/// <param name="Weights"><see cref="Parameters"/> little-endian floats: the layers 512 to 128, 128 to 16, 16 to 128, and 128 to the response.</param>
/// <param name="Memory">The memory vector at birth: 512 little-endian floats.</param>
/// <param name="Penalty">How strongly it doubts a single lesson, as in a ridge regression; 0.1 to 10.</param>
/// <param name="Salt">Decides the first weights for an expert, and which lessons are rehearsed.</param>
public sealed record Genome(byte[] Weights, byte[] Memory, float Penalty, ulong Salt)
{
    public const int Wide = 128, Narrow = 16, ResponseSize = 256;

    /// <summary>102,400. Each expert adds 128.</summary>
    public const int Parameters = (Question.Size + 2 * Narrow + ResponseSize) * Wide;

    /// <summary>Standard deviations of a mutation: of a weight relative to its layer's root mean square, of the memory, and of the penalty's logarithm.</summary>
    public const float WeightMutation = 0.01f, MemoryMutation = 0.001f, PenaltyMutation = 0.1f;

    private const float LeastPenalty = 0.1f, MostPenalty = 10;

    internal static readonly Range Input = ..(Question.Size * Wide), Down = After(Input, Narrow), Up = After(Down, Narrow), Response = After(Up, ResponseSize);

    /// <summary>The first layer starts small, so that a new agent has almost no opinion. The middle ones keep the length of a gradient.</summary>
    public static Genome Random(ulong seed)
    {
        var random = new SplitMix(seed);
        var weights = new byte[Parameters * sizeof(float)];
        foreach (var (layer, deviation) in new[] { (Input, 0.05f), (Down, 1 / MathF.Sqrt(Wide)), (Up, 1 / MathF.Sqrt(Narrow)), (Response, 0.001f) })
            random.AddNoise(Floats(weights)[layer], deviation);
        return new(weights, new byte[Question.Size * sizeof(float)], Math.Clamp(MathF.Exp(random.Normal()), LeastPenalty, MostPenalty), random.Next());
    }

    /// <summary>A child's genome. The same seed gives the same child.</summary>
    public Genome Mutated(ulong seed)
    {
        var random = new SplitMix(Salt ^ SplitMix.Mix(seed));
        var (weights, memory) = (Weights.ToArray(), Memory.ToArray());
        foreach (var range in new[] { Input, Down, Up, Response })
        {
            var layer = Floats(weights)[range];
            random.AddNoise(layer, WeightMutation * TensorPrimitives.Norm(layer) / MathF.Sqrt(layer.Length));
        }
        random.AddNoise(Floats(memory), MemoryMutation);
        return new(weights, memory, Math.Clamp(Penalty * MathF.Exp(PenaltyMutation * random.Normal()), LeastPenalty, MostPenalty), random.Next());
    }

    internal static Span<float> Floats(byte[] bytes) => MemoryMarshal.Cast<byte, float>(bytes.AsSpan());

    internal Genome Checked() =>
        Weights.Length == Parameters * sizeof(float) && Memory.Length == Question.Size * sizeof(float) && Penalty is >= LeastPenalty and <= MostPenalty
        && float.IsFinite(TensorPrimitives.Norm(Floats(Weights)) + TensorPrimitives.Norm(Floats(Memory)))
            ? this
            : throw new ArgumentException(
                $"A genome needs {Parameters} finite weights, a memory of {Question.Size} finite numbers and a penalty from {LeastPenalty} to {MostPenalty}.");

    private static Range After(Range layer, int rows) => layer.End..(layer.End.Value + rows * Wide);
}
