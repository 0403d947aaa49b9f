namespace Mesh.Inference.Gguf;

/// <summary>
/// What layers without attention remember: one state of fixed size for every sequence, however long it is. Mamba, RWKV and the like have such layers only,
/// hybrid models have both kinds.
/// </summary>
internal static class RecurrentState
{
    /// <summary>How often Qwen3-Next and Qwen3.5 have a layer with attention where their files do not say.</summary>
    private const long UsualInterval = 4;

    private const int MostNumbers = 1 << 20;

    public static bool IsIn(GgufFile file, string architecture) =>
        Of(file, architecture, "ssm.state_size") > 0 || Of(file, architecture, "wkv.head_size") > 0
        || Of(file, architecture, "kda.head_dim") > 0 || Of(file, architecture, "shortconv.l_cache") > 0;

    /// <summary>Whether a layer holds K and V, and the bytes of one sequence's state in it, in single precision as llama.cpp keeps it.</summary>
    public static (bool Attends, long Bytes) OfLayer(GgufFile file, ModelFacts facts, int layer)
    {
        var name = facts.Architecture;
        if (!IsIn(file, name))
            return (true, 0);
        // A layer of Nemotron is one of three things, and its feed-forward layers keep nothing.
        if (name.StartsWith("nemotron_h", StringComparison.Ordinal) && file.NumberOfLayer($"{name}.feed_forward_length", layer) > 0)
            return (false, 0);
        var bytes = sizeof(float) * Math.Clamp(NumbersPerLayer(file, facts, name), 1, (long)MostNumbers << 12);
        bool? attends = facts.Heads == 0 ? false
            : file.NumberOfLayer($"{name}.attention.recurrent_layers", layer) is { } recurrent ? recurrent == 0
            : HasLayersWithoutHeads(file, name) ? facts.KvHeadsOf(file, layer) > 0
            : Interval(file, name) is > 0 and var interval ? (layer + 1) % interval == 0
            : null;
        // Where every layer has heads, as in Falcon-H1, every layer has both.
        return (attends != false, attends == true ? 0 : bytes);
    }

    /// <exception cref="ModelLoadException">A number that libllama multiplies or divides by is impossible.</exception>
    public static void Check(GgufFile file, string architecture)
    {
        foreach (var key in (string[])["ssm.conv_kernel", "ssm.inner_size", "ssm.state_size", "ssm.time_step_rank", "wkv.head_size", "kda.head_dim", "shortconv.l_cache"])
            if (file.Number($"{architecture}.{key}") is not null)
                ModelFacts.Need(file, $"{architecture}.{key}", 1, MostNumbers);
        // PLaMo 2 has no groups and says so.
        if (file.Number($"{architecture}.ssm.group_count") is not null)
            ModelFacts.Need(file, $"{architecture}.ssm.group_count", architecture.StartsWith("plamo", StringComparison.Ordinal) ? 0 : 1, MostNumbers);
    }

    private static long NumbersPerLayer(GgufFile file, ModelFacts facts, string name)
    {
        if (Of(file, name, "wkv.head_size") is > 0 and var head)
            return facts.Embedding * (head + Math.Max(1, Of(file, name, "token_shift_count")));
        if (Of(file, name, "shortconv.l_cache") is > 0 and var kept)
            return facts.Embedding * (kept - 1);
        if (Of(file, name, "kda.head_dim") is > 0 and var wide)
            return facts.Heads * wide * (wide + 3 * (Of(file, name, "ssm.conv_kernel") - 1));
        var (inner, state) = (Of(file, name, "ssm.inner_size"), Of(file, name, "ssm.state_size"));
        return inner * state + (Of(file, name, "ssm.conv_kernel") - 1) * (inner + 2 * Of(file, name, "ssm.group_count") * state);
    }

    private static bool HasLayersWithoutHeads(GgufFile file, string architecture) =>
        file.Array($"{architecture}.attention.head_count_kv") is { Size: 4 } heads && System.Runtime.InteropServices.MemoryMarshal.Cast<byte, int>(heads.Bytes).Contains(0);

    private static long Interval(GgufFile file, string architecture) =>
        Of(file, architecture, "full_attention_interval") is > 0 and var interval ? interval : architecture.StartsWith("qwen3", StringComparison.Ordinal) ? UsualInterval : 0;

    private static long Of(GgufFile file, string architecture, string key) => Math.Clamp(file.Number($"{architecture}.{key}") ?? 0, 0, MostNumbers);
}
