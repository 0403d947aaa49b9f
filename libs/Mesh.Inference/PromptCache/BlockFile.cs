using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using Mesh.Contracts.Steps;
using Mesh.Inference.Native;

namespace Mesh.Inference.PromptCache;

/// <summary>
/// A block on disk and between machines (format 41), little-endian: the <see cref="Fields"/>, the tokens (int32), their scores (float32;
/// none in a checkpoint), the XXH3 of the state, the XXH3 of all before, and the state.
/// Reading throws <see cref="InvalidDataException"/> or <see cref="EndOfStreamException"/> for what is no sound block of the model.
/// </summary>
internal static class BlockFile
{
    private const int FieldBytes = 70, SumBytes = 2 * sizeof(ulong), PieceBytes = 1 << 20;

    private static readonly ulong Magic = BinaryPrimitives.ReadUInt64LittleEndian("MESHBK41"u8);

    public static int HeadBytes(Block block) => FieldBytes + sizeof(int) * (block.Tokens.Length + block.Scores.Length) + SumBytes;

    public static long LengthOf(Block block) => HeadBytes(block) + block.Bytes;

    /// <summary>All before the state. It is made once, since scores may be added while the block is sent.</summary>
    public static byte[] HeadOf(Block block, UInt128 model, NativeBlock state)
    {
        lock (block)
        {
            if (block.Head is { } known)
                return known;
            var sum = new XxHash3();
            for (var from = new StateCursor(state); from.Left > 0;)
                sum.Append(NextPiece(ref from));
            var fields = new Fields(
                Magic, model, block.Parent, block.Scope.Packed, block.Scope.PrivateFrom, block.Start, block.Tokens.Length, block.Bytes,
                block.Kind, block.HasRotations ? (byte)1 : (byte)0);
            byte[] head =
            [
                .. MemoryMarshal.AsBytes<Fields>([fields]), .. MemoryMarshal.AsBytes<int>(block.Tokens),
                .. MemoryMarshal.AsBytes<float>(block.Scores), .. sum.GetCurrentHash(),
            ];
            return block.Head = [.. head, .. XxHash3.Hash(head)];
        }
    }

    public static void Write(Stream to, Block block, UInt128 model, NativeBlock state)
    {
        to.Write(HeadOf(block, model, state));
        for (var from = new StateCursor(state); from.Left > 0;)
            to.Write(NextPiece(ref from));
    }

    /// <summary>Leaves the stream at the state.</summary>
    public static Block ReadHead(Stream from, UInt128 model)
    {
        var head = new byte[FieldBytes];
        from.ReadExactly(head);
        var fields = MemoryMarshal.Read<Fields>(head);
        Check(fields.Magic == Magic && fields.Model == model, "it is no block of this model");
        Check(fields is { Start: >= 0, Count: > 0 } && fields.Count <= StepLimits.Tokens - fields.Start, "its sizes are out of range");
        var scores = fields.Kind == BlockKind.Checkpoint ? 0 : fields.Count;
        Array.Resize(ref head, FieldBytes + sizeof(int) * (fields.Count + scores) + SumBytes);
        Check(from.Length - head.Length == fields.Bytes, "its length is wrong");
        from.ReadExactly(head.AsSpan(FieldBytes));
        Check(head.AsSpan().EndsWith(XxHash3.Hash(head.AsSpan(..^sizeof(ulong)))), "its checksum is wrong");
        var numbers = MemoryMarshal.Cast<byte, int>(head.AsSpan(FieldBytes..^SumBytes));
        var scope = CacheScope.Unpack(fields.Scope, fields.PrivateFrom);
        var block = new Block(fields.Kind, fields.Parent, fields.Start, [.. numbers[..fields.Count]], scope)
        {
            Scores = [.. MemoryMarshal.Cast<int, float>(numbers[fields.Count..])],
            HasRotations = fields.HasRotations != 0,
            Bytes = fields.Bytes,
            Head = head,
        };
        Check(Enum.IsDefined(block.Kind) && block.MayBeSaved, "it is of an unknown kind");
        return block;
    }

    public static (Block Block, NativeBlock State) Read(Stream from, UInt128 model, UInt128 name)
    {
        var block = ReadHead(from, model);
        Check(block.Name == name, "it belongs to another text");
        var (state, sum) = (new NativeBlock((nuint)block.Bytes), new XxHash3());
        try
        {
            for (var to = new StateCursor(state); to.Left > 0;)
            {
                var piece = NextPiece(ref to);
                from.ReadExactly(piece);
                sum.Append(piece);
            }
            Check(block.Head.AsSpan(^SumBytes..).StartsWith(sum.GetCurrentHash()), "its checksum is wrong");
            return (block, state);
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    /// <summary>Whether a fault costs only the block that met it.</summary>
    public static bool IsFault(Exception fault) =>
        fault is IOException or InvalidDataException or UnauthorizedAccessException or OutOfMemoryException;

    private static Span<byte> NextPiece(ref StateCursor cursor) => cursor.Next((int)Math.Min(PieceBytes, cursor.Left));

    private static void Check(bool isSound, string fault)
    {
        if (!isSound)
            throw new InvalidDataException(fault);
    }

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct Fields(
        ulong Magic, UInt128 Model, UInt128 Parent, ulong Scope, int PrivateFrom, int Start, int Count, long Bytes, BlockKind Kind,
        byte HasRotations);
}
