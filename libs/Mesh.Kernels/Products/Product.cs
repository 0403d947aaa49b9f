using Mesh.Kernels.Products.Formats;
using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Products;

/// <summary>The types of weights that products serve, with their numbers in GGUF.</summary>
public enum WeightType
{
    Q4_0 = 2,
    Q4_1 = 3,
    Q5_0 = 6,
    Q8_0 = 8,
    Q4_K = 12,
    Q5_K = 13,
    Q6_K = 14,
    IQ4_NL = 20,
    IQ4_XS = 23,
    MXFP4 = 39,
}

/// <summary>
/// Multiplies each row of single-precision inputs by a matrix of quantized weights. The weights are read as a file has them, so they can stay
/// mapped and shared. Nothing has more than one batch.
/// </summary>
public struct Product : IOperation
{
    private static readonly long Served = Enum.GetValues<WeightType>().Sum(type => 1L << (int)type);

    public WeightType Type;

    /// <summary>Without <see cref="Choices"/>, each of its matrices serves an equal share of the inputs' matrices.</summary>
    public View Weights;

    /// <summary>With <see cref="Choices"/>, a matrix is a token. It has one row for each choice, or one for all.</summary>
    public View Inputs;

    /// <summary>It has a column for each row of the weights.</summary>
    public View Outputs;

    /// <summary>For a mixture of experts: a row for each token, with the 32-bit numbers of its matrices. A negative one gives zeros.</summary>
    public View Choices;

    public static bool Serves(WeightType type) => (uint)type < 64 && (Served >> (int)type & 1) != 0;

    [MethodImpl(Kernel)]
    readonly void IOperation.Run<V>(Workspace workspace, int thread, int threads)
    {
        switch (Type)
        {
            case WeightType.Q4_0: ProductLoop<V, Q4_0>.Run(this, workspace, thread, threads); break;
            case WeightType.Q4_1: ProductLoop<V, Q4_1>.Run(this, workspace, thread, threads); break;
            case WeightType.Q5_0: ProductLoop<V, Q5_0>.Run(this, workspace, thread, threads); break;
            case WeightType.Q8_0: RunWide<V, Q8_0>(workspace, thread, threads); break;
            case WeightType.Q4_K: ProductLoop<V, Q4_K>.Run(this, workspace, thread, threads); break;
            case WeightType.Q5_K: ProductLoop<V, Q5_K>.Run(this, workspace, thread, threads); break;
            case WeightType.Q6_K: ProductLoop<V, Q6_K>.Run(this, workspace, thread, threads); break;
            case WeightType.IQ4_NL: RunWide<V, IQ4_NL>(workspace, thread, threads); break;
            case WeightType.IQ4_XS: RunWide<V, IQ4_XS>(workspace, thread, threads); break;
            case WeightType.MXFP4: ProductLoop<V, MXFP4>.Run(this, workspace, thread, threads); break;
            default: throw new NotSupportedException("No kernel has this type of weights.");
        }
    }

    /// <summary>For codes of eight bits, VNNI at half the width beats two runs at the full one, unless unpacking is most of the work.</summary>
    [MethodImpl(Kernel)]
    private readonly void RunWide<V, F>(Workspace workspace, int thread, int threads) where V : unmanaged, IVector<V> where F : struct, IFormat
    {
        if (workspace.UsesVnni && Outputs.Rows * Outputs.Matrices > 3 * Weights.Matrices)
            ProductLoop<Ymm<N1>, F>.Run(this, workspace, thread, threads);
        else
            ProductLoop<V, F>.Run(this, workspace, thread, threads);
    }
}
