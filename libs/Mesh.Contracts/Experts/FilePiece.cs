using System.Buffers.Binary;
using System.IO.Compression;

namespace Mesh.Contracts.Experts;

/// <summary>
/// A part of a file that a worker sends in calls of an actor: the length of the whole file (4 bytes, little-endian), then the part in Brotli. An empty answer
/// means that the part is not ready yet, and the same call fetches it later.
/// </summary>
public static class FilePiece
{
    /// <summary>Fits into a tunnel's answer and Dapr's body even where it does not compress.</summary>
    public const int MaxBytes = 512 << 10;

    /// <summary>The largest tokenizers take about 15 MiB.</summary>
    public const int MaxFileBytes = 64 << 20;

    // A vocabulary shrinks to a third at the fastest useful level, and a joined machine sends it over its uplink.
    private const int Quality = 1, Window = 20;

    /// <summary>The piece that begins at this byte.</summary>
    public static byte[] At(byte[] file, int offset) => Write(file.Length, file.AsSpan(offset, Math.Min(MaxBytes, file.Length - offset)));

    public static byte[] Write(int fileLength, ReadOnlySpan<byte> part)
    {
        var piece = new byte[sizeof(int) + BrotliEncoder.GetMaxCompressedLength(part.Length)];
        BinaryPrimitives.WriteInt32LittleEndian(piece, fileLength);
        return BrotliEncoder.TryCompress(part, piece.AsSpan(sizeof(int)), out var written, Quality, Window)
            ? piece[..(sizeof(int) + written)]
            : throw new InvalidOperationException($"A piece of {part.Length} bytes cannot be compressed.");
    }

    /// <summary>Puts a file together from what <paramref name="ask"/> answers for each offset.</summary>
    /// <exception cref="InvalidDataException">The answers are not the pieces of one file, or the file is too large.</exception>
    public static async Task<byte[]> ReceiveAsync(Func<int, CancellationToken, Task<byte[]>> ask, CancellationToken cancellationToken)
    {
        byte[]? file = null;
        for (var offset = 0; file is null || offset < file.Length;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            // The worker has waited for a whole turn before it answers with nothing.
            if (await ask(offset, cancellationToken) is not { Length: > 0 } piece)
                continue;
            var length = piece.Length > sizeof(int) ? BinaryPrimitives.ReadInt32LittleEndian(piece) : 0;
            if (length is <= 0 or > MaxFileBytes)
                throw new InvalidDataException($"The file has {length} bytes; it must have 1 to {MaxFileBytes}.");
            file ??= new byte[length];
            var part = file.AsSpan(offset, Math.Min(MaxBytes, file.Length - offset));
            if (length != file.Length || !BrotliDecoder.TryDecompress(piece.AsSpan(sizeof(int)), part, out var written) || written != part.Length)
                throw new InvalidDataException($"The file is corrupt at byte {offset}.");
            offset += written;
        }
        return file;
    }
}
