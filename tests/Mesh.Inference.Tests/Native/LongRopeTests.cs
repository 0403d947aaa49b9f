using System.Numerics.Tensors;
using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.PromptCache;
using Mesh.Inference.Tests.Decoding;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Native;

/// <summary>The tiny Phi has an original context of 4,096 tokens, and long factors that are four times the short ones.</summary>
public sealed class LongRopeTests
{
    private static readonly InferenceOptions Options = new() { Threads = 1, CacheBytes = 32 << 20, Neighbours = int.MaxValue };

    private static string Phi => TodayModels.Path("phi3");

    [SkippableFact]
    public async Task A_long_context_has_the_long_factors_before_and_after_its_cache_grows()
    {
        using var fresh = new FreshReader(Phi, cells: 8192);
        await using var expert = await LoadAsync(8192);
        var (session, text) = (new Session(expert), fresh.Message(new(1), 4200));

        Session.AssertNear(fresh.LastRows(text.AsSpan(0, 300))[0], (await session.StepAsync(0, text[..300])).Distributions[0]);
        Session.AssertNear(fresh.LastRows(text)[0], (await session.StepAsync(300, text[300..])).Distributions[0]);
    }

    [SkippableFact]
    public async Task A_short_context_keeps_the_short_factors_when_its_sessions_together_need_more_cells()
    {
        using var fresh = new FreshReader(Phi, cells: 4096);
        await using var expert = await LoadAsync(4096);
        await using var beside = await LoadAsync(8192);
        var (session, text) = (new Session(expert), fresh.Message(new(1), 1500));
        await session.StepAsync(0, text[..^10]);
        for (var seed = 2; seed <= 3; seed++)
            await new Session(expert).StepAsync(0, fresh.Message(new(seed), 1500));

        Session.AssertNear(fresh.LastRows(text)[0], (await session.StepAsync(text.Length - 10, text[^10..])).Distributions[0]);
        Assert.False(expert.Card.LacksPromptCache);
        Assert.NotSame(expert.Model.Weights, beside.Model.Weights);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task An_embedding_does_not_depend_on_the_longest_text_before_it()
    {
        using var fresh = new FreshReader(Phi);
        await using var expert = await LoadAsync(8192);
        var text = fresh.Message(new(1), 300);
        var first = await expert.LastStateAsync(text);
        await expert.EmbedAsync(fresh.Message(new(2), 4200));
        var again = await expert.LastStateAsync(text);

        Assert.InRange(TensorPrimitives.CosineSimilarity<float>(first, again), 0.999f, 1.001f);
    }

    [SkippableFact]
    public void Saved_states_are_shared_only_between_contexts_with_the_same_factors()
    {
        Assert.Equal(IdentityOf(4097), IdentityOf(8192));
        Assert.Equal(IdentityOf(4096), IdentityOf(1000));
        Assert.NotEqual(IdentityOf(4096), IdentityOf(4097));

        static UInt128 IdentityOf(int context)
        {
            var spec = new ExpertSpec { Id = ExpertId.Parse("phi"), ModelPath = Phi, ContextLength = context };
            return PromptCacheIdentity.Of(spec, ModelPlan.Make(spec, Options))!.Value;
        }
    }

    private static Task<Inference.Experts.LlamaExpert> LoadAsync(int context) =>
        Session.LoadAsync(Phi, Options, spec => spec with { ContextLength = context });
}
