using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Tests.Decoding;
using Mesh.Inference.Tests.Gguf;
using Mesh.Platform.Catalog;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Loading;

public sealed class HeadPlanTests
{
    private static readonly InferenceOptions Options = new() { Threads = 1, MaxContext = 2048, MaxSequences = 1, CacheBytes = 0 };

    [SkippableTheory, InlineData("gemma4"), InlineData("qwen35")]
    public void A_head_is_planned_unless_memory_is_short_or_nothing_is_drafted(string family)
    {
        var (with, without) = (Plan(Options).Card, Plan(Options with { HeadRefusal = "No." }).Card);
        Assert.True(with is { HasDraftHead: true, DraftCost: > 0 and < 1 });
        Assert.True(without is { HasDraftHead: false, DraftCost: 0 } && without.MemoryBytes < with.MemoryBytes);
        Assert.Contains("no room", Plan(Options with { MemoryBudget = without.MemoryBytes }).HeadRefusal);
        Assert.Null(Plan(Options with { Deterministic = true }).Head);

        ExpertPlan Plan(InferenceOptions options) => ExpertPlan.Make(Spec(family), options);
    }

    [SkippableFact]
    public void A_named_draft_model_wins() => Assert.True(
        ExpertPlan.Make(Spec("glm-4.7-flash") with { DraftModelPath = TodayModels.Path("glm-4.7-flash") }, Options)
            is { Head: null, Draft: not null });

    [SkippableFact]
    public void A_heads_file_is_no_model()
    {
        var spec = Spec("gemma4");
        Assert.Contains("draft head",
            Assert.Throws<ModelLoadException>(() => ExpertPlan.Make(spec with { ModelPath = spec.HeadPath! }, Options)).Message);
    }

    [SkippableFact]
    public void Only_NuGets_build_plans_no_head_for_GLM()
    {
        var plan = ExpertPlan.Make(Spec("glm-4.7-flash"), Options);
        Assert.Equal(LlamaLibrary.Layout != LlamaLayout.Ggml018, plan.Card.HasDraftHead);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_damaged_or_foreign_head_leaves_the_answer_as_it_is()
    {
        var spec = Spec("gemma4");
        var (head, expected) = (new GgufBytes(spec.HeadPath!), (int[]?)null);
        byte[][] broken =
            [[], head.Copy()[..^5000], await File.ReadAllBytesAsync(spec.ModelPath), head.With(head.Tensors["output_norm.weight"] - 1, 'x', 1)];
        var changed =
            from entry in head.Values
            where entry.Key.StartsWith(HeadFiles.Architecture, StringComparison.Ordinal)
            from bytes in entry.Value.Type == 4
                ? [head.Without(entry.Key), .. new uint[] { 0, 1, 3, 128 }.Select(value => head.With(entry.Key, value))]
                : new[] { head.Without(entry.Key) }
            select bytes;
        foreach (var bytes in broken.Concat(changed))
        {
            using var file = new TemporaryFile().Write(bytes);
            await using var expert = await Session.LoadAsync(spec.ModelPath, Options, _ => spec with { HeadPath = file.Path });
            Assert.False(broken.Contains(bytes) && expert.Card.HasDraftHead);
            var answer = await DraftedAnswer.OfAsync(expert, DraftedAnswer.Prompt(9), 6);
            Assert.Equal(expected ??= answer.Tokens, answer.Tokens);
        }
    }

    private static ExpertSpec Spec(string family) =>
        new() { Id = ExpertId.Parse("test"), ModelPath = TodayModels.WithHead(family), HeadPath = HeadFiles.Of(TodayModels.WithHead(family)) };
}
