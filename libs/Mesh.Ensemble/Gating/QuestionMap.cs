using System.Collections.Frozen;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.Gating;

/// <summary>
/// The part of a gate that chooses by what a question says: a linear map from the state in which one member, the reader, is after the question, to the
/// log-probability that each expert is the one to answer it.
/// </summary>
/// <param name="Reader">The expert whose state it is.</param>
/// <param name="AskedShare">See <see cref="IGate.AskedShare"/>.</param>
/// <param name="Biases">One an expert of the gate, in nats.</param>
/// <param name="Weights">Expert by expert, one for each number of the normalised state: little-endian single-precision numbers.</param>
public sealed record QuestionMap(
    [property: JsonRequired] string Reader, [property: JsonRequired] double AskedShare, [property: JsonRequired] IReadOnlyList<float> Biases,
    [property: JsonRequired] byte[] Weights)
{
    /// <summary>So that sums stay finite. Scores have a far smaller bound, whatever the weights are.</summary>
    private const float MostWeight = 1e9f;

    /// <summary>Probability that the reader gets beside its own: where the map sees no second choice, the member for general questions is the next best.</summary>
    private const double ReaderDoubt = 0.02;

    /// <summary>The same for all others together. It bounds the scores, so that feedback can still overrule a map that is sure and wrong.</summary>
    private const double Doubt = 0.002;

    /// <summary>Numbers in a state.</summary>
    [JsonIgnore]
    public int Width => Weights.Length / sizeof(float) / Biases.Count;

    /// <summary>What is wrong with it as a part of a gate of these experts; null when all is well.</summary>
    internal string? Fault(IReadOnlyList<string> experts) =>
        !ExpertId.TryParse(Reader, out _) || !experts.Contains(Reader) ? $"its reader '{Reader}' is not one of its experts"
        : AskedShare is not (> 0 and <= 1) ? $"its asked share is {AskedShare}; it must be above 0 and at most 1"
        : Biases?.Count != experts.Count || Weights is not { Length: > 0 } || Weights.Length % (sizeof(float) * experts.Count) != 0
            ? $"its question map does not match {experts.Count} experts"
        : !Biases.Concat(MemoryMarshal.Cast<byte, float>(Weights).ToArray()).All(w => Math.Abs(w) <= MostWeight) ? "its question map has a weight out of range"
        : null;

    internal QuestionScores Read(IReadOnlyList<string> experts, ReadOnlySpan<float> state)
    {
        if (state.Length != Width)
            throw new ArgumentException($"Its hidden state has {state.Length} dimensions, but the gate was trained on {Width}. It is a different model.");
        var weights = MemoryMarshal.Cast<byte, float>(Weights);
        var (logits, chances) = (new double[experts.Count], new float[experts.Count]);
        for (var expert = 0; expert < logits.Length; expert++)
        {
            logits[expert] = Biases[expert];
            for (var i = 0; i < state.Length; i++)
                logits[expert] += (double)weights[expert * state.Length + i] * state[i];
        }
        Softmax.Weights(logits, chances);
        var least = Doubt / experts.Count;
        return new(experts.Index().ToFrozenDictionary(e => e.Item, e => Math.Log((chances[e.Index] + (e.Item == Reader ? ReaderDoubt : least)) / least)))
        {
            State = new(Reader, state.ToArray()),
        };
    }
}
