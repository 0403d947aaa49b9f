using System.Numerics.Tensors;
using Mesh.Contracts.Experts;
using Mesh.Inference.Splitting;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Splitting;

public sealed class EqualLogitsTests
{
    private const int PastWindow = 560, Short = 24;

    public static TheoryData<string> Families => [.. TodayModels.Families];

    [SkippableTheory, MemberData(nameof(Families)), Trait("Tier", "CI")]
    public void Every_allowed_stage_of_a_family_computes_what_the_whole_model_does(string family) => CheckEveryRange(TodayModels.Path(family), PastWindow);

    [SkippableTheory, MemberData(nameof(Families))]
    public void Stages_are_right_where_each_sequence_has_a_cache_of_its_own(string family) => CheckEveryRange(TodayModels.Path(family), Short, isUnified: false);

    [Fact]
    public void Every_stage_of_a_bundled_model_computes_what_the_whole_model_does() => CheckEveryRange(TestModels.Arithmetic, Short);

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
