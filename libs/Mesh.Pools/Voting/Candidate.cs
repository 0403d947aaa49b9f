using Mesh.Contracts.Experts;

namespace Mesh.Pools.Voting;

/// <summary>An expert of the default family that writes text.</summary>
internal sealed record Candidate(ExpertId Id, ModelCard Card)
{
    /// <summary>Its card is only a claim.</summary>
    public bool IsUntrusted { get; init; }

    public bool HasExamples { get; init; }

    public bool HasAdapters { get; init; }

    public (long Parameters, double Bits) Strength => StrengthOf(Card);

    /// <summary>
    /// Another quantization of the same weights shares one of these. No header has a hash of the original weights, so they are told by
    /// their number and a name. Publishers differ in the header's name, and Ollama's files have none of their own.
    /// </summary>
    public IEnumerable<(long Parameters, string Name)> WeightKeys
    {
        get
        {
            if (HasAdapters || Card.Weights?.Quantization is not { Length: > 0 } quantization)
                return [];
            var file = Card.ModelPath.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase) ? Path.GetFileNameWithoutExtension(Card.ModelPath) : null;
            return new[] { Card.Name, file }.OfType<string>()
                .Select(name => string.Concat(name.Replace(quantization, "", StringComparison.OrdinalIgnoreCase).Where(char.IsLetterOrDigit)))
                .Where(name => name.Length > 0).Select(name => (Card.Parameters, name.ToUpperInvariant()));
        }
    }

    /// <summary>What is expected of a model before anything is measured. Bits per weight are rounded, since headers differ in size.</summary>
    public static (long Parameters, double Bits) StrengthOf(ModelCard card) =>
        (card.Parameters, Math.Round(8.0 * (card.Weights?.Bytes ?? 0) / Math.Max(1, card.Parameters), 1));

    public bool IsOtherQuantizationOf(Candidate other) =>
        Card.Weights?.Quantization != other.Card.Weights?.Quantization && WeightKeys.Intersect(other.WeightKeys).Any();
}
