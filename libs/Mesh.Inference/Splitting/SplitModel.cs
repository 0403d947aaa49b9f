using Mesh.Contracts.Experts;

namespace Mesh.Inference.Splitting;

/// <summary>A model's files, and the stages that can be made of them. Only headers are read. Safe for concurrent use.</summary>
public sealed class SplitModel
{
    public int Layers => throw new NotImplementedException();

    /// <summary>Numbers in a hidden state.</summary>
    public int Width => throw new NotImplementedException();

    /// <exception cref="ModelLoadException">It cannot be split; the message says why, in sentences.</exception>
    public static SplitModel Open(string path) => throw new NotImplementedException();

    /// <summary>Whether a stage may have these layers.</summary>
    public bool Allows(LayerRange layers) => throw new NotImplementedException();

    /// <summary>A memory budget in which the stage loads, and has a context of at least so many tokens.</summary>
    public long MemoryBytes(LayerRange layers, int tokens, InferenceOptions options) => throw new NotImplementedException();

    public StageFile FileOf(LayerRange layers) => throw new NotImplementedException();
}
