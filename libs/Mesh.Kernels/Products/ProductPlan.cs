using Mesh.Kernels.Work;

namespace Mesh.Kernels.Products;

/// <summary>
/// The rows of a product's inputs, sorted by their matrix and cut into passes over it. Each thread makes the same plan for itself,
/// which is quicker than waiting for one.
/// </summary>
internal unsafe struct ProductPlan
{
    public struct Token
    {
        public float* Inputs, Outputs;

        /// <summary>In its pass.</summary>
        public bool IsAlone;
    }

    /// <summary>Tokens that are multiplied while one matrix is read once.</summary>
    public struct Pass
    {
        public int Matrix, First, Count;
    }

    public Token* Tokens;
    public Pass* Passes;
    public int TokenCount, PassCount;
    private readonly int* _ends;

    [MethodImpl(Inline)]
    public ProductPlan(in Product product, ref Arena arena)
    {
        var tokens = product.Outputs.Rows * product.Outputs.Matrices;
        Tokens = arena.Take<Token>(tokens);
        Passes = arena.Take<Pass>(tokens);
        _ends = arena.Take<int>(product.Weights.Matrices);
    }

    /// <param name="clears">This thread writes the zeros of rows without a matrix.</param>
    [MethodImpl(Kernel)]
    public void Make(in Product product, int passTokens, bool clears)
    {
        var (outputs, matrices) = (product.Outputs, product.Weights.Matrices);
        new Span<int>(_ends, matrices).Clear();
        for (var outer = 0; outer < outputs.Matrices; outer++)
            for (var row = 0; row < outputs.Rows; row++)
                if (MatrixOf(product, row, outer) is var matrix && (uint)matrix < (uint)matrices)
                    _ends[matrix]++;
        for (var matrix = 0; matrix < matrices; matrix++)
        {
            var count = _ends[matrix];
            for (var first = 0; first < count; first += passTokens)
                Passes[PassCount++] = new() { Matrix = matrix, First = TokenCount + first, Count = Math.Min(passTokens, count - first) };
            _ends[matrix] = TokenCount;
            TokenCount += count;
        }
        for (var outer = 0; outer < outputs.Matrices; outer++)
            for (var row = 0; row < outputs.Rows; row++)
                if (MatrixOf(product, row, outer) is var matrix && (uint)matrix < (uint)matrices)
                    Tokens[_ends[matrix]++] = new()
                    {
                        Inputs = (float*)product.Inputs.Row(row % product.Inputs.Rows, outer),
                        Outputs = (float*)outputs.Row(row, outer),
                    };
                else if (clears)
                    new Span<float>(outputs.Row(row, outer), outputs.Columns).Clear();
        for (var pass = Passes; pass < Passes + PassCount; pass++)
            Tokens[pass->First].IsAlone = pass->Count == 1;
    }

    [MethodImpl(Inline)]
    private static int MatrixOf(in Product product, int row, int outer) =>
        product.Choices.Data is not null ? ((int*)product.Choices.Row(outer))[row] : outer * product.Weights.Matrices / product.Outputs.Matrices;
}
