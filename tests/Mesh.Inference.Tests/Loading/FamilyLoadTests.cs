using Mesh.Contracts.Steps;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Tests.Decoding;
using Mesh.Inference.Tests.Gguf;

namespace Mesh.Inference.Tests.Loading;

/// <summary>Architectures whose header or memory differs from a plain decoder's.</summary>
public sealed class FamilyLoadTests
{
    [SkippableTheory, InlineData("qwen3moe"), InlineData("mamba"), Trait("Suite", "Full")]
    public async Task A_model_without_plain_feed_forward_layers_answers(string family)
    {
        await using var expert = await Session.LoadAsync(TestModels.Family(family));
        var session = new Session(expert);
        var tokens = await session.GreedyAsync([1, 2, 3, 4, 5], 6);
        Assert.Equal(6, tokens.Count);
        Assert.Equal(tokens, await new Session(expert).GreedyAsync([1, 2, 3, 4, 5], 6));
    }

    /// <summary>The state that llama.cpp writes is what was reckoned, and a little that says what it is.</summary>
    [SkippableFact]
    public void A_recurrent_state_is_reckoned_as_large_as_it_is()
    {
        var path = TestModels.Family("mamba");
        var file = GgufFile.Read(path);
        var reckoned = CacheShape.Of(file, ModelFacts.Read(file), CacheShape.F16).RecurrentBytes;
        using var model = ModelHandle.Load(path, KernelChoice.For(path));
        using var context = ContextHandle.Create(model, ContextHandle.DefaultParams());
        using var batch = new Mesh.Inference.Decoding.BatchBuffer(8);
        batch.Add(1, 0, 0, output: true);
        Assert.Equal(DecodeResult.Ok, context.Decode(batch.Native));
        Assert.InRange(context.State(0).Length, reckoned, reckoned + 1024);
    }

    /// <summary>The numbers are those of Qwen3.5-27B, whose 64 states would take 10 GB in its 64 layers.</summary>
    [Fact]
    public void In_a_hybrid_model_three_of_four_layers_have_a_state_and_one_has_a_cache()
    {
        using var path = new TemporaryFile().Write(File.ReadAllBytes(TestModels.Arithmetic));
        foreach (var (key, value) in new Dictionary<string, uint>
        {
            ["ssm.inner_size"] = 6144,
            ["ssm.state_size"] = 128,
            ["ssm.conv_kernel"] = 4,
            ["ssm.group_count"] = 16,
            ["full_attention_interval"] = 4,
        })
            path.Write(new GgufBytes(path.Path).And($"llama.{key}", value));
        var file = GgufFile.Read(path.Path);
        var cache = CacheShape.Of(file, ModelFacts.Read(file), CacheShape.F16);
        Assert.Equal(3 * 4 * (6144 * 128 + 3 * (6144 + 2 * 16 * 128)), cache.RecurrentBytes);
        Assert.Equal(2 * 1 * 4 * (32 + 32), cache.CellBytes);
        var plan = ModelPlan.Make(new() { Id = Contracts.Experts.ExpertId.Parse("h"), ModelPath = path.Path }, new());
        Assert.Equal((256L << 20) / cache.RecurrentBytes, plan.MostSequences);
    }

    [SkippableFact]
    public async Task There_are_as_many_states_as_fit_the_budget_and_the_first_count()
    {
        var path = TestModels.Family("mamba");
        var file = GgufFile.Read(path);
        var state = CacheShape.Of(file, ModelFacts.Read(file), CacheShape.F16).RecurrentBytes;
        var spec = new Contracts.Experts.ExpertSpec { Id = Contracts.Experts.ExpertId.Parse("m"), ModelPath = path };
        var fixedBytes = Planned(new() { MaxSequences = 1 }).Bytes - state;
        Assert.Equal((64, fixedBytes + 4 * state), Planned(new()));
        Assert.Equal((10, fixedBytes + 4 * state), Planned(new() { CacheBytes = 10 * state }));
        Assert.Equal((4, fixedBytes + 4 * state), Planned(new() { CacheBytes = 0 }));
        Assert.Equal((2, fixedBytes + 2 * state), Planned(new() { CacheBytes = 0, MemoryBudget = fixedBytes + 2 * state }));
        Assert.Throws<ModelLoadException>(() => Planned(new() { MemoryBudget = fixedBytes + state - 1 }));

        await using var expert = await Session.LoadAsync(path, new() { Threads = 1, CacheBytes = 0, MemoryBudget = fixedBytes + 2 * state });
        Assert.Equal(fixedBytes + 2 * state, expert.Card.MemoryBytes);
        Assert.Equal(StepStatus.Ok, (await new Session(expert).StepAsync(0, [1, 2])).Status);

        (int Sequences, long Bytes) Planned(InferenceOptions options)
        {
            var plan = ModelPlan.Make(spec, options with { Threads = 1 });
            return (plan.MostSequences, plan.MemoryBytes);
        }
    }

    /// <summary>libllama divides by what these headers say, or ends the process.</summary>
    [SkippableTheory, InlineData("qwen3moe"), InlineData("mamba"), InlineData("bert"), Trait("Suite", "Full")]
    public void No_changed_number_ends_the_process(string family)
    {
        var good = new GgufBytes(TestModels.Family(family));
        using var file = new TemporaryFile();
        foreach (var (key, value) in good.Values.Where(v => v.Value.Type is 4 or 5 && v.Key.StartsWith(family, StringComparison.Ordinal)))
        {
            foreach (var number in (uint[])[0, 3, 0x7fff_ffff, uint.MaxValue])
                Try(good.With(value.Start, number, 4));
            Try(good.Without(key));
        }

        void Try(byte[] changed)
        {
            file.Write(changed);
            try
            {
                ModelFacts.Read(GgufFile.Read(file.Path));
                using var model = ModelHandle.Load(file.Path, KernelChoice.For(file.Path));
            }
            catch (ModelLoadException)
            {
                // Refused, and this process lives.
            }
        }
    }
}
