using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Mesh.Contracts.Images;

/// <summary>
/// An image among tokens. Each of its embeddings takes one cell of the KV cache, and stands in the prompt as a negative id with 27 bits of the image's hash.
/// So whatever counts or compares tokens works for images too. The cells that are encoded together are a chunk: a whole image, or one tile of it.
/// A cache must never be cut inside a chunk. That also makes a match depend on the bits of all its cells.
/// </summary>
public static class ImageCells
{
    private const int Min = -3 << 29, Max = Min + (1 << 29) - 1;
    private const int EndsChunk = 1 << 28, TakesNoPosition = 1 << 27, HashBits = (1 << 27) - 1;

    public static bool IsCell(int token) => token is >= Min and <= Max;

    /// <summary>The index of the first cell; the length where there is none.</summary>
    public static int Start(ReadOnlySpan<int> tokens) => tokens.IndexOfAnyInRange(Min, Max) is >= 0 and var first ? first : tokens.Length;

    /// <summary>The index behind the last cell; 0 where there is none.</summary>
    public static int End(ReadOnlySpan<int> tokens) => tokens.LastIndexOfAnyInRange(Min, Max) + 1;

    /// <summary>The length without a chunk that the tokens end inside of.</summary>
    public static int WholeLength(ReadOnlySpan<int> tokens) => tokens.LastIndexOfAnyExceptInRange(Min, Min + EndsChunk - 1) + 1;

    /// <summary>The positions that the tokens take. With M-RoPE, a chunk takes only as many as the longer side of its grid.</summary>
    public static int Positions(ReadOnlySpan<int> tokens)
    {
        var positions = tokens.Length;
        foreach (var token in tokens[Start(tokens)..])
            if (IsCell(token) && (token & TakesNoPosition) != 0)
                positions--;
        return positions;
    }

    /// <summary>The index of the first id that is neither a token of the vocabulary nor a cell; -1 where there is none.</summary>
    public static int IndexOfUnknown(ReadOnlySpan<int> tokens, int vocabularySize)
    {
        for (var i = tokens.IndexOfAnyExceptInRange(0, vocabularySize - 1); i >= 0 && i < tokens.Length; i++)
            if ((uint)tokens[i] >= (uint)vocabularySize && !IsCell(tokens[i]))
                return i;
        return -1;
    }

    /// <summary>The cells of a chunk. They are the same on every machine.</summary>
    /// <param name="key">Names the projector, the image and the chunk's place in it.</param>
    /// <param name="positions">1 to <paramref name="count"/>.</param>
    public static int[] Of(string key, int count, int positions)
    {
        var (cells, hash) = (new int[count], SHA256.HashData(Encoding.UTF8.GetBytes($"{key} {count} {positions}")));
        for (var i = 0; i < count; i++)
            cells[i] = Min | (BinaryPrimitives.ReadInt32LittleEndian(hash.AsSpan(i * sizeof(int) % hash.Length)) & HashBits) | (i < positions ? 0 : TakesNoPosition);
        cells[^1] |= EndsChunk;
        return cells;
    }
}
