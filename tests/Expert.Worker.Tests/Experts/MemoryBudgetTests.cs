using Mesh.Contracts.Experts;
using Mesh.Runner.Experts;

namespace Expert.Worker.Tests.Experts;

public sealed class MemoryBudgetTests
{
    private readonly MemoryBudget _budget = new(100);
    private readonly Weights _base = new("base.gguf", 0, 50);

    [Fact]
    public void A_discrete_gpu_adds_to_the_budget_but_only_for_weights()
    {
        var (budget, spec) = (new MemoryBudget(0), new ExpertSpec { Id = Id("a"), ModelPath = "a" });
        var main = budget.Bytes;

        var memory = budget.With(new("cuda", [new("CUDA0", "card", 2000, 1000, SharesMemory: false), new("CUDA1", "chip", 2000, 10, SharesMemory: true)]));

        Assert.Equal((main + 1000, 1010), (memory.BudgetBytes, memory.GpuBytes));
        Assert.Equal([main + 125, main + 1000, main], [budget.BytesFor(spec, 100), budget.BytesFor(spec, 5000), budget.BytesFor(spec with { GpuLayers = 0 }, 100)]);
    }

    [Fact]
    public void Experts_on_one_file_hold_its_weights_once()
    {
        Assert.Null(_budget.Hold(Id("a"), 60, _base));
        Assert.Null(_budget.Hold(Id("b"), 65, _base));
        Assert.Equal(25, _budget.Unused);
        Assert.NotNull(_budget.Hold(Id("c"), 60, _base with { GpuLayers = 1 }));
        Assert.NotNull(_budget.Hold(Id("c"), 76, _base));
        _budget.Hold(Id("c"), 75, _base);
        Assert.Equal(0, _budget.Unused);
        _budget.Free(Id("a"));
        Assert.Equal(10, _budget.Unused);
    }

    [Fact]
    public void What_is_kept_of_a_file_that_is_here_costs_nothing_and_stays()
    {
        _budget.Hold(Id("a"), 90, _base);
        Assert.True(_budget.TryKeep(Id("b"), 50, () => Assert.Fail("It was dropped."), _base));
        Assert.False(_budget.TryKeep(Id("c"), 50, () => { }, new("other.gguf", 0, 50)));
        _budget.Hold(Id("a"), 100, _base);
    }

    private static ExpertId Id(string name) => ExpertId.Parse(name);
}
