namespace Mesh.Contracts.Experts;

/// <summary>What model lists show, so that a list loads no tokenizer. Nothing is decided by it.</summary>
/// <param name="FeedForward">0 where the header has none.</param>
/// <param name="FileType">llama.cpp's number for the quantization.</param>
public sealed record ModelDetails(int Layers, int Heads, int KvHeads, long FeedForward, long? FileType)
{
    /// <summary>Its chat template tells it of tools.</summary>
    public bool CallsTools { get; init; }

    /// <summary>Its chat template has markup for reasoning.</summary>
    public bool Reasons { get; init; }

    /// <summary>Its vocabulary has the tokens for fill-in-the-middle.</summary>
    public bool Infills { get; init; }
}
