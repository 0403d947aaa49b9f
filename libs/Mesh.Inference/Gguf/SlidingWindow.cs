namespace Mesh.Inference.Gguf;

/// <summary>
/// Which layers attend only to the last positions. Newer headers say it for each layer; for older families only llama.cpp's source does.
/// A family that is in neither counts as keeping all positions, which is never less than it takes.
/// </summary>
/// <param name="Length">Positions; 0: no layer slides.</param>
/// <param name="Period">One of so many layers keeps all positions; 0: none does.</param>
/// <param name="IsFullFirst">That is the first of them, not the last.</param>
internal readonly record struct SlidingWindow(int Length, long Period, bool IsFullFirst = false)
{
    private const int MaxLength = 1 << 24;

    public static SlidingWindow Of(GgufFile file, ModelFacts facts)
    {
        var named = file.Number($"{facts.Architecture}.attention.sliding_window") is { } number ? (int?)Math.Clamp(number, 0, MaxLength) : null;
        var length = named ?? 0;
        if (file.Array(PatternKey(facts)) is not null)
            return new(length, 0);
        SlidingWindow usual = facts.Architecture switch
        {
            "gemma2" => new(named ?? 4096, 2),
            "gpt-oss" => new(length, 2),
            "gemma3n" => new(length, 5),
            "gemma3" => new(length, 6),
            "plamo3" => new(length, 8),
            "afmoe" or "cohere2" or "exaone-moe" or "limite" or "mellum" or "muse-glimmer" or "olmo2" => new(length, 4),
            "cohere2moe" or "laguna" => new(length, 4, IsFullFirst: true),
            "exaone4" when facts.Layers == 64 => new(named ?? 4096, 4),
            "llama4" when named != 0 => new(8192, 4),
            "smallthinker" when length > 0 => new(4096, 4, IsFullFirst: true),
            "lfm2" => new(length, 0),
            _ => default,
        };
        return usual with { Period = file.Number(PatternKey(facts)) ?? usual.Period };
    }

    public bool Slides(GgufFile file, ModelFacts facts, int layer) => Length > 0 && (file.Array(PatternKey(facts)) is not null
        ? file.NumberOfLayer(PatternKey(facts), layer) > 0
        : Period == 0 || layer % Period != (IsFullFirst ? 0 : Period - 1));

    private static string PatternKey(ModelFacts facts) => $"{facts.Architecture}.attention.sliding_window_pattern";
}
