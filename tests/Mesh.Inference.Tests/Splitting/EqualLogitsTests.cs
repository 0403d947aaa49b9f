using System.Numerics.Tensors;
using Mesh.Inference.Splitting;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Splitting;

public sealed class EqualLogitsTests
{
    private const int PastWindow = 560, Short = 24;

    public static TheoryData<string> Families => [.. TodayModels.Families];

    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public void Every_allowed_stage_of_a_family_computes_what_the_whole_model_does(string family) => CheckEveryRange(TodayModels.Path(family), PastWindow);

    [SkippableTheory, MemberData(nameof(Families))]
    public void Stages_are_right_where_each_sequence_has_a_cache_of_its_own(string family) => CheckEveryRange(TodayModels.Path(family), Short, isUnified: false);

    [Fact]
    public void Every_stage_of_a_bundled_model_computes_what_the_whole_model_does() => CheckEveryRange(TestModels.Arithmetic, Short);

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("gemma3-14"), InlineData("gemma4-moe"), InlineData("granite-scales"), InlineData("llama-moe"), InlineData("llama-rope"), InlineData("qwen2")]
    [InlineData("qwen35-nextn")]
    public void Stages_are_right_with_what_real_models_add(string variant) => CheckEveryRange(TodayModels.Variant(variant), Short);

    [SkippableTheory, Trait("Suite", "Full"), InlineData("llama3.1"), InlineData("qwen3moe"), InlineData("gemma3")]
    public void Stages_are_right_with_a_real_vocabulary(string family) => CheckEveryRange(TestModels.Family(family), Short);

    [SkippableFact, Trait("Suite", "Full")]
    public void A_real_quantized_model_is_right_in_two_stages() => CheckCuts(TestModels.SmolLm(), [13]);

    [SkippableFact, Trait("Suite", "Full")]
    public void Gemma_3_with_62_layers_keeps_its_attention_scale() => CheckCuts(TodayModels.Variant("gemma3-62"), [6, 30, 60], tolerance: 0.02f);

    [SkippableFact, Trait("Suite", "Full")]
    public void GLM_keeps_the_gating_of_its_size_and_no_stage_looks_like_a_Lite_model()
    {
        var path = TodayModels.Variant("glm-47");
        var model = SplitModel.Open(path);

        Assert.Equal([26, 27], Enumerable.Range(1, 47).Where(count => !model.Allows(new(0, count))));
        CheckCuts(path, Enumerable.Range(1, 23).Except([20, 21]));
    }

    [Fact]
    public void A_model_in_two_files_gives_the_same_stages()
    {
        using var folder = new TemporaryFolder();
        var (first, second) = new GgufBytes(TestModels.Arithmetic).Split(14);
        File.WriteAllBytes(Path.Combine(folder.Path, "a-00001-of-00002.gguf"), first);
        File.WriteAllBytes(Path.Combine(folder.Path, "a-00002-of-00002.gguf"), second);

        CheckEveryRange(Path.Combine(folder.Path, "a-00001-of-00002.gguf"), Short);
    }

    private static void CheckCuts(string path, IEnumerable<int> cuts, float tolerance = 0)
    {
        var model = SplitModel.Open(path);
        using var whole = new BareStage(path);
        var expected = whole.Run(Short);
        foreach (var cut in cuts)
            Assert.InRange(Difference(expected, BareStage.Run(model, new(cut, model.Layers - cut), Short, BareStage.Run(model, new(0, cut), Short, null))), 0, tolerance);
        Assert.Equal(0, Difference(expected, BareStage.Run(model, new(0, model.Layers), Short, null)));
    }

    private static void CheckEveryRange(string path, int tokens, bool isUnified = true)
    {
        var model = SplitModel.Open(path);
        using var whole = new BareStage(path, isUnified);
        // All stages that end at one layer must agree, and the last ones with the whole model.
        var states = new Dictionary<int, float[]?> { [0] = null, [model.Layers] = whole.Run(tokens) };
        var ranges = StageFiles.Ranges(model).Where(range => states.ContainsKey(range.First));
        foreach (var range in ranges)
            if (BareStage.Run(model, range, tokens, states[range.First], isUnified) is var output && !states.TryAdd(range.End, output))
                Assert.Equal((range, 0f), (range, Difference(states[range.End]!, output)));
        Assert.Contains(ranges, range => range.First > 0 && range.End == model.Layers);
    }

    private static float Difference(float[] expected, float[] actual)
    {
        TensorPrimitives.Subtract(actual, expected, actual);
        return Math.Abs(TensorPrimitives.MaxMagnitude(actual));
    }
}
