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
    /// <summary>Null in a gate of an earlier release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReaderProfile? Profile { get; init; }

    /// <summary>Numbers in a state.</summary>
    [JsonIgnore]
    public int Width => Weights.Length / sizeof(float) / Biases.Count;

    private LinearMap Map => new(Biases, Weights);

    /// <summary>What is wrong with it as a part of a gate of these experts; null when all is well.</summary>
    internal string? Fault(IReadOnlyList<string> experts) =>
        !ExpertId.TryParse(Reader, out _) || !experts.Contains(Reader) ? $"its reader '{Reader}' is not one of its experts"
        : AskedShare is not (> 0 and <= 1) ? $"its asked share is {AskedShare}; it must be above 0 and at most 1"
        : Biases?.Count != experts.Count || Weights is not { Length: > 0 } || !Map.HasShape(experts.Count, Width) ? $"its question map does not match {experts.Count} experts"
        : !Map.IsInRange() ? "its question map has a weight out of range"
        : Profile is { } profile && (profile.Width != Width || !profile.IsSound()) ? "the profile of its reader is damaged"
        : null;

    internal Dictionary<string, double> Chances(IReadOnlyList<string> experts, ReadOnlySpan<float> state) =>
        experts.Zip(Map.Chances(state)).ToDictionary(expert => expert.First, expert => (double)expert.Second);
}
