using System.Numerics;
using System.Runtime.InteropServices;
using Mesh.Contracts.Steps;
using Mesh.Inference.Native;

namespace Mesh.Inference.PromptCache;

/// <summary>
/// An entry as bytes, all numbers little-endian. First "MESHANCH", the version (int32), the identity of the model (32 bytes), how many tokens and how many next
/// tokens (int32 each), the bytes of the state (int64), the tokens (int32 each), the next tokens' ids (int32 each) and log-probabilities (float32 each), and the
/// CRC-32C of all this (uint32). A start reads no further. Then the state as llama.cpp writes it, and the CRC-32C of both parts without the first checksum (uint32).
/// The state of a model with recurrent or sliding layers is that before the last token.
/// </summary>
internal static unsafe class PromptCacheFile
{
    public const int Version = 1;
    public const int IdentityBytes = 32;

    private const int FixedBytes = 8 + sizeof(int) + IdentityBytes + 2 * sizeof(int) + sizeof(long);
    private const int BlockBytes = 1 << 20;

    private static ReadOnlySpan<byte> Magic => "MESHANCH"u8;

    /// <summary>Bytes of the whole file.</summary>
    public static long LengthOf(PromptCacheHead head, long stateBytes) =>
        FixedBytes + sizeof(int) * (long)head.Tokens.Length + (sizeof(int) + sizeof(float)) * head.Next.Count + stateBytes + 2 * sizeof(uint);

    public static void Write(Stream to, ReadOnlySpan<byte> identity, PromptCacheHead head, NativeBlock state)
    {
        var start = new byte[LengthOf(head, 0) - 2 * sizeof(uint)];
        using (var writer = new BinaryWriter(new MemoryStream(start)))
        {
            writer.Write(Magic);
            writer.Write(Version);
            writer.Write(identity);
            writer.Write(head.Tokens.Length);
            writer.Write(head.Next.Count);
            writer.Write((long)state.Length);
            writer.Write(MemoryMarshal.AsBytes<int>(head.Tokens));
            writer.Write(MemoryMarshal.AsBytes(head.Next.Ids));
            writer.Write(MemoryMarshal.AsBytes(head.Next.LogProbabilities));
        }
        to.Write(start);
        var sum = WriteChecksum(to, Checksum(0, start));
        for (nuint at = 0; at < state.Length; at += BlockBytes)
        {
            var block = BlockAt(state, at);
            to.Write(block);
            sum = Checksum(sum, block);
        }
        WriteChecksum(to, sum);
    }

    /// <summary>All but the state, which is not looked at.</summary>
    /// <param name="maxTokens">Longest entry that is of use.</param>
    /// <exception cref="InvalidDataException">The file is no sound entry of this version and model; the message says why.</exception>
    public static PromptCacheHead ReadHead(Stream from, ReadOnlySpan<byte> identity, int maxTokens) => ReadStart(from, identity, maxTokens).Head;

    /// <summary>The state, once the checksum has shown that nothing is damaged.</summary>
    /// <inheritdoc cref="ReadHead"/>
    public static NativeBlock ReadState(Stream from, ReadOnlySpan<byte> identity, int maxTokens)
    {
        var (_, length, sum) = ReadStart(from, identity, maxTokens);
        var state = new NativeBlock((nuint)length);
        try
        {
            for (nuint at = 0; at < state.Length; at += BlockBytes)
            {
                var block = BlockAt(state, at);
                from.ReadExactly(block);
                sum = Checksum(sum, block);
            }
            Check(from, sum);
            return state;
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    private static (PromptCacheHead Head, long StateBytes, uint Checksum) ReadStart(Stream from, ReadOnlySpan<byte> identity, int maxTokens)
    {
        if (from.Length < FixedBytes)
            throw new InvalidDataException("it is cut short");
        var start = new byte[FixedBytes];
        from.ReadExactly(start);
        using var reader = new BinaryReader(new MemoryStream(start));
        if (!reader.ReadBytes(Magic.Length).AsSpan().SequenceEqual(Magic))
            throw new InvalidDataException("it is not a prompt cache file");
        if (reader.ReadInt32() is var version and not Version)
            throw new InvalidDataException($"it has version {version}, not {Version}");
        if (!reader.ReadBytes(IdentityBytes).AsSpan().SequenceEqual(identity))
            throw new InvalidDataException("it belongs to another model");
        var (tokens, next, state) = (reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64());
        if (tokens < 1 || tokens > maxTokens || next is < 1 or > StepLimits.Entries || state < 1)
            throw new InvalidDataException("its sizes are out of range");
        var lists = new byte[sizeof(int) * tokens + (sizeof(int) + sizeof(float)) * next];
        if (from.Length - FixedBytes - lists.Length - 2 * sizeof(uint) != state)
            throw new InvalidDataException("its length is wrong");
        from.ReadExactly(lists);
        var sum = Check(from, Checksum(Checksum(0, start), lists));
        var numbers = MemoryMarshal.Cast<byte, int>(lists);
        var distribution = new SparseDistribution();
        for (var i = 0; i < next; i++)
            distribution.Add(numbers[tokens + i], BitConverter.Int32BitsToSingle(numbers[tokens + next + i]));
        return (new(numbers[..tokens].ToArray(), distribution), state, sum);
    }

    private static uint WriteChecksum(Stream to, uint sum)
    {
        to.Write(BitConverter.GetBytes(sum));
        return sum;
    }

    private static uint Check(Stream from, uint sum)
    {
        Span<byte> written = stackalloc byte[sizeof(uint)];
        from.ReadExactly(written);
        return BitConverter.ToUInt32(written) == sum ? sum : throw new InvalidDataException("its checksum is wrong");
    }

    private static Span<byte> BlockAt(NativeBlock state, nuint at) => new(state.Address + at, (int)Math.Min(BlockBytes, state.Length - at));

    /// <summary>CRC-32C, eight bytes at a time: processors have an instruction for it.</summary>
    private static uint Checksum(uint sum, ReadOnlySpan<byte> bytes)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words)
            sum = BitOperations.Crc32C(sum, word);
        foreach (var rest in bytes[(words.Length * sizeof(ulong))..])
            sum = BitOperations.Crc32C(sum, rest);
        return sum;
    }
}
