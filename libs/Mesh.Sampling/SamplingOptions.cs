namespace Mesh.Sampling;

/// <summary>
/// How one token is drawn from the mixture. Neutral values switch a step off. Order: penalties and biases on the mixture's log-probabilities, constraint,
/// temperature, typical-p, min-p and top-a, top-k, top-p. With <see cref="Xtc"/> or <see cref="DynamicTemperature"/>, these two and the temperature come last, as in
/// llama.cpp. <see cref="Mirostat"/> replaces every step after the temperature, and those two.
/// </summary>
public sealed record SamplingOptions
{
    public static readonly SamplingOptions Default = new();

    /// <summary>0 or more; 0 takes the most probable token.</summary>
    public float Temperature { get; init; } = 1f;

    /// <summary>Smallest set of tokens with at least this mass; above 0 to 1.</summary>
    public float TopP { get; init; } = 1f;

    /// <summary>Only the most probable this many; 0 is no limit.</summary>
    public int TopK { get; init; }

    /// <summary>Only tokens with at least this share of the most probable one's probability; 0 to below 1.</summary>
    public float MinP { get; init; }

    /// <summary>
    /// Smallest set of tokens with at least this mass whose surprisal is nearest to the entropy (Meister and others, "Locally Typical Sampling"); 0 to 1.
    /// </summary>
    public float TypicalP { get; init; } = 1f;

    /// <summary>Only tokens whose probability is at least this factor times the square of the greatest; 0 to 1.</summary>
    public float TopA { get; init; }

    /// <summary>Seed of the draw; null draws one.</summary>
    public long? Seed { get; init; }

    /// <summary>Taken once from the log-probability of every token generated before.</summary>
    public float PresencePenalty { get; init; }

    /// <summary>Taken from the log-probability of a token once for every time it was generated before.</summary>
    public float FrequencyPenalty { get; init; }

    /// <summary>Factor on the (negative) log-probability of every token of the prompt or generated before; above 0, 1 is neutral.</summary>
    public float RepetitionPenalty { get; init; } = 1f;

    /// <summary>The penalties look at so many of the last tokens, the prompt's included; null is all of them.</summary>
    public int? PenaltyWindow { get; init; }

    /// <summary>Added to the log-probabilities of these tokens, -100 to 100. A token with negative infinity is never drawn.</summary>
    public IReadOnlyDictionary<int, float>? LogitBias { get; init; }

    /// <summary>Biases by text, for each of its tokens. They have no effect until a model's tokenizer has made them part of <see cref="LogitBias"/>.</summary>
    public IReadOnlyDictionary<string, float>? TextBias { get; init; }

    public DryOptions? Dry { get; init; }

    public XtcOptions? Xtc { get; init; }

    public DynamicTemperature? DynamicTemperature { get; init; }

    public MirostatOptions? Mirostat { get; init; }

    /// <summary>The values that the request did not give. They are its API's defaults, which those of a model replace.</summary>
    public SamplingFields Unset { get; init; }

    internal bool Penalizes => PresencePenalty != 0f || FrequencyPenalty != 0f || RepetitionPenalty != 1f;

    /// <summary>Whether the noise has a part in a draw.</summary>
    public bool IsRandom() => Temperature > 0f || Xtc is not null || DynamicTemperature is not null;

    /// <summary>Whether a draw depends on the tokens before it.</summary>
    public bool LooksBack() => Penalizes || Dry is not null || Xtc is not null;
}

/// <summary>The <see cref="SamplingOptions"/> that a model's file or Modelfile can have defaults for.</summary>
[Flags]
public enum SamplingFields
{
    None = 0,
    Temperature = 1,
    TopK = 2,
    TopP = 4,
    MinP = 8,
    RepetitionPenalty = 16,
    PenaltyWindow = 32,
    TypicalP = 64,
    PresencePenalty = 128,
    FrequencyPenalty = 256,
    Seed = 512,
    All = Temperature | TopK | TopP | MinP | RepetitionPenalty | PenaltyWindow | TypicalP | PresencePenalty | FrequencyPenalty | Seed,
}
