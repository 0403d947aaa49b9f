using Mesh.Contracts.Steps;

namespace Mesh.Inference.Decoding;

/// <summary>What a cached text is worth to the first step of a session.</summary>
/// <param name="Common">Tokens that both begin with and may share.</param>
/// <param name="Saved">Of these, how many need no decode. A token is decoded again for its logits: for the answer, or for a score that the cache lacks.</param>
internal readonly record struct PromptMatch(int Common, int Saved)
{
    public static PromptMatch Of(StepRequest prompt, ReadOnlySpan<int> tokens, ReadOnlySpan<float> scores, CacheScope scope)
    {
        var common = Math.Min(tokens.CommonPrefixLength(prompt.Tokens), scope.SharedWith(prompt.Scope));
        var unscored = Math.Max(1, prompt.TokenCount - prompt.Scores);
        while (unscored < common && !float.IsNaN(scores[unscored]))
            unscored++;
        return new(common, Math.Min(common, Math.Min(unscored, prompt.TokenCount - prompt.Drafts) - 1));
    }
}
