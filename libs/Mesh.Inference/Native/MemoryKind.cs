namespace Mesh.Inference.Native;

/// <summary>
/// What a model remembers of a text, and so from where a sequence can go on. Full attention keeps every position. Recurrent layers keep one state, that after the last token.
/// Sliding layers keep a window, and llama.cpp may overwrite or leave out what lies before it. A cut succeeds there all the same, and later tokens then miss a part of the text.
/// </summary>
/// <param name="Window">Positions that a token of a sliding layer sees, its own included; 0 without such layers.</param>
/// <param name="IsChunked">A window does not slide, but begins at a multiple of its length.</param>
internal readonly record struct MemoryKind(bool IsRecurrent, int Window, bool IsChunked)
{
    public static MemoryKind Of(ModelHandle model, string architecture) => new(model.IsRecurrent, model.Window, IsChunked: architecture == "llama4");

    /// <summary>Going back in a text may need a checkpoint.</summary>
    public bool HasState => IsRecurrent || Window > 0;

    /// <summary>The cells of a sliding layer, unless the whole cache has fewer (llama_kv_cache_iswa).</summary>
    public int SlidingCells(int sequences, int batchTokens) => Window * sequences + batchTokens;

    /// <summary>Whether a sequence that is cut to <paramref name="length"/> tokens holds all that a fresh reading of them would give.</summary>
    /// <param name="first">The first position that all its layers hold.</param>
    /// <param name="held">Its tokens before the cut.</param>
    public bool CanCut(int first, int held, int length) => length == 0 || length == held || (!IsRecurrent && first >= 0 && first <= FirstSeenBy(length));

    /// <summary>The first position that all layers hold of a sequence that was saved with so many tokens.</summary>
    public int FirstSaved(int held) => IsRecurrent ? held - 1 : FirstSeenBy(held - 1);

    /// <summary>The first position that the token at <paramref name="position"/> sees in all layers.</summary>
    public int FirstSeenBy(int position) => Window == 0 ? 0 : IsChunked ? position / Window * Window : Math.Max(0, position - Window + 1);
}
