using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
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

    /// <summary>A kernel has failed, as for want of memory. Its results are missing.</summary>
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

    [MethodImpl(Optimized)]
    private Compute KernelFor(GraphNode* node) =>
        node->Operation == _operations.Product || node->Operation == _operations.ExpertProduct
            ? NodeOperations.IsProduct(node) && !NodeOperations.IsFasterInGgml(node, _workspace.Instructions) ? &Multiply : null
        : node->Operation == _operations.Attention && NodeOperations.IsAttention(node) ? &Attend
        : node->Operation == _operations.Convolution && NodeOperations.IsConvolution(node) ? &Convolve
        : node->Operation == _operations.DeltaRule && NodeOperations.IsDeltaRule(node) ? &Recur
        : null;

    private static bool IsInMainMemory(GraphNode* node) => node->Buffer != 0 && ggml_backend_buffer_is_host(node->Buffer) != 0;

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)]), MethodImpl(Optimized)]
    private static void Multiply(GraphNode* node, int thread, int threads, nint user) => Of(user).Run(NodeOperations.ProductOf(node), thread, threads);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)]), MethodImpl(Optimized)]
    private static void Attend(GraphNode* node, int thread, int threads, nint user) => Of(user).Run(NodeOperations.AttentionOf(node), thread, threads);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)]), MethodImpl(Optimized)]
    private static void Convolve(GraphNode* node, int thread, int threads, nint user) => Of(user).Run(NodeOperations.ConvolutionOf(node), thread, threads);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)]), MethodImpl(Optimized)]
    private static void Recur(GraphNode* node, int thread, int threads, nint user) => Of(user).Run(NodeOperations.DeltaRuleOf(node), thread, threads);

    /// <summary>An exception that reached native code would end the process.</summary>
    [MethodImpl(Optimized)]
    private void Run<T>(in T operation, int thread, int threads) where T : struct, IOperation
    {
        try
        {
            _workspace.Run(operation, thread, threads);
        }
        catch (Exception)
        {
            HasFailed = true;
        }
    }

    [LibraryImport(LlamaLibrary.GgmlBase), SuppressGCTransition] private static partial byte ggml_backend_buffer_is_host(nint buffer);
}
