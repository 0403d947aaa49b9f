using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>
/// The sampling values that the makers of the suggested models advise for chat, from their model cards. A GGUF file holds one set at most,
/// and no presence penalty.
/// </summary>
/// <param name="Thinking">For an answer with reasoning.</param>
/// <param name="Direct">For one without.</param>
/// <param name="PresencePenalty">Not for a request with tools: a path or an edit must repeat its text exactly.</param>
public sealed partial record MakerAdvice(ModelSampling Thinking, ModelSampling Direct, float PresencePenalty = 0)
{
    private static readonly MakerAdvice Qwen = new(Values(1, 0.95f, 20), Values(0.7f, 0.8f, 20), 1.5f) { Coding = Values(0.6f, 0.95f, 20) };

    /// <summary>The two smallest tend to reason without an end, and the next two take minutes for it on a CPU.</summary>
    private static readonly MakerAdvice SmallQwen = Qwen with { ThinksUnasked = false };

    private static readonly MakerAdvice Gemma = new(Values(1, 0.95f, 64), Values(1, 0.95f, 64));
    private static readonly MakerAdvice GptOss = new(Values(1, 1, 0), Values(1, 1, 0)) { LeastEffort = "low" };

    public bool ThinksUnasked { get; private init; } = true;

    /// <summary>For reasoning in a request with tools. Null: <see cref="Thinking"/>.</summary>
    public ModelSampling? Coding { get; private init; }

    /// <summary>For a model that always reasons: the effort that a request gets which turns reasoning off.</summary>
    public string? LeastEffort { get; private init; }

    /// <param name="name">A short name, or a <see cref="FileStem"/> in any quantization.</param>
    /// <returns>Null for any other model, also for a fine-tune: its name has more words.</returns>
    public static MakerAdvice? For(string name) => Noise().Replace(FileStem.WithoutQuantization(name).ToLowerInvariant(), "") switch
    {
        "qwen3508b" or "qwen352b" or "qwen354b" or "qwen359b" => SmallQwen,
        "qwen3527b" or "qwen3535b" or "qwen3535ba3b" or "qwen3635b" or "qwen3635ba3b" => Qwen,
        "gemma4e2b" or "gemma4e4b" or "gemma412b" or "gemma426b" or "gemma426ba4b" or "gemma431b" => Gemma,
        "gptoss20b" or "gptoss120b" => GptOss,
        _ => null,
    };

    private static ModelSampling Values(float temperature, float topP, int topK) =>
        new() { Temperature = temperature, TopP = topP, TopK = topK, MinP = 0 };

    // Some publishers put the maker's name first.
    [GeneratedRegex(@"^(qwen|google|openai)[_./](?=[a-z])|-(it|mtp)$|[\W_]", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex Noise();
}
