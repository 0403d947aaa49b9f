using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Tests.Gguf;

namespace Mesh.Inference.Tests.Loading;

/// <summary>For a model of 8 B: 5 GiB of weights and 128 KiB a token.</summary>
public sealed class ContextPlanTests
{
    private const long GiB = 1L << 30;
    private static readonly ExpertSpec Spec = new() { Id = ExpertId.Parse("test"), ModelPath = TestModels.Arithmetic };

    [Theory]
    [InlineData(131_072, 48, 131_072, ContextLimit.Model)]
    [InlineData(131_072, 12, 56_320, ContextLimit.Memory)]
    [InlineData(131_072, 6, 7168, ContextLimit.Memory)]
    [InlineData(1_048_576, 1000, 262_144, ContextLimit.Protocol)]
    public void The_context_is_the_models_own_as_far_as_memory_allows(int trained, long budget, int length, ContextLimit limit) =>
        Assert.Equal(new(length, Math.Min(length, 8192), limit), Plan(new() { MemoryBudget = budget * GiB }, trained));

    [Fact]
    public void A_model_that_barely_fits_gets_a_short_context() => Assert.Equal(new(3072, 3072, ContextLimit.Memory), Plan(new() { MemoryBudget = 5 * GiB + GiB / 2 }));

    [Fact]
    public void A_context_that_somebody_names_is_the_usual_one_where_it_fits()
    {
        var options = new InferenceOptions { MemoryBudget = 12 * GiB };
        Assert.Equal(new(32_768, 32_768, ContextLimit.Setting), Plan(options with { MaxContext = 32_768 }));
        Assert.Equal(new(20_000, 20_000, ContextLimit.Entry), Plan(options with { MaxContext = 32_768 }, spec: Spec with { ContextLength = 20_000 }));
        Assert.Equal(new(56_320, 8192, ContextLimit.Memory), Plan(options with { MaxContext = 100_000 }));
    }

    [Fact]
    public void Two_checkpoints_have_room_beside_a_long_context_unless_that_costs_much_of_it()
    {
        Assert.Equal(54_272, Length(state: GiB / 8, free: 7 * GiB + GiB / 8));
        Assert.Equal(45_056, Length(state: GiB, free: 7 * GiB));

        static int Length(long state, long free) => ContextPlan.Make(Spec, new(), 131_072, new([new(128 << 10, false, state)], 0, CacheShape.F16), free, grows: true).Length;
    }

    [Fact]
    public void A_long_context_reserves_no_more_than_a_usual_one_and_a_deterministic_expert_has_none()
    {
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Arithmetic).With("llama.context_length", 131_072u));
        var (spec, options) = (Spec with { ModelPath = file.Path }, new InferenceOptions { MemoryBudget = 4 * GiB, Threads = 1 });
        var plan = ModelPlan.Make(spec, options);
        Assert.Equal((131_072, ModelPlan.Make(spec, options with { MaxContext = 8192 }).MemoryBytes), (plan.ContextLength, plan.MemoryBytes));
        Assert.Equal(new(8192, 8192, ContextLimit.Default), ModelPlan.Make(spec, options with { Deterministic = true }).Context);
    }

    private static ContextPlan Plan(InferenceOptions options, int trained = 131_072, ExpertSpec? spec = null) =>
        ContextPlan.Make(spec ?? Spec, options, trained, new([new(128 << 10, false, 0)], 0, CacheShape.F16), free: options.MemoryBudget - 5 * GiB, grows: true);
}
