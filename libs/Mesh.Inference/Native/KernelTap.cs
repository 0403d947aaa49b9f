using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Mesh.Kernels.Attending;
using Mesh.Kernels.Products;
using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;
using unsafe Compute = delegate* unmanaged[Cdecl]<Mesh.Inference.Native.GraphNode*, int, int, nint, void>;
using unsafe Inspect = delegate* unmanaged[Cdecl]<Mesh.Inference.Native.GraphNode*, byte, nint, byte>;

namespace Mesh.Inference.Native;

/// <summary>
/// Gives a context's operations to the mesh's kernels. llama.cpp shows each node to a callback before it computes. A node that the kernels serve
/// becomes a custom operation, which ggml's own threads run with the same sources and result. It stays so while its graph is reused.
/// </summary>
internal sealed unsafe partial class KernelTap : IDisposable
{
    private const MethodImplOptions Optimized = MethodImplOptions.AggressiveOptimization;

    private readonly GraphOperations _operations = GraphOperations.Loaded!;
    private readonly Workspace _workspace;
    private readonly Inspect _next;
    private readonly nint _nextUser;
    private GCHandle _self;

    /// <param name="parameters">Of one context, which must be freed first. A callback that they have still sees every node.</param>
    public KernelTap(InstructionSet instructions, ref ContextParams parameters)
    {
        _workspace = new(instructions);
        _next = (Inspect)parameters.EvalCallback;
        (_nextUser, _self) = (parameters.EvalUser, GCHandle.Alloc(this));
        (parameters.EvalCallback, parameters.EvalUser) = ((nint)(Inspect)(&OnNode), GCHandle.ToIntPtr(_self));
    }

    /// <summary>A kernel had no memory. Its results are missing.</summary>
    public bool HasFailed { get; private set; }

    public void Dispose()
    {
        _self.Free();
        _workspace.Dispose();
    }

    private static KernelTap Of(nint user) => Unsafe.As<KernelTap>(GCHandle.FromIntPtr(user).Target!);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)]), MethodImpl(Optimized)]
    private static byte OnNode(GraphNode* node, byte asks, nint user)
    {
        var tap = Of(user);
        var function = tap.KernelFor(node);
        // A GPU's results are not in main memory, and neither are weights that ggml has repacked.
        if (function is not null && IsInMainMemory(node) && IsInMainMemory(node->Source(0)))
        {
            Unsafe.CopyBlock(node->KeptParameters, node->Parameters, (uint)sizeof(CustomCall));
            node->Call = new() { Function = function, Threads = CustomCall.AllThreads, User = user };
            node->Operation = tap._operations.Custom;
        }
        return tap._next is null ? (byte)0 : tap._next(node, asks, tap._nextUser);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Compute KernelFor(GraphNode* node) =>
        node->Operation == _operations.Product || node->Operation == _operations.ExpertProduct ? IsProduct(node) ? &Multiply : null
        : node->Operation == _operations.Attention && IsAttention(node) ? &Attend
        : null;

    private static bool IsInMainMemory(GraphNode* node) => node->Buffer != 0 && ggml_backend_buffer_is_host(node->Buffer) != 0;

    private static bool IsProduct(GraphNode* node) =>
        Product.Serves((WeightType)node->Source(0)->Type) && node->Source(1)->HasRowsOf(GraphNode.F32) && node->HasRowsOf(GraphNode.F32)
        && node->Shape[3] == 1;

    /// <summary>Not with ALiBi, capped scores, a mask for each head, chosen cells, or a quantized cache.</summary>
    private static bool IsAttention(GraphNode* node)
    {
        GraphNode* keys = node->Source(1), values = node->Source(2), mask = node->Source(3);
        return node->Parameters[1] == 0 && node->Parameters[2] == 0 && node->Source(5) is null && node->Source(0)->HasRowsOf(GraphNode.F32)
            && keys->HasRowsOf(GraphNode.F16) && values->HasRowsOf(GraphNode.F16) && (keys->Shape[0] | values->Shape[0]) % Attention.HeadUnit == 0
            && keys->Shape[2] == values->Shape[2] && keys->Shape[3] == values->Shape[3]
            && mask is not null && mask->HasRowsOf(GraphNode.F16) && mask->Shape[2] == 1;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)]), MethodImpl(Optimized)]
    private static void Multiply(GraphNode* node, int thread, int threads, nint user) => Of(user).Run(thread, threads, new Product
    {
        Type = (WeightType)node->Source(0)->Type,
        Weights = node->Source(0)->View,
        Inputs = node->Source(1)->View,
        Choices = node->Source(2) is null ? default : node->Source(2)->View,
        Outputs = node->View,
    });

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)]), MethodImpl(Optimized)]
    private static void Attend(GraphNode* node, int thread, int threads, nint user) => Of(user).Run(thread, threads, new Attention
    {
        Queries = node->Source(0)->View,
        Keys = node->Source(1)->View,
        Values = node->Source(2)->View,
        Mask = node->Source(3)->View,
        Sinks = node->Source(4) is null ? null : (float*)node->Source(4)->Data,
        Scale = *(float*)node->KeptParameters,
        Outputs = node->View,
    });

    /// <summary>An exception that reached native code would end the process.</summary>
    [MethodImpl(Optimized)]
    private void Run<T>(int thread, int threads, in T operation) where T : struct, IOperation
    {
        try
        {
            _workspace.Run(operation, thread, threads);
        }
        catch (OutOfMemoryException)
        {
            HasFailed = true;
        }
    }

    [LibraryImport(LlamaLibrary.GgmlBase), SuppressGCTransition] private static partial byte ggml_backend_buffer_is_host(nint buffer);
}
