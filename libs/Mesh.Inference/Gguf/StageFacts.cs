using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Inference.Gguf;

/// <summary>What the header of a stage's file says of the whole model.</summary>
/// <param name="Vocabulary">Of the whole model. Only the last stage's file has these tokens.</param>
internal sealed record StageFacts(LayerRange Layers, int ModelLayers, int Vocabulary)
{
    public const string FirstKey = "mesh.stage.first_layer", CountKey = "mesh.stage.layer_count", ModelLayersKey = "mesh.stage.model_layers";
    public const string VocabularyKey = "mesh.stage.vocabulary", ModelBytesKey = "mesh.stage.model_bytes";

    private const int MaxLayers = 512;

    /// <summary>The size of the whole model's files.</summary>
    public long ModelBytes { get; init; }

    public bool IsFirst => Layers.First == 0;

    public bool IsLast => Layers.End == ModelLayers;

    /// <returns>Null: the file is a whole model.</returns>
    /// <exception cref="ModelLoadException">A number is missing or impossible.</exception>
    public static StageFacts? Read(GgufFile file)
    {
        if (!file.Values.ContainsKey(FirstKey))
            return null;
        var all = ModelFacts.Need(file, ModelLayersKey, 1, MaxLayers);
        var first = ModelFacts.Need(file, FirstKey, 0, all - 1);
        return new(new(first, ModelFacts.Need(file, CountKey, 1, all - first)), all, ModelFacts.Need(file, VocabularyKey, 2, StepLimits.Vocabulary))
        {
            ModelBytes = Math.Max(1, file.Number(ModelBytesKey) ?? 0),
        };
    }

    /// <summary>A stage looks up no tokens through llama.cpp, so its token embeddings are read only where they are its head.</summary>
    public static long LoadedBytes(IReadOnlyList<GgufTensor> tensors)
    {
        var isTied = tensors.All(tensor => tensor.Name != "output.weight");
        return tensors.Where(tensor => isTied || tensor.Name != "token_embd.weight").Sum(tensor => tensor.Bytes);
    }

    /// <summary>The hidden states that a batch takes in and gives out.</summary>
    public long BufferBytes(int width, int batchTokens) => (IsLast ? 1L : 2L) * sizeof(float) * width * batchTokens;
}
