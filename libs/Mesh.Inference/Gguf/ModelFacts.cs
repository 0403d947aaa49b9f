using Mesh.Inference.Native;

namespace Mesh.Inference.Gguf;

/// <summary>What a model's header says of its shape; checked, because libllama divides by these numbers.</summary>
/// <param name="Heads">0 where the model has no attention: its memory is a state (<see cref="RecurrentState"/>).</param>
internal sealed record ModelFacts(string Architecture, string Name, int Layers, int Embedding, int Heads, int KvHeads, int TrainedContext, int Vocabulary)
{
    /// <summary>libllama's own bound; more end the process.</summary>
    private const int MostLayers = 512, MostExperts = 1024, MostExpertsOfOldBuilds = 512;

    private static readonly Memo<int> Checked = new();

    /// <summary>A context of more tokens takes the long factors of <see cref="LongRope"/>. Null: it has none.</summary>
    public int? LongRopeFrom { get; private init; }

    /// <exception cref="ModelLoadException">A number is missing or impossible.</exception>
    public static ModelFacts Read(GgufFile file)
    {
        var architecture = file.Text("general.architecture") ?? throw new ModelLoadException("The GGUF header names no architecture.");
        if (file.Text("general.type") is "adapter")
            throw new ModelLoadException("This GGUF file is an adapter, not a model: name its base model and list it under adapters.");
        var layers = Need(file, $"{architecture}.block_count", 1, MostLayers);
        var embedding = Need(file, $"{architecture}.embedding_length", 1, 1 << 17);
        var heads = Need(file, $"{architecture}.attention.head_count", RecurrentState.IsIn(file, architecture) ? 0 : 1, 4096);
        var kvHeads = heads == 0 || file.Number($"{architecture}.attention.head_count_kv") is null ? heads : Need(file, $"{architecture}.attention.head_count_kv", 1, heads);
        var context = Need(file, $"{architecture}.context_length", 1, 1 << 24);
        // Mixtures of experts name the length of an expert instead, and state space models have no such layer.
        if (file.Number($"{architecture}.feed_forward_length") is not null)
            Need(file, $"{architecture}.feed_forward_length", 0, 1 << 22);
        // libllama ends the process where these leave no layer of the usual kind.
        if (file.Number($"{architecture}.nextn_predict_layers") is not null)
            Need(file, $"{architecture}.nextn_predict_layers", 0, layers);
        if (architecture == "gemma4" && file.Number("gemma4.attention.shared_kv_layers") is not null)
            Need(file, "gemma4.attention.shared_kv_layers", 0, Math.Max(0, layers - 2));
        CheckExperts(file, architecture);
        RecurrentState.Check(file, architecture);
        CheckEpsilons(file);
        var vocabulary = CountTokens(file, architecture);
        var table = file.Tensors.FirstOrDefault(t => t.Name == "token_embd.weight") ?? throw new ModelLoadException("The GGUF file has no token embeddings.");
        if (table.Shape.Count != 2 || table.Shape[0] != embedding || table.Shape[1] < vocabulary)
            throw new ModelLoadException("The token embeddings do not fit the vocabulary and embedding length of the header.");
        if (vocabulary is < 2 or > Contracts.Steps.StepLimits.Vocabulary)
            throw new ModelLoadException($"A vocabulary of {vocabulary} tokens is not supported.");
        if (file.Number($"{architecture}.attention.key_length") is null && heads > 0 && embedding % heads != 0)
            throw new ModelLoadException("The embedding length is not a multiple of the number of heads.");
        if (heads > 0 && heads % kvHeads != 0)
            throw new ModelLoadException("The number of heads is not a multiple of the number of KV heads.");
        return new(architecture, file.Text("general.name") ?? Path.GetFileNameWithoutExtension(file.Path), layers, embedding, heads, kvHeads, context, vocabulary)
        {
            LongRopeFrom = file.Tensors.Any(tensor => tensor.Name == "rope_factors_long.weight")
                ? (int)Math.Clamp(file.Number($"{architecture}.rope.scaling.original_context_length") ?? context, 0, int.MaxValue)
                : null,
        };
    }

    /// <summary>Numbers in one attention head's key.</summary>
    public long HeadLength(GgufFile file) => Heads == 0 ? 0 : file.Number($"{Architecture}.attention.key_length") ?? Embedding / Heads;

    /// <summary>Layers of the model itself. Those after them are its draft head.</summary>
    public int LoadedLayers(GgufFile file) => file.Number($"{Architecture}.nextn_predict_layers") is > 0 and var extra && extra < Layers ? Layers - (int)extra : Layers;

