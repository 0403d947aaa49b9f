using Mesh.Inference.Native;
using Mesh.Inference.Offloading;

namespace Mesh.Inference.Tests.Offloading;

public sealed class LayerFitTests(FullSizeHeaders models) : IClassFixture<FullSizeHeaders>
{
    private const long GiB = 1L << 30;

    /// <summary>Four blocks and the output: 10 of weights each, 1 of cache for a block, and 5 for each GPU.</summary>
    private static readonly LayerSizes Toy = new([10, 10, 10, 10, 10], [1, 1, 1, 1], 5);

    [SkippableTheory]
    [InlineData("qwen-0.6b", 2, 20), InlineData("qwen-0.6b", 4, 29), InlineData("llama-1b", 4, 17)]
    [InlineData("qwen-4b", 4, 30), InlineData("qwen-4b", 6, 37)]
    [InlineData("llama-8b", 2, 3), InlineData("llama-8b", 4, 16), InlineData("llama-8b", 6, 29), InlineData("llama-8b", 8, 33), InlineData("llama-8b", 24, 33)]
    public async Task A_card_gets_the_layers_that_fit(string shape, int gibibytes, int layers)
    {
        var sizes = (await models.PlanAsync(shape)).UsualLayers;

        Assert.Equal([new(0, sizes.Count - layers, layers)], LayerFit.Fit(sizes, Cards(gibibytes), sizes.Count));
    }

    [SkippableFact]
    public async Task The_layers_are_the_whole_file_but_the_table_of_the_input_and_a_tied_output_has_a_copy_of_that()
    {
        var (own, tied) = (await models.PlanAsync("llama-8b"), await models.PlanAsync("llama-1b"));

        Assert.Equal(own.Model.File.Tensors.Where(tensor => tensor.Name != "token_embd.weight").Sum(tensor => tensor.Bytes), own.UsualLayers.Weights.Sum());
        Assert.Equal(tied.Model.File.Tensors.Sum(tensor => tensor.Bytes), tied.UsualLayers.Weights.Sum());
        // llama.cpp reports 1024 MiB for 8,192 tokens of Llama 3.1 8B.
        Assert.Equal(GiB, own.UsualLayers.Cache.Sum());
    }

    [SkippableFact]
    public async Task A_context_that_is_named_gets_its_room_before_the_layers()
    {
        var sizes = (await models.PlanAsync("llama-8b", context: 65_536)).UsualLayers;

        Assert.InRange(Assert.Single(LayerFit.Fit(sizes, Cards(8), sizes.Count)).Layers, 15, 20);
        Assert.Equal(33, Assert.Single(LayerFit.Fit(sizes, Cards(16), sizes.Count)).Layers);
    }

    [SkippableFact]
    public async Task A_model_takes_one_card_where_it_fits_there_and_else_several()
    {
        var sizes = (await models.PlanAsync("llama-8b")).UsualLayers;

        Assert.Equal([new(1, 0, 33)], LayerFit.Fit(sizes, Cards(8, 12), sizes.Count));
        Assert.Equal([new(1, 0, 17), new(0, 17, 16)], LayerFit.Fit(sizes, Cards(4, 4), sizes.Count));
    }

    [Theory, InlineData(-5, 0), InlineData(15, 0), InlineData(25, 0), InlineData(26, 2), InlineData(58, 4), InlineData(59, 5)]
    public void The_output_goes_first_but_never_alone(long room, int layers) => Assert.Equal(layers, LayerFit.Fit(Toy, [room], 5).Sum(run => run.Layers));

    [Fact]
    public void Layers_that_somebody_asks_for_are_tried_even_if_they_do_not_seem_to_fit()
    {
        Assert.Equal([new(0, 0, 2), new(1, 2, 3)], LayerFit.Fit(Toy, [27, 28], 999, isExact: true));
        Assert.Equal([new(0, 4, 1)], LayerFit.Fit(Toy, [1000], 1, isExact: true));
        Assert.Empty(LayerFit.Fit(Toy, [], 5, isExact: true));
    }

    [Fact]
    public void No_gpu_gets_more_than_it_has_and_the_runs_end_with_the_output()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            long[] weights = [.. Enumerable.Range(0, random.Next(2, 60)).Select(_ => random.NextInt64(100))];
            var sizes = new LayerSizes(weights, [.. weights.Skip(1).Select(_ => random.NextInt64(20))], random.Next(50));
            var (room, max) = (Enumerable.Range(0, random.Next(5)).Select(_ => random.NextInt64(-50, 2000)).ToArray(), random.Next(70));

            var runs = LayerFit.Fit(sizes, room, max);

            Assert.All(runs, run => Assert.True(sizes.WeightsOf(run.First, run.Layers) + sizes.WorkOf(run.First, run.Layers) <= room[run.Gpu], $"seed {seed}"));
            Assert.Equal(runs.Select(run => run.First + run.Layers), runs.Select(run => run.First).Append(sizes.Count).Skip(1));
            Assert.Distinct(runs.Select(run => run.Gpu));
            Assert.InRange(runs.Sum(run => run.Layers), 0, max);
        }
    }

    [Fact]
    public void Failed_attempts_end_with_the_cpu()
    {
        var wishes = new List<LayerWish> { LayerWish.Of(-1, 33) };
        while (wishes[^1].Max > 0)
            wishes.Add(wishes[^1].After(wishes[^1].Max));

        Assert.Equal([(33, true), (24, false), (12, false), (0, false)], wishes.Select(wish => (wish.Max, wish.IsExact)));
    }

    private static long[] Cards(params int[] gibibytes) => [.. gibibytes.Select(size => GpuDevice.BudgetOf(size * GiB, limit: 0))];
}
