using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.Loading;

/// <summary>A model's header, checked and hashed. It is read once for each file, and a vocabulary is hashed once for all files that have it.</summary>
/// <param name="File">Without the vocabulary, which takes megabytes.</param>
internal sealed record ModelHeader(GgufFile File, ModelFacts Facts, EmbeddingFacts Embeddings, VocabularyHashes Hashes, string TokenizerFile, WeightsFile Weights)
{
    /// <summary>A file can change again within the same date for this long (FAT has dates of two seconds).</summary>
    private static readonly TimeSpan DateResolution = TimeSpan.FromSeconds(2);

    private static readonly Memo<ModelHeader> Headers = new();
    private static readonly Memo<string> TokenizerFiles = new();
    private static readonly Memo<bool> Infilling = new();

    public ModelSampling? Sampling { get; private init; }

    /// <summary>Null for a whole model.</summary>
    public StageFacts? Stage { get; } = StageFacts.Read(File);

    /// <summary>What its weights take in memory.</summary>
    public long LoadedBytes => Stage is null ? File.Length : StageFacts.LoadedBytes(File.Tensors);

    /// <summary>The size of the model's files, also where this is only a stage of it.</summary>
    public long WholeBytes => Stage?.ModelBytes ?? File.Length;

    /// <inheritdoc cref="ModelDetails.Infills"/>
    public bool Infills { get; private init; }

    public long Parameters => File.Tensors.Sum(tensor => tensor.Shape.Aggregate((elements, size) => elements * size));

    /// <exception cref="ModelLoadException">The file is missing, or no model.</exception>
    public static ModelHeader Of(string path, TimeProvider time)
    {
        var stamp = FileStamp.Of(path);
        return (time.GetUtcNow() - stamp.Modified).Duration() < DateResolution ? Read(path, stamp) : Headers.Get(stamp.Id, () => Read(path, stamp));
    }

    private static ModelHeader Read(string path, FileStamp stamp)
    {
        var file = GgufFile.Read(path);
        OllamaForm.Check(file);
        Native.Architectures.Check(file.Text("general.architecture"));
        var facts = ModelFacts.Read(file);
        if (facts.Architecture is "t5" or "t5encoder")
            throw new ModelLoadException($"A model of architecture '{facts.Architecture}' does not generate text.");
        var embeddings = EmbeddingFacts.Read(file, facts.Architecture);
        var hashes = TokenizerFingerprint.Of(file);
        var tokenizer = VocabularyFile.Of(file);
        var tokenizerHash = TokenizerFiles.Get(file.DigestOf("tokenizer.") + Convert.ToHexString(tokenizer.Head), tokenizer.ComputeHash);
        var weights = new WeightsFile(stamp.Id, file.Length, stamp.Modified, facts.Architecture, Quantization.Of(file), EmbeddingFacts.LengthOf(file, facts))
        {
            HasRawEmbeddings = EmbeddingFacts.AreRawInOllama(file, facts.Architecture),
        };
        return new(file.WithoutVocabulary(), facts, embeddings, hashes, tokenizerHash, weights)
        {
            Sampling = SamplingKeys.Read(file, facts.Vocabulary),
            Infills = Infilling.Get(tokenizerHash, () => DetailsReader.Infills(file)),
        };
    }
}
