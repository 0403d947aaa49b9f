using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization;

namespace Mesh.Ensemble.Gating;

/// <summary>A linear classifier: the softmax of <c>weights * features + biases</c>.</summary>
/// <param name="Biases">One for each class, in nats.</param>
/// <param name="Weights">Class by class, one for each feature: little-endian single-precision numbers.</param>
public sealed record LinearMap([property: JsonRequired] IReadOnlyList<float> Biases, [property: JsonRequired] byte[] Weights)
{
    /// <summary>So that sums stay finite.</summary>
    private const float MaxWeight = 1e9f;

    /// <summary>The probability of each class.</summary>
    /// <exception cref="ArgumentException">It takes another number of features.</exception>
    public float[] Chances(ReadOnlySpan<float> features)
    {
        var weights = MemoryMarshal.Cast<byte, float>(Weights);
        if (features.Length * Biases.Count != weights.Length)
            throw new ArgumentException(
                $"Its hidden state has {features.Length} dimensions, but the gate was trained on {weights.Length / Biases.Count}. It is a different model.");
        var (logits, chances) = (new double[Biases.Count], new float[Biases.Count]);
        for (var i = 0; i < logits.Length; i++)
            logits[i] = Biases[i] + TensorPrimitives.Dot(weights.Slice(i * features.Length, features.Length), features);
        Softmax.Weights(logits, chances);
        return chances;
    }

    internal bool HasShape(int classes, int features) => Biases?.Count == classes && Weights?.Length == (long)sizeof(float) * classes * features;

    internal bool IsInRange() => Biases.Concat(MemoryMarshal.Cast<byte, float>(Weights).ToArray()).All(weight => Math.Abs(weight) <= MaxWeight);
}
