using Mesh.Kernels.Work;

namespace Mesh.Kernels.Tests;

internal static unsafe class Views
{
    /// <summary>Without gaps between its matrices.</summary>
    public static View Dense(void* data, int columns, int rowBytes, int rows, int matrices = 1, int batches = 1) => new()
    {
        Data = (byte*)data,
        Columns = columns,
        Rows = rows,
        Matrices = matrices,
        Batches = batches,
        RowStride = rowBytes,
        MatrixStride = rowBytes * rows,
        BatchStride = rowBytes * rows * matrices,
    };
}
