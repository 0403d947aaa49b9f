using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>The numbers of operations in the loaded build, which change from one to the next. -1: it has none of that name.</summary>
internal sealed unsafe partial record GraphOperations(int Custom, int Product, int ExpertProduct, int Attention, int Convolution, int DeltaRule)
{
    private static readonly Lazy<GraphOperations?> Found = new(Find);

    /// <summary>Null: the build's nodes are not as <see cref="GraphNode"/> has them, or a node in main memory may be another backend's.</summary>
    public static GraphOperations? Loaded => Found.Value;

    private static GraphOperations? Find()
    {
        LlamaLibrary.EnsureLoaded();
        // It computes products in the CPU's buffers, and knows no custom operation.
        if (ggml_backend_dev_by_name("BLAS") != 0)
            return null;
        var context = ggml_init(new(4096, 0, NoAlloc: 1));
        try
        {
            const int Function = 0x1234, User = 0x5678;
            var source = ggml_custom_4d(context, GraphNode.F32, 1, 1, 1, 1, null, 0, Function, CustomCall.AllThreads, User);
            var node = ggml_custom_4d(context, GraphNode.F16, 2, 3, 4, 5, &source, 1, Function, CustomCall.AllThreads, User);
            node->Data = (byte*)User;
            if (node->Type != GraphNode.F16 || node->Shape[3] != 5 || node->Strides[3] != 48 || node->Source(0) != source || ggml_get_data(node) != User
                || (nint)node->Call.Function != Function || node->Call is not { Threads: CustomCall.AllThreads, User: User })
                return null;
            // Those that the kernels serve come before it, and a greater number could lie beyond the table of names.
            string[] names = [.. Enumerable.Range(0, node->Operation).Select(number => LlamaLibrary.Text(ggml_op_name(number)))];
            // Where the delta rule puts its states differs between builds.
            var deltaRule = LlamaLibrary.Layout == LlamaLayout.Ggml029 ? names.IndexOf("GATED_DELTA_NET") : -1;
            return new(
                node->Operation, names.IndexOf("MUL_MAT"), names.IndexOf("MUL_MAT_ID"), names.IndexOf("FLASH_ATTN_EXT"), names.IndexOf("SSM_CONV"), deltaRule);
        }
        finally
        {
            ggml_free(context);
        }
    }

    private readonly record struct InitParams(nuint Bytes, nint Memory, byte NoAlloc);

    [LibraryImport(LlamaLibrary.Ggml, StringMarshalling = StringMarshalling.Utf8)] private static partial nint ggml_backend_dev_by_name(string name);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial nint ggml_init(InitParams parameters);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial void ggml_free(nint context);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial nint ggml_op_name(int operation);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial nint ggml_get_data(GraphNode* node);

    [LibraryImport(LlamaLibrary.GgmlBase)]
    private static partial GraphNode* ggml_custom_4d(
        nint context, int type, long columns, long rows, long matrices, long batches, GraphNode** sources, int count, nint function, int threads, nint user);
}
