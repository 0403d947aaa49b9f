namespace Mesh.Inference.Native;

/// <summary>
/// Which of LongRoPE's two sets of factors a model computes with (Ding et al. 2024; Phi-3.5, Phi-4-mini, MiniCPM). llama.cpp chooses by the
/// cells of each context, but a cache grows, and keys that were turned with one set are wrong beside the other.
/// So the set is fixed when the weights are loaded.
/// </summary>
/// <param name="OriginalContext">Tokens up to which the short factors are meant.</param>
internal sealed record LongRope(string Architecture, int OriginalContext, bool IsLong)
{
    /// <summary>llama.cpp takes the long factors in every context with more cells than this value.</summary>
    public HeaderOverride Override => new($"{Architecture}.rope.scaling.original_context_length", IsLong ? 1 : int.MaxValue);
}
