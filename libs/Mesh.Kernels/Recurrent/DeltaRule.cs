using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Recurrent;

/// <summary>
/// The gated delta rule of linear attention, in single precision. For each token a head's state decays, learns the value under the key,
/// and answers the query. In its views a row is a head, a matrix a token, and a batch a sequence.
/// </summary>
public unsafe struct DeltaRule : IOperation
{
    /// <summary>Keys and values have the same length, which must be a multiple of this.</summary>
    public const int HeadUnit = 32;

    /// <summary>With fewer heads than the values, theirs repeat in turn.</summary>
    public View Queries, Keys;

    public View Values, Outputs;

    /// <summary>One number for each head: the logarithm of its decay, and how much it learns.</summary>
    public View Decays, Rates;

    /// <summary>For each head of each sequence a square without gaps, with a row for each number of the values.</summary>
    public float* States;

    /// <summary>Gets all states after the last token, then those after the one before it, and so on.</summary>
    public float* NewStates;

    /// <summary>How many of those it has room for.</summary>
    public int Snapshots;

    /// <summary>The rows of a state do not depend on each other. A strip of them is transposed, so that no sum crosses lanes.</summary>
    [MethodImpl(Kernel)]
    readonly void IOperation.Run<V>(Workspace workspace, int thread, int threads)
    {
        var (length, heads, strips) = (Values.Columns, Values.Rows * Values.Batches, Values.Columns / Pair<V>.Lanes);
        var strip = (Pair<V>*)workspace.Own(thread, length * sizeof(Pair<V>));
        var share = new Share(heads * strips, thread, threads);
        for (int item; (item = share.Next(workspace)) >= 0;)
        {
            var (state, firstRow) = (item / strips, item % strips * Pair<V>.Lanes);
            var (sequence, head) = Math.DivRem(state, Values.Rows);
            var place = ((nint)state * length + firstRow) * length;
            // Transposing jumps between rows, and for one token its time is that of memory.
            for (var at = place; at < place + Pair<V>.Lanes * length; at += 16)
            {
                Sse.Prefetch1(States + at);
                Sse.Prefetch1(NewStates + at);
            }
            Transposition<V>.Copy(States + place, length, Pair<V>.Lanes, length, (float*)strip, Pair<V>.Lanes);
            var recalled = Recall(strip, length, Of(Keys, head, 0, sequence));
            for (var token = 0; token < Values.Matrices; token++)
            {
                Step(strip, ref recalled, head, token, sequence, firstRow);
                if (Values.Matrices - 1 - token is var age && age < Snapshots)
                    Transposition<V>.Copy((float*)strip, Pair<V>.Lanes, length, Pair<V>.Lanes, NewStates + (nint)age * heads * length * length + place, length);
            }
        }
    }

    [MethodImpl(Inline)]
    private readonly float* Of(in View view, int head, int token, int sequence) =>
        (float*)view.Row(head % view.Rows, token, sequence * view.Batches / Values.Batches);

    /// <summary>What the state holds under a key.</summary>
    [MethodImpl(Kernel)]
    private static Pair<V> Recall<V>(Pair<V>* strip, nint length, float* key) where V : unmanaged, IVector<V>
    {
        Pair<V> recalled = default;
        for (nint column = 0; column < length; column++)
            recalled.MultiplyAdd(strip[column], V.All(key[column]));
        return recalled;
    }

    /// <param name="recalled">Under this token's key, and afterwards under the next one's. That saves a pass over the state.</param>
    [MethodImpl(Kernel)]
    private readonly void Step<V>(Pair<V>* strip, ref Pair<V> recalled, int head, int token, int sequence, int firstRow)
        where V : unmanaged, IVector<V>
    {
        float* key = Of(Keys, head, token, sequence), query = Of(Queries, head, token, sequence);
        var nextKey = token + 1 < Values.Matrices ? (float*)((byte*)key + Keys.MatrixStride) : key;
        var value = *(Pair<V>*)((float*)Values.Row(head, token, sequence) + firstRow);
        V decay = V.All(MathF.Exp(*(float*)Decays.Row(head, token, sequence))), rate = V.All(*(float*)Rates.Row(head, token, sequence));
        Pair<V> output = default, next = default, delta = new(
            V.Multiply(V.Subtract(value.First, V.Multiply(recalled.First, decay)), rate),
            V.Multiply(V.Subtract(value.Second, V.Multiply(recalled.Second, decay)), rate));
        for (nint column = 0, length = Values.Columns; column < length; column++, strip++)
        {
            var state = new Pair<V>(V.Multiply(strip->First, decay), V.Multiply(strip->Second, decay));
            state.MultiplyAdd(delta, V.All(key[column]));
            *strip = state;
            output.MultiplyAdd(state, V.All(query[column]));
            next.MultiplyAdd(state, V.All(nextKey[column]));
        }
        var scale = V.All(1 / MathF.Sqrt(Values.Columns));
        *(Pair<V>*)((float*)Outputs.Row(head, token, sequence) + firstRow) = new(V.Multiply(output.First, scale), V.Multiply(output.Second, scale));
        recalled = next;
    }
}
