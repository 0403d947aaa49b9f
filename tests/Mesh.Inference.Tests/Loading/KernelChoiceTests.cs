using System.Runtime.Intrinsics.X86;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Tests.Decoding;
using Mesh.Inference.Tests.Kernels;
using Mesh.Inference.Tests.Native;
using Mesh.Kernels.Vectors;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Loading;

public sealed class KernelChoiceTests
{
    [SkippableFact]
    public void Heads_of_32_numbers_take_the_kernels_that_are_made_for_them()
    {
        Skip.IfNot(Avx512F.IsSupported, "llama.cpp's own choice is right on this processor.");
        CpuVariantTests.SkipWithoutVariants();
        Assert.Matches("^(alderlake|haswell)$", KernelChoice.For(TestModels.Arithmetic).Variant!.Name);
        Assert.Same(CpuKernels.Variants[0], KernelChoice.For("missing.gguf").Variant);
    }

    [SkippableFact]
    public void Heads_of_64_numbers_leave_the_choice_to_llama_cpp()
    {
        CpuVariantTests.SkipWithoutVariants();
        Assert.Same(CpuKernels.Variants[0], KernelChoice.For(TestModels.SmolLm()).Variant);
    }

    [Fact]
    public void Where_the_kernels_are_linked_there_is_nothing_to_choose()
    {
        LlamaLibrary.EnsureLoaded();
        Assert.Equal(LlamaLibrary.Layout == LlamaLayout.Ggml018, KernelChoice.For(TestModels.Arithmetic).Variant is null);
    }

    [SkippableTheory, InlineData("Q4_K", "Q8_0", true, false), InlineData("Q3_K", "Q8_0", true, false), InlineData("Q2_K", "Q8_0", true, true)]
    [InlineData("F16", "F16", false, true)]
    public void Own_kernels_take_a_model_with_any_type_that_they_serve_and_only_Q2_K_is_still_repacked(
        string attention, string others, bool isOwn, bool repacks)
    {
        OwnKernels.SkipIfMissing();
        using var model = new QuantizedModel(TestModels.Arithmetic, attention, "attn", others);
        var kernels = KernelChoice.For(model.Path);
        Assert.Equal((isOwn, repacks || kernels.Variant?.Name == KernelChoice.Amx), (kernels.Own is not null, kernels.Repacks));
    }

    [SkippableFact]
    public async Task The_setting_leaves_a_model_to_ggml_and_the_card_says_whose_kernels_compute()
    {
        OwnKernels.SkipIfMissing();
        await using var ours = await Session.LoadAsync(TestModels.Arithmetic);
        await using var theirs = await Session.LoadAsync(TestModels.Arithmetic, new() { Kernels = KernelSource.Ggml });
        Assert.Matches("^mesh avx(2|vnni|512)$", ours.Card.Kernels);
        Assert.StartsWith("ggml", theirs.Card.Kernels);
        Assert.True(KernelChoice.For(TestModels.Arithmetic, KernelSource.Ggml) is { Own: null, Repacks: true });
        // Equal kernels would round alike.
        var (one, other) = (await new Session(ours).StepAsync(0, [5, 6, 7]), await new Session(theirs).StepAsync(0, [5, 6, 7]));
        Assert.NotEqual(one.Distributions[0].LogProbabilities.ToArray(), other.Distributions[0].LogProbabilities.ToArray());
    }

    [Fact]
    public async Task A_setting_that_names_no_kernels_is_refused()
    {
        var fault = await Assert.ThrowsAsync<ModelLoadException>(() => Session.LoadAsync(TestModels.Arithmetic, new() { Kernels = (KernelSource)7 }));
        Assert.Contains("give Auto or Ggml", fault.Message);
    }

    [Theory]
    [InlineData(null, 3, InstructionSet.Avx512), InlineData(null, 1, InstructionSet.Avx2), InlineData(null, 0, null)]
    [InlineData("zen4", 3, InstructionSet.Avx512), InlineData("alderlake", 3, InstructionSet.AvxVnni), InlineData("alderlake", 1, InstructionSet.Avx2)]
    [InlineData("haswell", 3, InstructionSet.Avx2), InlineData("sandybridge", 3, null), InlineData("x64", 3, null)]
    public void A_named_variant_holds_own_kernels_to_its_instructions(string? named, int supported, InstructionSet? expected) =>
        Assert.Equal(expected, KernelChoice.InstructionsFor(named, Enum.GetValues<InstructionSet>()[..supported]));

    [SkippableFact]
    public void A_model_that_is_wholly_on_a_GPU_gives_no_node_to_own_kernels()
    {
        OwnKernels.SkipIfMissing();
        using var census = new NodeCensus();
        using var model = new Splitting.BareStage(TestModels.Arithmetic, split: new([], IsWhole: true), with: census.Attach);
        model.Run(4);
        Assert.True(census is { Own.Count: 0, Left.Count: > 0, OwnsAttention: false });
    }
}
