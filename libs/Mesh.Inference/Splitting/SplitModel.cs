using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.Splitting;

/// <summary>A model's files, and the stages that can be made of them. Only headers are read. Safe for concurrent use.</summary>
public sealed class SplitModel
{
    private SplitModel(string path)
    {
        Stamp = FileStamp.Of(path).Id;
        var file = GgufFile.Read(path);
        OllamaForm.Check(file);
        Facts = ModelFacts.Read(file);
        SplitSupport.Check(file, Facts);
        (File, Entries) = (file.WithoutVocabulary(), file.Entries);
        Rules = new(File, Facts);
        Tensors = new(File, Facts, Rules);
        if (!Allows(new(0, Layers)))
            throw new ModelLoadException("This model cannot be split over machines: its sliding layers have an unusual pattern.");
    }

    public int Layers => Rules.Layers;

    /// <summary>Numbers in a hidden state.</summary>
    public int Width => Facts.Embedding;

    /// <summary>The <see cref="FileStamp.Id"/> from before the header was read.</summary>
    internal string Stamp { get; }

    /// <summary>Without the vocabulary.</summary>
    internal GgufFile File { get; }

    /// <inheritdoc cref="GgufFile.Entries"/>
    internal IReadOnlyDictionary<string, (long Start, long Length)> Entries { get; }

    internal ModelFacts Facts { get; }

    internal StageRules Rules { get; }

    internal StageTensors Tensors { get; }

    /// <exception cref="ModelLoadException">It cannot be split; the message says why, in sentences.</exception>
    public static SplitModel Open(string path) => new(path);

    /// <summary>Whether a stage may have these layers.</summary>
    public bool Allows(LayerRange layers) => Rules.Allows(layers);

    /// <summary>A memory budget in which the stage loads, and has a context of at least so many tokens. Its <see cref="ExpertSpec.ContextLength"/> must name them.</summary>
    public long MemoryBytes(LayerRange layers, int tokens, InferenceOptions options) => SizesWith(options).MemoryBytes(Checked(layers), tokens);

    public StageFile FileOf(LayerRange layers) => new(this, Checked(layers));

    internal StageSizes SizesWith(InferenceOptions options) => new(this, options);

    /// <summary>The context of a stage that has all the memory it wants.</summary>
    internal int MaxTokens(InferenceOptions options) =>
        Math.Min(Math.Min(Facts.TrainedContext, Contracts.Steps.StepLimits.Tokens), options.MaxContext ?? (options.Deterministic ? ContextPlan.Usual : int.MaxValue));

    private LayerRange Checked(LayerRange layers) => Allows(layers) ? layers : throw new ArgumentOutOfRangeException(nameof(layers), layers, "A stage cannot have these layers.");
}
