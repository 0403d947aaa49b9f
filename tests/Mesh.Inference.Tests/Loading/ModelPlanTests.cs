using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;

namespace Mesh.Inference.Tests.Loading;

/// <summary>What layers on a GPU change of a plan; no GPU is needed to plan.</summary>
public sealed class ModelPlanTests
{
    [Theory, InlineData(-1), InlineData(1), InlineData(10_000)]
    public void Sessions_of_a_small_model_share_one_lane_and_one_cache_on_a_gpu(int layers)
    {
        var (cpu, gpu) = (Plan(0), Plan(layers));
        Assert.True(cpu.IsExact);
        Assert.Equal(Math.Min(4, Environment.ProcessorCount), cpu.Lanes);
        Assert.False(gpu.IsExact);
        Assert.Equal((1, 1, false), (gpu.Lanes, gpu.Threads, gpu.SharesCores));
        Assert.Equal(cpu.MostSequences, gpu.MostSequences);
    }

    [Fact]
    public void A_deterministic_mesh_decodes_each_session_alone_on_a_gpu_too() =>
        Assert.Equal((true, 1), (Plan(-1, new() { Deterministic = true }).IsExact, Plan(-1, new() { Deterministic = true }).Lanes));

    [Fact]
    public void Threads_that_somebody_asked_for_stay_for_the_layers_that_the_cpu_keeps()
    {
        var plan = ModelPlan.Make(Spec(3) with { Threads = Environment.ProcessorCount }, new());
        Assert.Equal((Environment.ProcessorCount, false), (plan.Threads, plan.SharesCores));
    }

    /// <summary>Nobody knows before loading how much the GPU has, so weights and cache count wherever they will lie.</summary>
    [Fact]
    public void The_memory_budget_counts_what_goes_to_the_gpu()
    {
        Assert.True(Plan(-1).MemoryBytes > new FileInfo(TestModels.Arithmetic).Length);
        Assert.Contains("budget", Assert.Throws<ModelLoadException>(() => Plan(-1, new() { MemoryBudget = 6 << 20 })).Message);
    }

    /// <summary>Streams for all of its sessions would take 64 MiB.</summary>
    [Fact]
    public void A_cache_that_has_not_grown_does_not_count()
    {
        var plan = Plan(0, new() { Neighbours = 243 });
        Assert.Equal((64 << 20, 4 << 20), (plan.CacheBytes(plan.Cells, plan.Sequences), plan.CacheBytes(plan.FirstCells, plan.FirstSequences)));
        Assert.InRange(plan.MemoryBytes, plan.File.Length + (4 << 20), 24 << 20);
    }

    [Theory, InlineData("a b c d é", 5), InlineData("a b", null)]
    public void Valid_examples_of_the_header_are_in_the_card(string questions, int? count)
    {
        using var folder = new TemporaryFolder();
        var path = Path.Combine(folder.Path, "model.gguf");
        File.WriteAllBytes(path, new GgufBytes(TestModels.Arithmetic).And("mesh.examples", questions.Split(' ')));
        Assert.Equal(count, ExpertPlan.Make(Spec(0) with { ModelPath = path }, new()).Card.Examples?.Count);
    }

    private static ModelPlan Plan(int gpuLayers, InferenceOptions? options = null) => ModelPlan.Make(Spec(gpuLayers), (options ?? new()) with { UsesGpu = gpuLayers != 0 });

    private static ExpertSpec Spec(int gpuLayers) => new() { Id = ExpertId.Parse("test"), ModelPath = TestModels.Arithmetic, GpuLayers = gpuLayers };
}
