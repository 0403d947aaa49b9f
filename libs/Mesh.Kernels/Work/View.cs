namespace Mesh.Kernels.Work;

/// <summary>A tensor in native memory: rows of <see cref="Columns"/> adjacent elements, in matrices, in batches. Strides are in bytes.</summary>
public unsafe struct View
{
    public byte* Data;
    public int Columns, Rows, Matrices, Batches;
    public nint RowStride, MatrixStride, BatchStride;

    [MethodImpl(Inline)]
    public readonly byte* Row(int row, int matrix = 0, int batch = 0) => Data + row * RowStride + matrix * MatrixStride + batch * BatchStride;
}
