using System.Buffers.Binary;

namespace Mesh.Contracts.Steps;

/// <summary>The members of <see cref="ISavedStates"/>. Numbers are the wire format.</summary>
public enum StateAction : byte
{
    List = 0,
    Has = 1,
    Read = 2,
    Write = 3,
}

/// <summary>
/// A step about saved states. It takes the way of all steps, so it reaches every kind of host and stops with a halt.
/// Each has a session id of its own, which is neither released nor signed. Every status but <see cref="StepStatus.StateDone"/> means no.
/// </summary>
/// <param name="Block">Unused by a list. Its tokens are not sent.</param>
/// <param name="Part">Which part is read or written, from 0.</param>
public sealed record StateStep(StateAction Action, SavedBlock Block = default, int Part = 0)
{
    /// <summary>Of each part but the last. Other sessions' steps wait behind a part, and it stays off the large object heap.</summary>
    public const int PartBytes = 64 << 10;

    /// <summary>Of one list.</summary>
    public const int MaxBlocks = 8192;

    public const long MaxBlockBytes = 16L << 30;

    internal const int MaxReplyBytes = MaxBlocks * EntryBytes;

    private const int EntryBytes = 28;

    /// <summary>Of a list: at most <see cref="StepLimits.Tokens"/>.</summary>
    public ReadOnlyMemory<int> Text { get; init; }

    /// <summary>Of a list's text.</summary>
    public CacheScope Scope { get; init; }

    /// <summary>Of a write: <see cref="Length"/> bytes.</summary>
    public ReadOnlyMemory<byte> Bytes { get; init; }

    /// <summary>The same number for all writes of one copy of a block. They may arrive in any order.</summary>
    public ulong Transfer { get; init; }

    public long Offset => (long)Part * PartBytes;

    public int Length => (int)Math.Clamp(Block.Bytes - Offset, 0, PartBytes);

    internal int MaxBytes => 48 + 5 * Text.Length + Bytes.Length;

    /// <summary>The reply to a list: the name (u128), bytes (i64) and tokens (i32) of the first <see cref="MaxBlocks"/>.</summary>
    public static byte[] Encode(IReadOnlyList<SavedBlock> blocks)
    {
        var bytes = new byte[Math.Min(blocks.Count, MaxBlocks) * EntryBytes];
        for (var i = 0; i < bytes.Length / EntryBytes; i++)
        {
            var entry = bytes.AsSpan(i * EntryBytes);
            BinaryPrimitives.WriteUInt128LittleEndian(entry, blocks[i].Name);
            BinaryPrimitives.WriteInt64LittleEndian(entry[16..], blocks[i].Bytes);
            BinaryPrimitives.WriteInt32LittleEndian(entry[24..], blocks[i].Tokens);
        }
        return bytes;
    }

    /// <summary>The blocks in the reply to this list; none if one of them is out of range.</summary>
    public SavedBlock[] Decode(ReadOnlySpan<byte> reply)
    {
        var blocks = new SavedBlock[reply.Length / EntryBytes];
        for (var i = 0; i < blocks.Length; i++, reply = reply[EntryBytes..])
            blocks[i] = new(BinaryPrimitives.ReadUInt128LittleEndian(reply),
                BinaryPrimitives.ReadInt64LittleEndian(reply[16..]), BinaryPrimitives.ReadInt32LittleEndian(reply[24..]));
        return Array.TrueForAll(blocks, block => block.Bytes is > 0 and <= MaxBlockBytes && (uint)block.Tokens <= Text.Length) ? blocks : [];
    }

    /// <summary>
    /// The action (byte). A list goes on with its scope (u64, varint) and its text (varint count, varints).
    /// The others go on with the name's upper and lower half, the block's length and the transfer (u64 each), the part (varint), and for a write its bytes.
    /// </summary>
    internal void Write(ref WireWriter writer)
    {
        writer.Byte((byte)Action);
        if (Action == StateAction.List)
        {
            writer.UInt64(Scope.Packed);
            writer.Varint((uint)Scope.PrivateFrom);
            writer.Varint((uint)Text.Length);
            foreach (var token in Text.Span)
                writer.Varint((uint)token);
            return;
        }
        writer.UInt64((ulong)(Block.Name >> 64));
        writer.UInt64((ulong)Block.Name);
        writer.UInt64((ulong)Block.Bytes);
        writer.UInt64(Transfer);
        writer.Varint((uint)Part);
        writer.Bytes(Bytes.Span);
    }

    internal static StateStep Read(ref WireReader reader)
    {
        var action = (StateAction)reader.Byte();
        if (action == StateAction.List)
        {
            var scope = CacheScope.Unpack(reader.UInt64(), reader.Varint(CacheScope.Nowhere, "the first private position"));
            var text = new int[reader.Varint(Math.Min(StepLimits.Tokens, reader.Rest.Length), "the number of tokens")];
            for (var i = 0; i < text.Length && reader.Error is null; i++)
                text[i] = StepCodec.ReadToken(ref reader);
            return new(action) { Text = text, Scope = scope };
        }
        var step = new StateStep(action, new(new(reader.UInt64(), reader.UInt64()), (long)reader.UInt64(), 0))
        {
            Transfer = reader.UInt64(),
            Part = reader.Varint(int.MaxValue, "the part"),
        };
        if (action > StateAction.Write || step.Block.Bytes > MaxBlockBytes || step.Offset >= step.Block.Bytes)
            reader.Fail("A step about saved states needs a known action, and a part that lies within the block.");
        return action == StateAction.Write ? step with { Bytes = reader.Take(step.Length).ToArray() } : step;
    }
}
