using Mesh.Kernels.Work;

namespace Mesh.Kernels.Attending;

/// <summary>Attention of single-precision queries to half-precision keys and values. A matrix is a head, and a batch is a stream of cells.</summary>
public unsafe struct Attention : IOperation
{
    /// <summary>The lengths of keys and values must be multiples of this.</summary>
    public const int HeadUnit = 32;

    /// <summary>A row for each token.</summary>
    public View Queries;

    /// <summary>A row for each cell. Each of their heads serves an equal share of the queries' heads.</summary>
    public View Keys, Values;

    /// <summary>In half precision, what is added to each token's score of each cell, for all heads. Minus infinity hides the cell.</summary>
    public View Mask;

    /// <summary>For each stream, a row with the 32-bit cell of each column of the mask. Without it, the columns are the cells.</summary>
    public View Cells;

    /// <summary>Here a row is a head, and a matrix a token.</summary>
    public View Outputs;

    /// <summary>For each head, the score of one more cell, whose value is 0. Null: there is none.</summary>
    public float* Sinks;

    public float Scale;

    [MethodImpl(Inline)]
    readonly void IOperation.Run<V>(Workspace workspace, int thread, int threads) => AttentionLoop<V>.Run(this, workspace, thread, threads);
}
