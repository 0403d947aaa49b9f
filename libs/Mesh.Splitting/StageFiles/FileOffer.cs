using Mesh.Splitting.Stages;

namespace Mesh.Splitting.StageFiles;

/// <summary>Begins a fetch.</summary>
/// <param name="DataBytes">Of all pieces. The rest of the file is holes.</param>
internal sealed record FileOffer(StageOrder Order, long Length, long DataBytes, int Pieces)
{
    public const long MaxBytes = 1L << 42;
    public const int MaxPieces = 1 << 20;

    /// <summary>Pieces that were offered, and are not sent yet.</summary>
    public const int MaxOpenPieces = 16;

    /// <summary>For the other end's next message. A slow disk may take minutes to flush; a dead line ends with its tunnel long before.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);
}
