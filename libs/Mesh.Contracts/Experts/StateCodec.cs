using System.Buffers.Binary;

namespace Mesh.Contracts.Experts;

/// <summary>
/// Wire form of a request for the hidden states at all tokens of some texts, and of those states, little-endian. The request is the number -2 (i32) and then the texts
/// as <see cref="EmbeddingCodec"/> writes them. The answer is the width of a state (u32), then the values
/// (f16 each), token by token and text by text.
/// </summary>
public static class StateCodec
{
    /// <summary>Most tokens in one call.</summary>
    public const int MaxTokens = 512;

    /// <summary>Values that callers ask for at once, unless it is one text alone: their answer fits through the tunnel of a joined machine.</summary>
    public const int MaxValues = 500_000;

    private const int Mark = -2;

    public static bool AsksStates(ReadOnlySpan<byte> request) => BinaryPrimitives.TryReadInt32LittleEndian(request, out var first) && first == Mark;

    public static byte[] Write(IReadOnlyList<int[]> texts)
    {
        byte[] bytes = [0, 0, 0, 0, .. EmbeddingCodec.Write([.. texts.Select(text => (ReadOnlyMemory<int>)text)])];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Mark);
        return bytes;
    }

    /// <exception cref="ArgumentException">It is malformed, empty or beyond the bounds.</exception>
    public static IReadOnlyList<int[]> ReadTexts(ReadOnlySpan<byte> request) => EmbeddingCodec.ReadTexts(request[4..]) is var texts && texts.Sum(text => text.Length) <= MaxTokens
        ? texts
        : throw new ArgumentException($"The states of at most {MaxTokens} tokens are read at once.");

    /// <param name="states">For each text, a state for each token.</param>
    public static byte[] Write(IReadOnlyList<float[][]> states)
    {
        var width = states[0][0].Length;
        var bytes = new byte[4 + 2 * width * states.Sum(text => text.Length)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, width);
        var at = 4;
        foreach (var state in states.SelectMany(text => text))
            for (var i = 0; i < width; i++, at += 2)
                BinaryPrimitives.WriteHalfLittleEndian(bytes.AsSpan(at), (Half)state[i]);
        return bytes;
    }

    /// <exception cref="ArgumentException">It does not hold a state of finite numbers for each token of <paramref name="texts"/>.</exception>
    public static float[][][] ReadStates(byte[] bytes, IReadOnlyList<int[]> texts)
    {
        var (width, tokens, at) = (bytes.Length < 4 ? 0 : BinaryPrimitives.ReadInt32LittleEndian(bytes), texts.Sum(text => text.Length), 4);
        if (width <= 0 || bytes.Length - 4 != 2L * width * tokens)
            throw new ArgumentException($"The answer does not hold {tokens} states.");
        return [.. texts.Select(text => Array.ConvertAll(text, _ => Next()))];

        float[] Next()
        {
            var state = new float[width];
            for (var i = 0; i < width; i++, at += 2)
                state[i] = (float)BinaryPrimitives.ReadHalfLittleEndian(bytes.AsSpan(at)) is var value && float.IsFinite(value)
                    ? value
                    : throw new ArgumentException("A state contains a value that is not a number.");
            return state;
        }
    }
}
