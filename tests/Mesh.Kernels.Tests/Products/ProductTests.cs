using Mesh.Kernels.Products;

namespace Mesh.Kernels.Tests.Products;

public sealed unsafe class ProductTests
{
    public static TheoryData<WeightType> Types => [.. Enum.GetValues<WeightType>()];

    [KernelTheory, MemberData(nameof(Types))]
    public void Ragged_shapes_and_extreme_blocks_give_the_exact_product_at_every_width(WeightType type) => CheckShapes(type, seeds: 18);

    [KernelTheory, MemberData(nameof(Types)), Trait("Suite", "Full"), Trait("Category", "Seeds")]
    public void So_do_many_more_seeds(WeightType type) => CheckShapes(type, seeds: 1000);

    [KernelTheory, InlineData(WeightType.Q4_K), InlineData(WeightType.MXFP4)]
    public void Each_token_gets_the_experts_that_it_chose(WeightType type)
    {
        for (var seed = 0; seed < 10; seed++)
        {
            var random = new Random(seed);
            using var product = new ProductCase(type, 2, random.Next(1, 50), random.Next(1, 5), random, 6, random.Next(1, 30), chooses: true);
            Check(product, random);
        }
    }

    [KernelTheory, InlineData(1, 3), InlineData(3, 3), InlineData(2, 6)]
    public void Matrices_of_weights_are_shared_among_those_of_the_inputs(int matrices, int outer)
    {
        var random = new Random(outer);
        using var product = new ProductCase(WeightType.Q8_0, blocks: 3, rows: 35, tokens: 5, random, matrices, outer);

        Check(product, random);
    }

    [KernelFact]
    public void A_prompt_takes_several_passes_over_the_weights()
    {
        var random = new Random(1);
        using var product = new ProductCase(WeightType.Q6_K, blocks: 1, rows: 37, tokens: 530, random);

        Check(product, random);
    }

    [KernelTheory, MemberData(nameof(Types))]
    public void A_tokens_result_does_not_depend_on_its_batch(WeightType type) => Team.WithEach(team =>
    {
        using var product = new ProductCase(type, blocks: 3, rows: 40, tokens: 30, new(1));
        var together = product.Run(team, threads: 2);

        for (var tokens = 1; tokens <= 9; tokens++)
        {
            product.Product.Inputs.Rows = product.Product.Outputs.Rows = tokens;
            Assert.Equal(together[..(41 * tokens)], product.Run(team, threads: 1)[..(41 * tokens)]);
        }
    });

    [KernelTheory, MemberData(nameof(Types))]
    public void An_input_or_a_delta_that_is_no_number_reaches_the_result(WeightType type) => Team.WithEach(team =>
    {
        using var product = new ProductCase(type, blocks: 2, rows: 2, tokens: 2, new(1));
        ((float*)product.Product.Inputs.Row(1))[40] = float.NaN;
        if (ExactWeights.Block(type).Halves is [var delta, ..])
            *(Half*)(product.Product.Weights.Row(1) + delta) = Half.NaN;
        else
            *product.Product.Weights.Row(1) = byte.MaxValue;

        var results = product.Run(team, threads: 1);

        Assert.Equal([true, false, false, false], [.. ((int[])[0, 1, 3, 4]).Select(at => float.IsFinite(results[at]))]);
    });

    [KernelFact]
    public void A_warm_product_allocates_nothing() => Team.WithEach(team =>
    {
        using var product = new ProductCase(WeightType.Q4_K, blocks: 4, rows: 64, tokens: 20, new(1));
        product.Run(team, threads: 1);

        var before = GC.GetAllocatedBytesForCurrentThread();
        team.Workspace.Run(product.Product, 0, 1);

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    });

    [KernelFact]
    public void Threads_that_outnumber_the_cores_get_through_collections() => Team.WithEach(team =>
    {
        using var product = new ProductCase(WeightType.Q4_0, blocks: 64, rows: 200, tokens: 100, new(1));
        var alone = product.Run(team, threads: 1);
        using var collections = new Timer(_ => GC.Collect(0), null, 0, 1);

        for (var round = 0; round < 10; round++)
            Assert.Equal(alone, product.Run(team, threads: 4 * Environment.ProcessorCount));
    });

    private static void CheckShapes(WeightType type, int seeds)
    {
        for (var seed = 0; seed < seeds; seed++)
        {
            var random = new Random(seed);
            var blocks = ExactWeights.Block(type).Length == 32 ? 1 + seed % 27 : random.Next(1, 6);
            using var product = new ProductCase(type, blocks, rows: random.Next(1, 70), tokens: 1 + seed % 19, random);
            Check(product, random);
        }
    }

    /// <summary>Every width and number of threads gives the same bits.</summary>
    private static void Check(ProductCase product, Random random)
    {
        float[]? first = null;
        Team.WithEach(team =>
        {
            var results = product.Run(team, threads: random.Next(1, 5));
            if (first is null)
                product.AssertExact(first = results);
            Assert.Equal(first, results);
        });
    }
}
