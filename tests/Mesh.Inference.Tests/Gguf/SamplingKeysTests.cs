using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Gguf;

public sealed class SamplingKeysTests
{
    [Fact]
    public void The_values_of_a_header_are_read() => Assert.Equal(
        new() { Temperature = 0.6f, TopK = 20, TopP = 0.95f, MinP = 0, RepetitionPenalty = 1.05f, PenaltyWindow = -1 },
        Read(("temp", 0.6f), ("top_k", 20), ("top_p", 0.95f), ("min_p", 0), ("penalty_repeat", 1.05f), ("penalty_last_n", -1)));

    [Theory]
    [InlineData("temp", 2.5f), InlineData("temp", float.NaN), InlineData("top_k", 1e30f), InlineData("top_k", 1.5f), InlineData("top_p", -1f), InlineData("min_p", 1f)]
    [InlineData("penalty_repeat", 0f), InlineData("penalty_last_n", -2f), InlineData("mirostat", 2f)]
    public void A_value_that_cannot_be_used_is_ignored(string key, float value) => Assert.Null(Read((key, value)));

    [Fact]
    public void Suppressed_tokens_are_bounded_and_in_the_vocabulary()
    {
        Assert.Equal([3, 9], new ModelSampling { Suppressed = [-1, 3, 3, 9, 10] }.Checked(10)!.Suppressed);
        Assert.Equal(ModelSampling.MaxSuppressed, new ModelSampling { Suppressed = [.. Enumerable.Range(0, 5000)] }.Checked(5000)!.Suppressed.Count);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public void They_travel_in_the_card_and_change_no_fingerprint()
    {
        var (plain, card) = (CardOf("gemma4"), CardOf("gemma4-sampling"));
        Assert.Equal((1, 13, null), (card.Sampling!.TopK, card.Sampling.Suppressed.Count, plain.Sampling));
        Assert.Equal((plain.TokenizerFingerprint, plain.Family, plain.PromptFormat), (card.TokenizerFingerprint, card.Family, card.PromptFormat));
        Assert.Equal(card, JsonSerializer.Deserialize<ModelCard>(JsonSerializer.Serialize(card)));

        static ModelCard CardOf(string family) => ExpertPlan.Make(new() { Id = ExpertId.Parse("test"), ModelPath = TodayModels.Path(family) }, new()).Card;
    }

    private static ModelSampling? Read(params (string Key, float Value)[] values)
    {
        using var file = new TemporaryFile().Write(File.ReadAllBytes(TestModels.Arithmetic));
        foreach (var (key, value) in values)
            file.Write(new GgufBytes(file.Path).And($"general.sampling.{key}", value));
        return SamplingKeys.Read(GgufFile.Read(file.Path), 100);
    }
}
