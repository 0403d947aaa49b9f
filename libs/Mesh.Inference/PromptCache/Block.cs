using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Mesh.Contracts.Steps;
using Mesh.Inference.Native;

namespace Mesh.Inference.PromptCache;

internal enum BlockKind : byte
{
    /// <summary>The keys and values of its own tokens, in the layers that keep all positions. Any start of them is of use.</summary>
    Rows,

    /// <summary>The recurrent states and sliding windows after its last token.</summary>
    Checkpoint,

    /// <summary>All of a sequence, for a model whose state <see cref="RowLayout"/> cannot take apart.</summary>
    Whole,
}

/// <summary>One use of a conversation.</summary>
/// <param name="Stamp">Grows with every use. The lowest leaves RAM first.</param>
/// <param name="Time">The oldest leaves the disk first.</param>
/// <param name="IsForDisk">The conversation is worth writing.</param>
internal readonly record struct BlockUse(long Stamp, DateTimeOffset Time, bool IsForDisk);

/// <summary>A piece of a model's state. Once it is in a <see cref="BlockStore"/>, only that changes it.</summary>
/// <param name="parent">The hash of the model and of all tokens before <paramref name="start"/>.</param>
internal sealed class Block(BlockKind kind, UInt128 parent, int start, int[] tokens, CacheScope scope)
{
    public BlockKind Kind => kind;
    public UInt128 Parent => parent;
    public int Start => start;
    public int End => start + tokens.Length;
    public int[] Tokens => tokens;
    public CacheScope Scope => scope;

    /// <summary>All owners share one such block. It belongs to the one who brought it first.</summary>
    public bool IsPublic => End <= scope.PublicLength;

    /// <summary>Only such a block may leave the process.</summary>
    public bool MayBeSaved => End <= scope.SavedLength;

    public UInt128 Name { get; } = HashOf(parent, tokens, kind) ^ TagOf(scope, start + tokens.Length);

    /// <summary>A natural log-probability or NaN for each token; none in a checkpoint.</summary>
    public float[] Scores { get; init; } = [];

    /// <summary><see cref="LlamaLayout.StateHasRotations"/> of the build that saved it.</summary>
    public bool HasRotations { get; init; } = LlamaLibrary.Layout.StateHasRotations;

    /// <summary>Of its state.</summary>
    public long Bytes { get; set; }

    /// <summary>Null: it is only on disk.</summary>
    public SharedState? State { get; set; }

    /// <summary>Null: it is only in RAM.</summary>
    public string? Path { get; set; }

    /// <summary>The start of its file, once somebody has asked for that.</summary>
    public byte[]? Head { get; set; }

    /// <summary>A checkpoint inside a prompt. These have their own share of RAM, because running sessions go back to them.</summary>
    public bool IsOfPrompt { get; set; }

    public long Stamp { get; set; }
    public DateTimeOffset Used { get; set; }

    /// <summary>The tokens that other blocks must supply for this one to be of use. A conversation is evicted from its end.</summary>
    public int Depth => kind == BlockKind.Checkpoint ? End : start;

    public long RamBytes => Bytes + sizeof(int) * (long)(tokens.Length + Scores.Length);

    /// <summary>A copy of one owner's conversation takes no other owner's text along.</summary>
    public bool MayBeSavedFor(ulong owner) => MayBeSaved && (IsPublic || scope.Owner == owner);

    /// <summary>The first half of a SHA-256. That of a full block of rows is the parent of the next.</summary>
    public static UInt128 HashOf(UInt128 parent, ReadOnlySpan<int> tokens, BlockKind kind = BlockKind.Rows)
    {
        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes + 17];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, parent);
        bytes[16] = (byte)kind;
        SHA256.HashData(MemoryMarshal.AsBytes(tokens), bytes[17..]);
        return BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(bytes));
    }

    /// <summary>What a name differs by from its hash, for a block that ends there.</summary>
    public static ulong TagOf(CacheScope scope, int end) =>
        (end <= scope.PublicLength ? 0 : scope.Owner << 8) | (scope.IsApart ? (byte)scope.SharedKind : end <= scope.SavedLength ? 0u : 1u);
}

/// <summary>A block's bytes. They are freed when the store and every reader have disposed them once.</summary>
internal sealed class SharedState(NativeBlock bytes) : IDisposable
{
    private int _users = 1;

    public NativeBlock Bytes => bytes;

    public SharedState Share()
    {
        Interlocked.Increment(ref _users);
        return this;
    }

    public void Dispose()
    {
        if (Interlocked.Decrement(ref _users) == 0)
            bytes.Dispose();
    }
}
