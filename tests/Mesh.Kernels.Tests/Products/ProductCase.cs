using Mesh.Kernels.Products;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Tests.Products;

/// <summary>A random product, and what exact arithmetic makes of it.</summary>
internal sealed unsafe class ProductCase : IDisposable
{
    /// <summary>Between the rows of the inputs, and of the outputs, where it must stay.</summary>
    private const float Gap = 12345;

    private readonly GuardedMemory _memory = new();
    private readonly int _outputCount;

    public Product Product;

    /// <param name="tokens">Rows of each matrix of the outputs; with choices, how many each token makes.</param>
    /// <param name="outer">Matrices of the outputs.</param>
    public ProductCase(WeightType type, int blocks, int rows, int tokens, Random random, int matrices = 1, int outer = 1, bool chooses = false)
    {
        var (length, bytes, _) = ExactWeights.Block(type);
        var (columns, inputRows) = (blocks * length, chooses && random.Next(2) == 0 ? 1 : tokens);
        var weights = _memory.Copy<byte>(ExactWeights.Draw(type, blocks * rows * matrices, random));
        float[] inputs = [.. Enumerable.Range(0, inputRows * outer).SelectMany(_ => DrawInputs(columns, random).Prepend(Gap))];
        _outputCount = (rows + 1) * tokens * outer;
        Product = new()
        {
            Type = type,
            Weights = Views.Dense(weights, columns, blocks * bytes, rows, matrices),
            Inputs = Views.Dense(_memory.Copy<float>(inputs) + 1, columns, 4 * (columns + 1), inputRows, outer),
            Outputs = Views.Dense(_memory.Copy<float>(new float[_outputCount]), rows, 4 * (rows + 1), tokens, outer),
        };
        if (chooses)
            Product.Choices = Views.Dense(
                _memory.Copy<int>([.. Enumerable.Range(0, tokens * outer).Select(_ => random.Next(-1, matrices))]), tokens, 4 * tokens, outer);
    }

    /// <returns>The outputs, with their gaps.</returns>
    public float[] Run(Team team, int threads)
    {
        var outputs = new Span<float>(Product.Outputs.Data, _outputCount);
        outputs.Fill(Gap);
        team.Run(Product, threads);
        return outputs.ToArray();
    }

    /// <summary>Only sums in single precision may differ, by a share of the terms' magnitudes.</summary>
    public void AssertExact(float[] results)
    {
        var (outputs, at) = (Product.Outputs, 0);
        for (var outer = 0; outer < outputs.Matrices; outer++)
            for (var token = 0; token < outputs.Rows; token++)
            {
                var matrix = Product.Choices.Data is null
                    ? outer / (outputs.Matrices / Product.Weights.Matrices)
                    : ((int*)Product.Choices.Row(outer))[token];
                var inputs = Rounded(new(Product.Inputs.Row(token % Product.Inputs.Rows, outer), Product.Inputs.Columns));
                for (var row = 0; row < outputs.Columns; row++)
                {
                    var (sum, magnitude) = matrix < 0 ? (0, 0) : Dot(Product.Weights.Row(row, matrix), inputs);
                    Assert.Equal(sum, results[at++], 2e-6 * magnitude);
                }
                Assert.Equal(Gap, results[at++]);
            }
    }

    public void Dispose() => _memory.Dispose();

    /// <summary>Stretches of 256 that are all the greatest or the least code, all zero, or mixed with outliers.</summary>
    private static IEnumerable<float> DrawInputs(int count, Random random) => Enumerable.Range(0, count).Chunk(256).SelectMany(stretch =>
        random.Next(8) switch
        {
            0 => stretch.Select(_ => 3f),
            1 => stretch.Select(_ => -3f),
            2 => stretch.Select(_ => 0f),
            _ => stretch.Select(_ => (random.NextSingle() - 0.5f) * (random.Next(100) == 0 ? 20 : 2)),
        });

    private double[] Rounded(ReadOnlySpan<float> inputs) => [.. inputs.ToArray().Chunk(ExactWeights.Block(Product.Type).Length).SelectMany(block =>
        block.Max(Math.Abs) is > 0 and var greatest
            ? block.Select(input => (double)MathF.Round(input * (127 / greatest)) * greatest / 127)
            : new double[block.Length])];

    private (double Sum, double Magnitude) Dot(byte* row, double[] inputs)
    {
        var ((length, bytes, _), sum, magnitude) = (ExactWeights.Block(Product.Type), 0.0, 0.0);
        for (var column = 0; column < inputs.Length; column++)
        {
            var (scaled, offset) = ExactWeights.Weight(Product.Type, new(row + column / length * bytes, bytes), column % length);
            sum += (scaled + offset) * inputs[column];
            magnitude += (Math.Abs(scaled) + Math.Abs(offset)) * Math.Abs(inputs[column]);
        }
        // Q5_K's codes are centred, so its terms can be greater than those above.
        return (sum, Product.Type == WeightType.Q5_K ? 8 * magnitude : magnitude);
    }
}
