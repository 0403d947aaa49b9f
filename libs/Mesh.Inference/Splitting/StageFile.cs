namespace Mesh.Inference.Splitting;

/// <summary>The GGUF file of a stage, as a recipe: its bytes are read from the model's files when they are asked for. Safe for concurrent use.</summary>
public sealed class StageFile
{
    public const int MaxPieceBytes = 8 << 20;

    /// <summary>32 hex digits that change with the layers, and with the path, size or date of the model's files.</summary>
    public string Id => throw new NotImplementedException();

    public long Length => throw new NotImplementedException();

    /// <summary>In order. All other bytes are zero. A tensor is cut into the same pieces in every stage that has it.</summary>
    public IReadOnlyList<(long Offset, int Length)> Pieces => throw new NotImplementedException();

    /// <param name="into">As long as the piece.</param>
    /// <exception cref="IOException">The model's files are gone, or have changed.</exception>
    public void Read(int piece, Span<byte> into) => throw new NotImplementedException();
}
