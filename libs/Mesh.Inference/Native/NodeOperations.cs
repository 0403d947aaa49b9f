using System.Runtime.CompilerServices;
using Mesh.Kernels.Attending;
using Mesh.Kernels.Products;
using Mesh.Kernels.Recurrent;
using Mesh.Kernels.Vectors;
using static Mesh.Inference.Native.GraphNode;

namespace Mesh.Inference.Native;

/// <summary>Which nodes of each of ggml's operations the kernels serve, and what such a node means to them once it is a custom one.</summary>
internal static unsafe class NodeOperations
{
    private const MethodImplOptions Inline = MethodImplOptions.AggressiveInlining;

    public static bool IsProduct(GraphNode* node) =>
        Product.Serves((WeightType)node->Source(0)->Type) && node->Source(1)->HasRowsOf(F32) && node->HasRowsOf(F32) && node->Shape[3] == 1
        && (node->Source(2) is null || node->Source(2)->Strides[0] == sizeof(int));

    /// <summary>With 512-bit VNNI, which our kernels do not use, ggml reads a prompt a tenth faster in this one type.</summary>
    public static bool IsFasterInGgml(GraphNode* product, InstructionSet instructions) =>
        product->Source(0)->Type == (int)WeightType.IQ4_XS && instructions == InstructionSet.Avx512
        && product->Shape[1] >= 128 && LlamaLibrary.Layout == LlamaLayout.Ggml029;

    [MethodImpl(Inline)]
    public static Product ProductOf(GraphNode* node) => new()
    {
        Type = (WeightType)node->Source(0)->Type,
        Weights = node->Source(0)->View,
        Inputs = node->Source(1)->View,
        Choices = node->Source(2) is null ? default : node->Source(2)->View,
        Outputs = node->View,
    };

    /// <summary>Not with ALiBi, capped scores, a mask for each head, or a quantized cache.</summary>
    public static bool IsAttention(GraphNode* node)
    {
        GraphNode* keys = node->Source(1), values = node->Source(2), mask = node->Source(3);
        return node->Parameters[1] == 0 && node->Parameters[2] == 0 && node->Source(0)->HasRowsOf(F32)
            && keys->HasRowsOf(F16) && values->HasRowsOf(F16) && (keys->Shape[0] | values->Shape[0]) % Attention.HeadUnit == 0
            && keys->Shape[2] == values->Shape[2] && keys->Shape[3] == values->Shape[3]
            && mask is not null && mask->HasRowsOf(F16) && mask->Shape[2] == 1;
    }

    [MethodImpl(Inline)]
    public static Attention AttentionOf(GraphNode* node) => new()
    {
        Queries = node->Source(0)->View,
        Keys = node->Source(1)->View,
        Values = node->Source(2)->View,
        Mask = node->Source(3)->View,
        Sinks = node->Source(4) is null ? null : (float*)node->Source(4)->Data,
        Cells = node->Source(5) is null ? default : node->Source(5)->View,
        Scale = *(float*)node->KeptParameters,
        Outputs = node->View,
    };

    public static bool IsConvolution(GraphNode* node) =>
        node->Source(0)->HasRowsOf(F32) && node->Source(1)->HasRowsOf(F32) && node->Source(1)->Shape[0] == Convolution.Taps
        && node->Shape[0] % Convolution.ChannelUnit == 0;

    [MethodImpl(Inline)]
    public static Convolution ConvolutionOf(GraphNode* node) =>
        new() { Inputs = node->Source(0)->View, Weights = node->Source(1)->View, Outputs = node->View };

    /// <summary>Not with a decay for each number of a key.</summary>
    public static bool IsDeltaRule(GraphNode* node) =>
        node->Source(3)->Shape[0] == 1 && node->Source(2)->Shape[0] % DeltaRule.HeadUnit == 0 && node->Source(1)->Shape[0] == node->Source(2)->Shape[0];

    /// <summary>The node holds the outputs, and behind them the new states.</summary>
    [MethodImpl(Inline)]
    public static DeltaRule DeltaRuleOf(GraphNode* node)
    {
        var outputs = node->Source(2)->View with { Data = node->Data };
        outputs.RowStride = outputs.Columns * sizeof(float);
        outputs.MatrixStride = outputs.Rows * outputs.RowStride;
        outputs.BatchStride = outputs.Matrices * outputs.MatrixStride;
        return new()
        {
            Queries = node->Source(0)->View,
            Keys = node->Source(1)->View,
            Values = node->Source(2)->View,
            Decays = node->Source(3)->View,
            Rates = node->Source(4)->View,
            States = (float*)node->Source(5)->Data,
            Snapshots = node->KeptParameters[0],
            Outputs = outputs,
            NewStates = (float*)outputs.Row(0, 0, outputs.Batches),
        };
    }
}
