using Mesh.Contracts.Experts;

namespace Mesh.Contracts.Tests.Experts;

public sealed class FilePieceTests
{
    public static TheoryData<byte[]> Invalid =>
    [
        new byte[] { 1 },
        new byte[] { 3, 0, 0, 0, 9, 9, 9 },
        FilePiece.Write(-1, [1]),
        FilePiece.Write(FilePiece.MaxFileBytes + 1, new byte[FilePiece.MaxBytes]),
        FilePiece.Write(10, [1]),
        FilePiece.Write(10, new byte[8 * FilePiece.MaxBytes]),
    ];

    [Theory, InlineData(1), InlineData(FilePiece.MaxBytes), InlineData(2 * FilePiece.MaxBytes + 1)]
    public async Task A_file_arrives_whole_though_pieces_are_late(int length)
    {
        var (file, calls) = (new byte[length], 0);
        new Random(1).NextBytes(file);
        Assert.Equal(file, await FilePiece.ReceiveAsync((offset, _) => Task.FromResult(calls++ % 2 == 0 ? [] : FilePiece.At(file, offset)), CancellationToken.None));
    }

    [Theory, MemberData(nameof(Invalid))]
    public Task An_invalid_piece_is_refused(byte[] piece) =>
        Assert.ThrowsAsync<InvalidDataException>(() => FilePiece.ReceiveAsync((_, _) => Task.FromResult(piece), CancellationToken.None));
}