    /// <summary>0 where the layer has no attention.</summary>
    public long KvHeadsOf(GgufFile file, int layer) => Math.Clamp(
        file.NumberOfLayer($"{Architecture}.attention.head_count_kv", layer) ?? file.NumberOfLayer($"{Architecture}.attention.head_count", layer) ?? 0, 0, Heads);

    /// <summary>An estimate of what llama.cpp holds for the vocabulary.</summary>
    public long VocabularyBytes => 300L * Vocabulary;

    /// <summary>An estimate of the activations of a batch and its logits, with flash attention.</summary>
    public long ComputeBytes(GgufFile file, int batchTokens, int outputs)
    {
        var routed = Math.Clamp(file.Number($"{Architecture}.expert_feed_forward_length") ?? 0, 0, 1 << 22) * (file.Number($"{Architecture}.expert_used_count") ?? 0);
        var feedForward = Math.Max(file.Number($"{Architecture}.feed_forward_length") ?? 0, routed);
        var widest = Math.Max(3 * feedForward, 5 * (file.Number($"{Architecture}.ssm.inner_size") ?? 0));
        return sizeof(float) * (batchTokens * (widest + 6L * Embedding) + (long)outputs * Vocabulary);
    }

    private static int CountTokens(GgufFile file, string architecture)
    {
        if (StageFacts.Read(file) is { IsLast: false })
            return Need(file, $"{architecture}.vocab_size", HiddenTap.Vocabulary, HiddenTap.Vocabulary);
        var tokens = file.Strings("tokenizer.ggml.tokens") ?? throw new ModelLoadException("The GGUF header has no vocabulary (tokenizer.ggml.tokens).");
        CheckDistinct(tokens);
        return tokens.Count;
    }

    /// <summary>libllama ends the process when more experts are used than there are, or none of them.</summary>
    private static void CheckExperts(GgufFile file, string architecture)
    {
        if (file.Number($"{architecture}.expert_count") is null && file.Number($"{architecture}.expert_used_count") is null)
            return;
        var experts = Need(file, $"{architecture}.expert_count", 0, MostExperts);
        if (experts > MostExpertsOfOldBuilds && IsOldBuild())
            throw new ModelLoadException($"It has {experts} experts, and this build of llama.cpp (ggml {LlamaLibrary.Layout.GgmlVersion}) allows {MostExpertsOfOldBuilds}.");
        if (experts > 0 || file.Number($"{architecture}.expert_used_count") is not null)
            Need(file, $"{architecture}.expert_used_count", Math.Min(experts, 1), experts);
        if (file.Number($"{architecture}.expert_group_count") is { } groups and not 0 && (groups < 0 || experts % groups != 0))
            throw new ModelLoadException($"{experts} experts cannot be divided into {groups} groups.");
    }

    internal static bool IsOldBuild()
    {
        LlamaLibrary.EnsureLoaded();
        return Version.Parse(LlamaLibrary.Layout.GgmlVersion) < new Version(0, 25);
    }

    private static void CheckEpsilons(GgufFile file)
    {
        foreach (var (key, value) in file.Values)
            if (key.EndsWith("_epsilon", StringComparison.Ordinal) && value is float number && !(number >= 0f && float.IsFinite(number)))
                throw new ModelLoadException($"'{key}' is {value}; it must be a finite number, 0 or more.");
    }

    /// <summary>libllama takes texts up to the first zero byte, names empty ones itself, and ends the process when two are the same.</summary>
    internal static void CheckDistinct(IReadOnlyList<string> tokens) =>
        _ = tokens is GgufStrings { Digest: var digest } ? Checked.Get(digest, () => CountDistinct(tokens)) : CountDistinct(tokens);

    private static int CountDistinct(IReadOnlyList<string> tokens)
    {
        var seen = new HashSet<string>(tokens.Count, StringComparer.Ordinal);
        for (var i = 0; i < tokens.Count; i++)
        {
            var token = tokens[i];
            var text = token.IndexOf('\0') is >= 0 and var end ? token[..end] : token;
            if (!seen.Add(text.Length > 0 ? text : $"[EMPTY_{i}]"))
                throw new ModelLoadException($"The vocabulary has the token '{text}' twice.");
        }
        return seen.Count;
    }

    internal static int Need(GgufFile file, string key, long least, long most) => file.Number(key) switch
    {
        null => throw new ModelLoadException($"The GGUF header lacks '{key}'."),
        var value when value < least || value > most => throw new ModelLoadException($"'{key}' is {value}; it must be {least} to {most}."),
        var value => (int)value.Value,
    };
}
