namespace Mesh.Contracts.Experts;

/// <summary>How a model's file wants tokens to be drawn. A value that the file does not give is null.</summary>
public sealed record ModelSampling
{
    public const int MaxSuppressed = 1024;

    /// <summary>As <see cref="PenaltyWindow"/>: the whole text.</summary>
    public const int WholeText = -1;

    private const int MaxCount = 1 << 20;

    public float? Temperature { get; init; }

    /// <summary>0 is no limit.</summary>
    public int? TopK { get; init; }

    public float? TopP { get; init; }
    public float? MinP { get; init; }
    public float? RepetitionPenalty { get; init; }
    public int? PenaltyWindow { get; init; }

    /// <summary>Tokens that are never drawn.</summary>
    public IReadOnlyList<int> Suppressed { get; init => field = value ?? []; } = [];

    private (float?, int?, float?, float?, float?, int?) Numbers => (Temperature, TopK, TopP, MinP, RepetitionPenalty, PenaltyWindow);

    /// <summary>Without the values that a request could not have, and without tokens outside the vocabulary. Null if nothing is left.</summary>
    public ModelSampling? Checked(int vocabularySize)
    {
        var valid = new ModelSampling
        {
            Temperature = Temperature is >= 0 and <= 2 ? Temperature : null,
            TopK = TopK is >= -1 and <= MaxCount ? Math.Max(0, TopK.Value) : null,
            TopP = TopP is >= 0 and <= 1 ? Math.Max(1e-6f, TopP.Value) : null,
            MinP = MinP is >= 0 and <= 0.999f ? MinP : null,
            RepetitionPenalty = RepetitionPenalty is >= 0.01f and <= 10 ? RepetitionPenalty : null,
            PenaltyWindow = PenaltyWindow is >= WholeText and <= MaxCount ? PenaltyWindow : null,
            Suppressed = [.. Suppressed.Where(token => token >= 0 && token < vocabularySize).Distinct().Take(MaxSuppressed)],
        };
        return valid == new ModelSampling() ? null : valid;
    }

    /// <summary>Cards are compared to find out whether an expert has changed.</summary>
    public bool Equals(ModelSampling? other) => other is not null && Numbers.Equals(other.Numbers) && Suppressed.SequenceEqual(other.Suppressed);

    public override int GetHashCode() => HashCode.Combine(Numbers, Suppressed.Count);
}
