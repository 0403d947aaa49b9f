using Mesh.Contracts.Experts;

namespace Mesh.Inference.Gguf;

/// <summary>What the header of a stage's file says of the whole model.</summary>
/// <param name="Vocabulary">Of the whole model. Only the last stage's file has these tokens.</param>
internal sealed record StageFacts(LayerRange Layers, int ModelLayers, int Vocabulary)
{
    public bool IsFirst => Layers.First == 0;

    public bool IsLast => Layers.End == ModelLayers;

    /// <returns>Null: the file is a whole model.</returns>
    public static StageFacts? Read(GgufFile file) => null;
}
