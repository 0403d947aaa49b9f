using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Recurrent;

internal static unsafe class Transposition<V> where V : unmanaged, IVector<V>
{
    /// <summary>Copies a matrix so that its columns become rows. Strides count numbers.</summary>
    /// <param name="rows">A multiple of the lanes.</param>
    /// <param name="columns">A multiple of half of the lanes.</param>
    [MethodImpl(Kernel)]
    public static void Copy(float* from, nint fromStride, nint rows, nint columns, float* to, nint toStride)
    {
        Unsafe.SkipInit(out InlineArray16<nint> rowScratch);
        Unsafe.SkipInit(out InlineArray8<V> wordScratch);
        var starts = (byte**)&rowScratch;
        var words = (V*)&wordScratch;
        for (nint first = 0; first < rows; first += V.Lanes)
        {
            for (nint row = 0; row < V.Lanes; row++)
                starts[row] = (byte*)(from + (first + row) * fromStride);
            var next = to + first;
            for (nint column = 0; column < columns; column += V.Lanes / 2)
            {
                V.Transpose(starts, column * sizeof(float), words);
                for (nint word = 0; word < V.Lanes / 2; word++, next += toStride)
                    *(V*)next = words[word];
            }
        }
    }
}
