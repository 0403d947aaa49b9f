using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;

namespace Mesh.Inference.Splitting;

/// <summary>
/// What llama.cpp derives from a layer's index, the number of layers or the vocabulary, and how a stage gets the same. A stage must be right on every known build,
/// because its host may have another one.
/// </summary>
internal sealed class StageRules(GgufFile file, ModelFacts facts)
{
    private const int Gemma27BLayers = 62, Softmax = 1, Sigmoid = 2;
    private const uint BoolType = 7;

    private readonly CacheLayer[] _layers = [.. CacheShape.Of(file, facts, CacheShape.F16).Layers.Take(facts.LoadedLayers(file))];

    /// <summary>Without those that predict further tokens.</summary>
    public int Layers => _layers.Length;

    /// <summary>What the architecture multiplies a token's embedding by.</summary>
    public float TokenScale => facts.Architecture switch
    {
        "gemma3" or "gemma4" => MathF.Sqrt(facts.Embedding),
        "granitehybrid" when file.Values.GetValueOrDefault("granitehybrid.embedding_scale") is float scale and not 0 => scale,
        _ => 1,
    };

    /// <summary>llama.cpp reads a deepseek2 of this size without the compression of its queries.</summary>
    public static bool IsLite(int layers, long vocabulary) => layers is 26 or 27 || (layers == 48 && vocabulary == 128256);

    public static long NamedVocabulary(GgufFile file, ModelFacts facts) => file.Number($"{facts.Architecture}.vocab_size") ?? facts.Vocabulary;

    public bool Allows(LayerRange range)
    {
        if (range.First < 0 || range.Count < 1 || range.Count > Layers - range.First)
            return false;
        // llama.cpp ends the process where a model has a window but no sliding layer.
        return Lacking(range, layer => layer.Slides) < 0 && facts.Architecture switch
        {
            "gemma3" => WindowPeriod(range) is not null && (range.Count != Gemma27BLayers || Layers == Gemma27BLayers),
            "gpt-oss" => WindowPeriod(range) is not null,
            "gemma4" => range.Count >= 2,
            "deepseek2" => !IsLite(range.Count, range.End == Layers ? NamedVocabulary(file, facts) : 0),
            _ => true,
        };
    }

    /// <summary>
    /// llama.cpp ends the process where a hybrid model has no attention or no recurrent layer. Such a stage ends with padding: layers in the shape of these,
    /// whose weights are zero, so that they add nothing to a hidden state.
    /// </summary>
    public int[] Padding(LayerRange range) =>
        Array.FindAll([Lacking(range, layer => layer.PositionBytes > 0), Lacking(range, layer => layer.RecurrentBytes > 0)], layer => layer >= 0);

    /// <summary>Gemma 4 has them for its global layers only, and llama.cpp refuses a tensor that it does not use.</summary>
    public bool UsesRopeFactors(LayerRange range) => facts.Architecture != "gemma4" || Lacking(range, layer => !layer.Slides) < 0;

    /// <summary>Gemma 3 27B has an attention scale of its own, which llama.cpp chooses by the number of layers. A stage gets it through the norm of its queries.</summary>
    public float QueryScale(LayerRange range) => facts.Architecture == "gemma3" && Layers == Gemma27BLayers && range.Count != Layers
        ? (float)Math.Sqrt((double)facts.HeadLength(file) / (facts.Embedding / facts.Heads))
        : 1;

    /// <summary>The keys that differ from the model's, without the architecture's prefix. Null removes one.</summary>
    public IEnumerable<(string Key, object? Value)> Changes(LayerRange range)
    {
        int[] layers = [.. Enumerable.Range(range.First, range.Count), .. Padding(range)];
        yield return ("block_count", layers.Length);
        yield return ("nextn_predict_layers", null);
        foreach (var key in SplitSupport.LayerKeys)
            if (file.Array($"{facts.Architecture}.{key}") is { } array)
                yield return (key, array with { Bytes = [.. layers.SelectMany(layer => array.Bytes.Skip(layer * array.Size).Take(array.Size))] });
        switch (facts.Architecture)
        {
            case "gemma3" or "gpt-oss":
                yield return ("attention.sliding_window_pattern", WindowPeriod(range));
                break;
            case "qwen35" or "qwen35moe":
                yield return ("attention.recurrent_layers", new GgufArray(BoolType, 1, [.. layers.Select(layer => Convert.ToByte(_layers[layer].RecurrentBytes > 0))]));
                break;
            case "granitehybrid":
                // llama.cpp would apply it to the input of every stage.
                yield return ("embedding_scale", null);
                break;
            case "deepseek2":
                yield return ("leading_dense_block_count", (int)Math.Clamp((file.Number("deepseek2.leading_dense_block_count") ?? 0) - range.First, 0, range.Count));
                // Early files of GLM 4.7 Flash name none, and llama.cpp recognises them by their size.
                if (file.Number("deepseek2.expert_gating_func") is null or 0)
                    yield return ("expert_gating_func", Layers is 47 or 48 && NamedVocabulary(file, facts) == 154880 ? Sigmoid : Softmax);
                break;
        }
    }

    /// <summary>The model's first layer of a kind that the range lacks; else -1.</summary>
    private int Lacking(LayerRange range, Predicate<CacheLayer> kind) => Array.FindIndex(_layers, range.First, range.Count, kind) < 0 ? Array.FindIndex(_layers, kind) : -1;

    /// <summary>The last of so many layers is global; null where no period fits. Older builds ignore a list of layers for these architectures.</summary>
    private int? WindowPeriod(LayerRange range)
    {
        var period = Array.FindIndex(_layers, range.First, range.Count, layer => !layer.Slides) is >= 0 and var global ? global - range.First + 1 : range.Count + 1;
        for (var i = 0; i < range.Count; i++)
            if (_layers[range.First + i].Slides == ((i + 1) % period == 0))
                return null;
        return period;
    }
}
