namespace Mesh.Inference.Gguf;

/// <summary>
/// Recognises the files that only Ollama reads: it translates them while it loads them. Each sign is one with which llama.cpp fails or computes wrongly, and which
/// its converter never writes.
/// </summary>
internal static class OllamaForm
{
    internal static readonly string[] Architectures = ["gptoss", "glm4moelite", "olmo3", "qwen25vl", "deepseekocr", "glmocr", "nemotron_h_omni", "mllama"];

    /// <summary>llama.cpp keeps these in a file of their own.</summary>
    private static readonly string[] OtherParts = ["v.", "a.", "mm.", "model.vision_tower."];

    /// <exception cref="ModelLoadException">It is such a file.</exception>
    public static void Check(GgufFile file)
    {
        if (SignOf(file) is { } sign)
            throw new ModelLoadException($"The file is in Ollama's own form and does not run here: {sign}. "
                + "Use the same model as a GGUF file from Hugging Face instead, with a name such as hf:OWNER/MODEL-GGUF:Q4_K_M.");
    }

    private static string? SignOf(GgufFile file)
    {
        const string Names = "its tensors have other names", Positions = "its position encoding has other keys", Vocabulary = "its vocabulary is stored in another way";
        var (architecture, rows) = (file.Text("general.architecture"), RowsOf("token_embd.weight"));
        return architecture switch
        {
            _ when Architectures.Contains(architecture) => $"its architecture is '{architecture}'",
            // A projector or an adapter is refused as such.
            _ when rows is null => null,
            _ when file.Tensors.Any(tensor => OtherParts.Any(part => tensor.Name.StartsWith(part, StringComparison.Ordinal))) => "it includes the model's vision or audio part",
            "gemma3" when RowsOf("dense.0.weight") is not null => Names,
            "gemma3" when !Has("attention.layer_norm_rms_epsilon") => "its header lacks keys that llama.cpp needs",
            "gemma3" when Has("rope.global.freq_base") && !Has("rope.freq_base") => Positions,
            "gemma3" when file.Strings("tokenizer.ggml.tokens")?.Count > rows => Vocabulary,
            "gemma3n" when RowsOf("per_layer_token_embd.weight") is { } own && own != rows => Vocabulary,
            "gemma4" when file.Text("tokenizer.ggml.model") == "llama" && file.Strings("tokenizer.ggml.merges") is { Count: > 0 } => Vocabulary,
            "bert" when file.Strings("tokenizer.ggml.precompiled_charsmap") is not null => Vocabulary,
            "qwen35" or "qwen35moe" when file.Array($"{architecture}.rope.dimension_sections") is { Count: 3 } => Positions,
            "qwen3vl" or "qwen3vlmoe" when !Has("rope.dimension_sections") => Positions,
            "mistral3" when Has("rope.scaling.beta_fast") || Has("rope.scaling.mscale_all_dim") || Has("rope.scaling_beta") => Positions,
            "laguna" when Has("rope.swa.dimension_count") || Has("rope.swa.freq_base") => Positions,
            "laguna" when RowsOf("blk.0.attn_g.weight") is not null => Names,
            "lfm2" or "lfm2moe" when RowsOf("output_norm.weight") is not null && RowsOf("token_embd_norm.weight") is null => Names,
            "qwen35" or "qwen35moe" or "qwen3next" or "nemotron_h_moe" when file.Tensors.Any(tensor => IsRenamed(tensor.Name)) => Names,
            _ => null,
        };

        bool Has(string key) => file.Values.ContainsKey($"{architecture}.{key}");

        long? RowsOf(string name) => file.Tensors.FirstOrDefault(tensor => tensor.Name == name)?.Shape[^1];
    }

    private static bool IsRenamed(string tensor) =>
        tensor.StartsWith("mtp.", StringComparison.Ordinal) || tensor.EndsWith(".ssm_dt", StringComparison.Ordinal) || tensor.Contains(".ffn_latent_in", StringComparison.Ordinal);
}
