using System.Text.Json.Serialization;
using Mesh.Ensemble.Gating;

namespace Mesh.Learning.Questions;

/// <summary>
/// What is kept of a reader's hidden state: a fixed random projection of it, which keeps angles roughly and has the same size for every model. Stored lessons hold it,
/// so another projection is a new format.
/// </summary>
/// <param name="Reader">See <see cref="ReaderState.Reader"/>.</param>
/// <param name="Width">Numbers in the state. It tells apart most models that had the same name one after the other.</param>
/// <param name="Values"><see cref="Size"/> signed bytes; only the direction counts.</param>
public sealed record StateSketch(string Reader, int Width, byte[] Values)
{
    public const int Size = 128;

    private const int SignsInOneDraw = 64;

    private float[]? _direction;

    /// <summary>Sketches can be compared where this is equal.</summary>
    [JsonIgnore]
    public (string Reader, int Width) Source => (Reader, Width);

    /// <summary>With length 1. Empty where the stored bytes are no sketch.</summary>
    internal ReadOnlySpan<float> Direction => _direction ??= Values is { Length: Size } ? Question.Normalised(Values) : [];

    /// <summary>Null for no state, and for one that points nowhere.</summary>
    public static StateSketch? Of(ReaderState? state)
    {
        if (state is null)
            return null;
        Span<float> sums = stackalloc float[Size];
        var values = state.Values.Span;
        for (var i = 0; i < values.Length; i++)
            for (var from = 0; from < Size; from += SignsInOneDraw)
            {
                var (signs, bits) = (Features.Mix((ulong)i * Size + (ulong)from + 1), BitConverter.SingleToUInt32Bits(values[i]));
                // The sign is flipped without a branch, which would be mispredicted every other time.
                for (var j = 0; j < SignsInOneDraw; j++)
                    sums[from + j] += BitConverter.UInt32BitsToSingle(bits ^ (uint)(signs >> j) << 31);
            }
        foreach (var sum in sums)
            if (!float.IsFinite(sum))
                return null;
        return Question.Pack(sums) is var bytes && bytes.AsSpan().ContainsAnyExcept((byte)0) ? new(state.Reader, values.Length, bytes) : null;
    }
}
