using System.Runtime.InteropServices;
using Mesh.Inference.Gguf;

namespace Mesh.Inference.Splitting;

/// <summary>Which models can be split. A wrong stage computes without any error, so only what has a test of equal logits is allowed.</summary>
internal static class SplitSupport
{
    /// <summary>Keys that may have a value for each layer.</summary>
    public static readonly string[] LayerKeys =
        ["attention.head_count", "attention.head_count_kv", "feed_forward_length", "attention.sliding_window_pattern", "attention.recurrent_layers"];

    private static readonly string[] Architectures =
        ["deepseek2", "gemma3", "gemma4", "gpt-oss", "granitehybrid", "lfm2", "llama", "nemotron_h_moe", "qwen2", "qwen3", "qwen35", "qwen35moe", "qwen3moe"];

    private static readonly string[] OuterTensors = [StageTensors.Table, StageTensors.Head, StageTensors.RopeFactors, "output_norm.weight", "token_embd_norm.weight"];

    /// <exception cref="ModelLoadException">It cannot be split.</exception>
    public static void Check(GgufFile file, ModelFacts facts)
    {
        if (!Architectures.Contains(facts.Architecture))
            throw new ModelLoadException($"A model of architecture '{facts.Architecture}' cannot be split over machines. These can: {string.Join(", ", Architectures)}.");
        if (FaultOf(file, facts) is { } fault)
            throw new ModelLoadException($"This model cannot be split over machines: {fault}.");
    }

    private static string? FaultOf(GgufFile file, ModelFacts facts)
    {
        var prefix = facts.Architecture + ".";
        return facts.Architecture switch
        {
            _ when StageFacts.Read(file) is not null => "its file is a stage already",
            _ when EmbeddingFacts.Read(file, facts.Architecture).OnlyEmbeds => "it only embeds or ranks texts",
            _ when Has("attention.shared_kv_layers") => "its layers share a KV cache",
            _ when Has("embedding_length_per_layer_input") => "each of its layers has token embeddings of its own",
            _ when Has("n_deepstack_layers") => "several of its layers take an input of their own",
            _ when file.Values.Keys.Any(key => key.StartsWith("prism.hadamard.", StringComparison.Ordinal)) => "its weights are stored with a Hadamard rotation",
            _ when file.Text(prefix + "rope.section_order") is not (null or "tyxz") => "its positions have an unusual order",
            "lfm2" when Has("attention.sliding_window") => "it has both recurrent layers and sliding windows",
            "deepseek2" when !Has("attention.q_lora_rank") || StageRules.IsLite(facts.LoadedLayers(file), StageRules.NamedVocabulary(file, facts)) =>
                "it is a Lite model, which llama.cpp recognises only by its number of layers",
            "deepseek2" when !Has("attention.key_length_mla") => "its file is from before llama.cpp had latent attention",
            "gemma3" when file.Tensors.Any(tensor => tensor.Name.EndsWith(StageTensors.QueryNorm, StringComparison.Ordinal) && tensor.Type != 0) =>
                "its norms are not in single precision",
            _ when file.Tensors.FirstOrDefault(tensor => !(StageTensors.LayerOf(tensor) < facts.Layers) && !OuterTensors.Contains(tensor.Name)) is { } tensor =>
                $"its tensor '{tensor.Name}' is not supported in a stage",
            _ when file.Values.Keys.FirstOrDefault(key => key.StartsWith(prefix, StringComparison.Ordinal) && !CanSlice(key[prefix.Length..])) is { } key =>
                $"its list '{key}' is not supported in a stage",
            _ => null,
        };

        bool Has(string key) => file.Number(prefix + key) > 0;

        bool CanSlice(string key) => file.Array(prefix + key) is not { } array || key == "rope.dimension_sections" || (LayerKeys.Contains(key)
            && array.Count >= facts.LoadedLayers(file)
            // llama.cpp takes the length of a head from the first layer.
            && (key != "attention.head_count" || !MemoryMarshal.Cast<byte, int>(array.Bytes).ContainsAnyExcept(facts.Heads)));
    }
}
