using System.Buffers.Binary;
using System.Security.Cryptography;
using Mesh.Inference.Splitting;

namespace Mesh.Splitting.StageFiles;

/// <summary>A part of a stage's file. It has the same form on the wire and in the file's index.</summary>
/// <param name="Hash">SHA-256, in hex digits.</param>
internal readonly record struct Piece(long Offset, int Length, string Hash)
{
    public const int RecordBytes = 12 + SHA256.HashSizeInBytes;

    public long End => Offset + Length;

    public static string HashOf(ReadOnlySpan<byte> bytes) => Convert.ToHexString(SHA256.HashData(bytes));

    /// <returns>Null: it is malformed.</returns>
    public static Piece? Read(ReadOnlySpan<byte> record) => record.Length == RecordBytes
        && BinaryPrimitives.ReadInt64LittleEndian(record) is >= 0 and <= FileOffer.MaxBytes and var offset
        && BinaryPrimitives.ReadInt32LittleEndian(record[8..]) is > 0 and <= StageFile.MaxPieceBytes and var length
            ? new(offset, length, Convert.ToHexString(record[12..]))
            : null;

    public byte[] ToRecord()
    {
        var record = new byte[RecordBytes];
        BinaryPrimitives.WriteInt64LittleEndian(record, Offset);
        BinaryPrimitives.WriteInt32LittleEndian(record.AsSpan(8), Length);
        Convert.FromHexString(Hash).CopyTo(record, 12);
        return record;
    }
}
