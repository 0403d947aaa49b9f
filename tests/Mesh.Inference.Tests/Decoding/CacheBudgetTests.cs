using Mesh.Contracts.Experts;
using Mesh.Inference.Decoding;
using Mesh.Inference.Loading;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Decoding;

public sealed class CacheBudgetTests
{
    [SkippableFact]
    public void No_cache_that_fits_takes_the_expert_over_its_budget_with_the_masks_of_its_windows()
    {
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = TodayModels.Path("gpt-oss") };
        var roomy = ModelPlan.Make(spec, new() { Threads = 1 });
        var options = new InferenceOptions { Threads = 1, MemoryBudget = roomy.BytesWith(4096, 4) + 2 * roomy.StateBytes };
        var plan = ModelPlan.Make(spec, options);
        var budget = new CacheBudget(plan, options);

        for (var cells = plan.FirstCells; cells <= plan.CellsPerLane; cells += 1024)
            for (var sequences = plan.FirstSequences; sequences <= plan.Sequences; sequences++)
                if (budget.Fits(cells, sequences))
                    Assert.InRange(plan.BytesWith(cells, sequences) + budget.Spare(cells, sequences), 1, options.MemoryBudget);
    }
}
