using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Mesh.Kernels.Work;

namespace Mesh.Inference.Native;

/// <summary>ggml_tensor, as far as its data. <see cref="GraphOperations"/> checks that the loaded build agrees.</summary>
[StructLayout(LayoutKind.Explicit)]
internal unsafe struct GraphNode
{
    public const int F32 = 0, F16 = 1;

    [FieldOffset(0)] public int Type;
    [FieldOffset(8)] public nint Buffer;
    [FieldOffset(16)] public fixed long Shape[4];
    [FieldOffset(48)] public fixed long Strides[4];
    [FieldOffset(80)] public int Operation;
    [FieldOffset(84)] public fixed int Parameters[16];
    [FieldOffset(84)] public CustomCall Call;

    /// <summary>The rest of the parameters, which a custom operation does not use.</summary>
    [FieldOffset(108)] public fixed int KeptParameters[10];

    [FieldOffset(152)] private fixed long _sources[10];
    [FieldOffset(248)] public byte* Data;

    public readonly View View
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new()
        {
            Data = Data,
            Columns = (int)Shape[0],
            Rows = (int)Shape[1],
            Matrices = (int)Shape[2],
            Batches = (int)Shape[3],
            RowStride = (nint)Strides[1],
            MatrixStride = (nint)Strides[2],
            BatchStride = (nint)Strides[3],
        };
    }

    /// <summary>Null beyond the operation's last.</summary>
    public readonly GraphNode* Source(int index) => (GraphNode*)_sources[index];

    /// <summary>Its rows are adjacent numbers of this type, <see cref="F32"/> or <see cref="F16"/>.</summary>
    public readonly bool HasRowsOf(int type) => Type == type && Strides[0] == (type == F32 ? 4 : 2);
}

/// <summary>ggml_custom_op_params.</summary>
[StructLayout(LayoutKind.Explicit, Size = 24, Pack = 4)]
internal unsafe struct CustomCall
{
    public const int AllThreads = -1;

    [FieldOffset(0)] public delegate* unmanaged[Cdecl]<GraphNode*, int, int, nint, void> Function;
    [FieldOffset(8)] public int Threads;
    [FieldOffset(16)] public nint User;
}
