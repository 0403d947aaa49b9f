using Mesh.Contracts.Images;

namespace Mesh.Contracts.Steps;

/// <summary>Numbers are the wire format.</summary>
public enum ImageAction : byte
{
    /// <summary>Brings a piece of the file. The answer is <see cref="StepStatus.NeedImage"/> with the next piece, which is the number of pieces after the last.</summary>
    Upload = 0,

    /// <summary>Asks which tokens stand for the image. That decodes the file, but does not run the projector.</summary>
    Tokenize = 1,

    /// <summary>As <see cref="Tokenize"/>, and the expert then has the image's embeddings for a while.</summary>
    Encode = 2,
}

/// <summary>A step about an image instead of tokens. It takes the way of all steps, so it reaches every kind of host and stops with a halt.</summary>
/// <param name="Hash">See <see cref="ImageFile.Hash"/>.</param>
/// <param name="Length">Bytes of the file, 1 to <see cref="ImageLimits.Bytes"/>.</param>
/// <param name="Piece">Which piece <paramref name="Bytes"/> are, from 0.</param>
public sealed record ImageStep(ImageAction Action, string Hash, int Length, int Piece = 0, ReadOnlyMemory<byte> Bytes = default)
{
    /// <summary>Of each piece but the last. Other sessions' steps wait behind a piece.</summary>
    public const int PieceBytes = 256 << 10;

    private const int HashBytes = 32;

    /// <summary>1 to <see cref="ImageTokenLimits.Max"/>.</summary>
    public int MaxTokens { get; init; } = ImageTokenLimits.Max;

    public int Pieces => (Length + PieceBytes - 1) / PieceBytes;

    internal int MaxBytes => HashBytes + 16 + Bytes.Length;

    public int BytesOf(int piece) => Math.Min(PieceBytes, Length - piece * PieceBytes);

    /// <summary>The action (byte), the hash, the length, the piece and the limit (varints), and for an upload its bytes.</summary>
    internal void Write(ref WireWriter writer)
    {
        writer.Byte((byte)Action);
        writer.Bytes(Convert.FromHexString(Hash));
        writer.Varint((uint)Length);
        writer.Varint((uint)Piece);
        writer.Varint((uint)MaxTokens);
        writer.Bytes(Bytes.Span);
    }

    internal static ImageStep Read(ref WireReader reader)
    {
        var step = new ImageStep(
            (ImageAction)reader.Byte(), Convert.ToHexStringLower(reader.Take(HashBytes)),
            reader.Varint(ImageLimits.Bytes, "the image's length"), reader.Varint(int.MaxValue, "the piece"))
        {
            MaxTokens = reader.Varint(ImageTokenLimits.Max, "the limit on the image's tokens"),
        };
        if (step.MaxTokens == 0)
            reader.Fail("An image needs at least one token.");
        if (step.Action > ImageAction.Encode || step.Piece >= step.Pieces)
            reader.Fail("A step about an image needs a known action, and a piece that lies within the file.");
        return reader.Error is null && step.Action == ImageAction.Upload ? step with { Bytes = reader.Take(step.BytesOf(step.Piece)).ToArray() } : step;
    }
}
