using Mesh.Platform.Catalog;

namespace Mesh.Inference.Gguf;

/// <summary>How the hidden states of a text's tokens become one vector. The numbers are those of GGUF and llama.cpp.</summary>
internal enum Pooling
{
    /// <summary>The file leaves it to its reader, who takes the mean.</summary>
    None = 0,
    Mean = 1,
    /// <summary>The first token's.</summary>
    Cls = 2,
    /// <summary>The last token's.</summary>
    Last = 3,
    /// <summary>The scores of a classifier on top, as rerankers have it.</summary>
    Rank = 4,
}

/// <summary>What a model's header says of embeddings.</summary>
/// <param name="IsEncoder">Every token sees those after it: there is no next one to ask for, only embeddings.</param>
internal sealed record EmbeddingFacts(Pooling Pooling, bool IsEncoder)
{
    /// <summary>
    /// It has a classifier, but its header does not name <see cref="Pooling.Rank"/>, as in many published rerankers.
    /// It ranks with the classifier, and embeds as its header says.
    /// </summary>
    public bool RanksAndEmbeds { get; private init; }

    public bool Ranks => Pooling == Pooling.Rank || RanksAndEmbeds;

    /// <summary>A decoder with a pooling still computes a next token, but was not trained for it.</summary>
    public bool OnlyEmbeds => IsEncoder || Pooling != Pooling.None;

    /// <exception cref="ModelLoadException">The pooling is none that llama.cpp has, or the file lacks what it needs.</exception>
    public static EmbeddingFacts Read(GgufFile file, string architecture)
    {
        var pooling = (Pooling)(file.Number($"{architecture}.pooling_type") ?? 0);
        if (!Enum.IsDefined(pooling))
            throw new ModelLoadException($"'{architecture}.pooling_type' is {(long)pooling}; it must be 0 to 4.");
        if (pooling == Pooling.Rank && !file.Tensors.Any(t => t.Name is "cls.weight" or "cls.output.weight"))
            throw new ModelLoadException("The GGUF header says that the model ranks texts, but the file has no classifier (cls.weight).");
        return new(pooling, IsBidirectional(file, architecture)) { RanksAndEmbeds = pooling != Pooling.Rank && file.Tensors.Any(GivesScores) };
    }

    /// <summary>Numbers in an embedding: a model may project its last hidden state to another length.</summary>
    public static int LengthOf(GgufFile file, ModelFacts facts) =>
        file.Number($"{facts.Architecture}.embedding_length_out") is > 0 and <= 1 << 17 and var length ? (int)length : facts.Embedding;

    /// <inheritdoc cref="Mesh.Contracts.Experts.WeightsFile.HasRawEmbeddings"/>
    public static bool AreRawInOllama(GgufFile file, string architecture) =>
        file.Values.ContainsKey($"{architecture}.pooling_type") && (architecture, file.Values.GetValueOrDefault($"{architecture}.normalize_embeddings")) switch
        {
            ("nomic-bert" or "nomic-bert-moe", not true) or ("bert", false) => true,
            ("bert", _) => file.Text("tokenizer.ggml.model") is not (null or "bert"),
            _ => false,
        };

    /// <summary>A <c>cls.weight</c> with more outputs is a hidden layer, which models without a classifier have too.</summary>
    private static bool GivesScores(GgufTensor tensor) => tensor is { Name: "cls.output.weight" } or { Name: "cls.weight", Shape: [_] or [_, 1] };

    /// <summary>Some converters leave the attention out where the architecture has one kind only.</summary>
    private static bool IsBidirectional(GgufFile file, string architecture) =>
        file.Values.GetValueOrDefault($"{architecture}.attention.causal") is false || ModelFiles.IsEncoder(architecture);
}
