using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Mesh.Inference.Native;
using Mesh.Kernels.Products;
using unsafe Inspect = delegate* unmanaged[Cdecl]<Mesh.Inference.Native.GraphNode*, byte, nint, byte>;

namespace Mesh.Inference.Tests.Kernels;

/// <summary>Notes who computes the nodes of one context. It sees each after the mesh's kernels have taken or left it.</summary>
internal sealed unsafe class NodeCensus : IDisposable
{
    private readonly GraphOperations _operations = GraphOperations.Loaded!;
    private GCHandle _self;
    private Inspect _next;
    private nint _nextUser;

    public NodeCensus() => _self = GCHandle.Alloc(this);

    /// <summary>The types of the weights that the mesh's kernels multiply.</summary>
    public HashSet<WeightType> Own { get; } = [];

    /// <summary>Those that they serve, and ggml multiplies.</summary>
    public HashSet<WeightType> Left { get; } = [];

    public bool OwnsExperts { get; private set; }

    public bool OwnsAttention { get; private set; }

    public bool OwnsDeltaRule { get; private set; }

    public ContextParams Attach(ContextParams parameters)
    {
        _next = (Inspect)parameters.EvalCallback;
        _nextUser = parameters.EvalUser;
        return parameters with { EvalCallback = (nint)(Inspect)(&OnNode), EvalUser = GCHandle.ToIntPtr(_self) };
    }

    public void Dispose() => _self.Free();

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static byte OnNode(GraphNode* node, byte asks, nint user)
    {
        var census = (NodeCensus)GCHandle.FromIntPtr(user).Target!;
        census.Note(node);
        return census._next is null ? (byte)0 : census._next(node, asks, census._nextUser);
    }

    private void Note(GraphNode* node)
    {
        if (node->Source(0) is null)
            return;
        var (type, isOwn) = ((WeightType)node->Source(0)->Type, node->Operation == _operations.Custom);
        OwnsDeltaRule |= isOwn && node->Source(5) is not null && node->Source(1)->Type == GraphNode.F32;
        if (!Product.Serves(type))
            OwnsAttention |= isOwn && node->Source(3) is not null && node->Source(1)->Type == GraphNode.F16;
        else if (isOwn)
        {
            Own.Add(type);
            OwnsExperts |= node->Source(2) is not null;
        }
        else if (node->Operation == _operations.Product || node->Operation == _operations.ExpertProduct)
            Left.Add(type);
    }
}
