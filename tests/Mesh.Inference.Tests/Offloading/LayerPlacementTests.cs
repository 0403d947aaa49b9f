using System.Text.RegularExpressions;
using Mesh.Inference.Native;
using Mesh.Inference.Offloading;

namespace Mesh.Inference.Tests.Offloading;

public sealed class LayerPlacementTests(FullSizeHeaders models) : IClassFixture<FullSizeHeaders>
{
    private const long MiB = 1 << 20, GiB = 1L << 30;

    /// <summary>Four blocks of 100, of which 90 are experts except in the first, and an output of 10. The whole takes 419.</summary>
    private static readonly LayerSizes Toy = new([100, 100, 100, 100, 10], [1, 1, 1, 1], 5) { Experts = [0, 90, 90, 90, 0], LargestExpertTensor = 30 };

    private static readonly LayerWish Fitting = new(5, IsExact: false);

    [Theory, InlineData(419, 5, 0), InlineData(418, 5, 1), InlineData(359, 5, 1), InlineData(358, 5, 2), InlineData(179, 5, 3), InlineData(178, 4, 3), InlineData(50, 0, 0)]
    public void A_mixture_gives_up_the_experts_of_as_few_layers_as_it_must_before_any_attention(long room, int layers, int withoutExperts)
    {
        var placement = LayerPlacement.Fit(Toy, [room], Fitting);
        Assert.Equal((layers, withoutExperts), (placement.Layers, placement.LayersWithoutExperts(Toy)));
    }

    [Fact]
    public void A_second_gpu_is_filled_before_main_memory()
    {
        Assert.Equal(0, LayerPlacement.Fit(Toy, [220, 220], Fitting).CpuExpertBlocks);
        Assert.Equal([new(1, 0, 2), new(0, 2, 3)], LayerPlacement.Fit(Toy, [250, 150], Fitting).Runs);
    }

    [Fact]
    public void Layers_that_somebody_asks_for_keep_their_experts()
    {
        var placement = LayerPlacement.Fit(Toy, [300], Fitting with { IsExact = true });
        Assert.Equal((5, 0), (placement.Layers, placement.CpuExpertBlocks));
    }

    [Fact]
    public void After_a_failure_experts_do_not_fill_the_room_of_the_layers_that_left()
    {
        var placement = LayerPlacement.Fit(Toy, [400], Fitting.After(5, leftExperts: true));
        Assert.Equal((3, 2), (placement.Layers, placement.LayersWithoutExperts(Toy)));
    }

    /// <summary>The sizes are those of a 30B-A3B.</summary>
    [Theory, InlineData(24, 8192, 0), InlineData(12, 32_768, 28), InlineData(8, 16_384, 36), InlineData(4, 8192, 45)]
    public void A_mixture_that_does_not_fit_keeps_room_for_a_longer_cache(long gibibytes, int cells, int cpuBlocks)
    {
        var (placement, cache) = LayerPlacement.Choose(Sizes, new(8192, 16), new(262_144, 64), [GpuDevice.BudgetOf(gibibytes * GiB, 0)], new(49, IsExact: false));
        Assert.Equal((49, cells, cpuBlocks), (placement.Layers, cache.Cells, placement.CpuExpertBlocks));

        static LayerSizes Sizes(CacheSize cache) => new([.. Enumerable.Repeat(360 * MiB, 48), 240 * MiB], [.. Enumerable.Repeat(2048L * cache.Cells, 48)], 200 * MiB)
        {
            Experts = [.. Enumerable.Repeat(348 * MiB, 48), 0],
            LargestExpertTensor = 130 * MiB,
        };
    }

    [SkippableTheory, InlineData(24, 8192), InlineData(4, 16_384)]
    public async Task Only_a_model_that_does_not_fit_gives_layers_for_a_longer_cache(long gibibytes, int cells)
    {
        var plan = await models.PlanAsync("llama-8b");
        var room = GpuDevice.BudgetOf(gibibytes * GiB, 0);
        var (placement, cache) = plan.PlaceIn([room], new(33, IsExact: false));
        Assert.Equal(cells, cache.Cells);
        Assert.InRange(plan.LayersWith(cache.Cells, cache.Sequences).BytesOfLast(placement.Layers), 1, room);
    }

    [Theory]
    [InlineData("blk.1.ffn_up_exps.weight", true), InlineData("blk.0.ffn_gate_up_exps.bias", true)]
    [InlineData("blk.10.ffn_up_exps.weight", false), InlineData("blk.1.ffn_up_shexp.weight", false), InlineData("blk.1.ffn_gate_inp.weight", false)]
    public void Only_routed_experts_of_the_first_blocks_stay_in_main_memory(string tensor, bool stays) =>
        Assert.Equal(stays, Regex.IsMatch(tensor, new WeightsSplit([], CpuExpertBlocks: 2).CpuTensors!));

    [Fact]
    public void Metal_maps_the_file_only_if_it_gets_all_or_nothing()
    {
        var part = new WeightsSplit([(new(1, "MTL0", "M4", "0", GiB, SharesMemory: true), 3)]);
        Assert.Equal((false, true, true, true), (part.MayMap("metal"), part.MayMap("vulkan"), (part with { IsWhole = true }).MayMap("metal"), WeightsSplit.Cpu.MayMap("metal")));
    }
}
