using System.Numerics;
using System.Numerics.Tensors;
using Mesh.Learning.Questions;
using Mesh.Swarm.Networks;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Memories;

/// <summary>The signs of 256 random projections of an embedding (Charikar 2002). Two keys differ in about <c>256 * angle / pi</c> signs.</summary>
public readonly record struct SignKey(ulong A, ulong B, ulong C, ulong D)
{
    public const int Signs = 256;

    private static readonly float[] Projections = Draw();

    /// <param name="embedding">See <see cref="Question.Embedding"/>.</param>
    public static SignKey Of(byte[] embedding)
    {
        var question = SparseQuestion.Of(embedding);
        Span<float> sums = stackalloc float[Signs];
        for (var i = 0; i < question.Words.Length; i++)
            TensorPrimitives.MultiplyAdd(Projections.AsSpan(question.Words[i] * Signs, Signs), question.Values[i], sums, sums);
        Span<ulong> bits = stackalloc ulong[4];
        for (var i = 0; i < Signs; i++)
            bits[i / 64] |= (sums[i] > 0 ? 1UL : 0) << i % 64;
        return new(bits[0], bits[1], bits[2], bits[3]);
    }

    /// <summary>The number of signs that differ.</summary>
    public int Distance(in SignKey other) =>
        BitOperations.PopCount(A ^ other.A) + BitOperations.PopCount(B ^ other.B) + BitOperations.PopCount(C ^ other.C) + BitOperations.PopCount(D ^ other.D);

    /// <summary>The positions of the <paramref name="count"/> nearest keys, in no order. Two scans: the first finds the distance up to which keys are taken.</summary>
    public List<int> Nearest(ReadOnlySpan<SignKey> keys, int count)
    {
        Span<int> histogram = stackalloc int[Signs + 1];
        foreach (ref readonly var key in keys)
            histogram[Distance(key)]++;
        var (limit, atLimit) = (0, count);
        while (limit < Signs && histogram[limit] < atLimit)
            atLimit -= histogram[limit++];
        var nearest = new List<int>(count);
        for (var i = keys.Length - 1; i >= 0; i--)
            if (Distance(keys[i]) is var distance && (distance < limit || (distance == limit && atLimit-- > 0)))
                nearest.Add(i);
        return nearest;
    }

    private static float[] Draw()
    {
        var projections = new float[Question.Size * Signs];
        new SplitMix(Signs).AddNoise(projections, 1);
        return projections;
    }
}
