using System.Runtime.Intrinsics.X86;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Tests.Native;

namespace Mesh.Inference.Tests.Loading;

public sealed class KernelChoiceTests
{
    [SkippableFact]
    public void Heads_of_32_numbers_take_the_kernels_that_are_made_for_them()
    {
        Skip.IfNot(Avx512F.IsSupported, "llama.cpp's own choice is right on this processor.");
        CpuVariantTests.SkipWithoutVariants();
        Assert.Matches("^(alderlake|haswell)$", KernelChoice.For(TestModels.Arithmetic)!.Name);
        Assert.Same(CpuKernels.Variants[0], KernelChoice.For("missing.gguf"));
    }

    [SkippableFact]
    public void Heads_of_64_numbers_leave_the_choice_to_llama_cpp()
    {
        CpuVariantTests.SkipWithoutVariants();
        Assert.Same(CpuKernels.Variants[0], KernelChoice.For(TestModels.SmolLm()));
    }

    [Fact]
    public void Where_the_kernels_are_linked_there_is_nothing_to_choose()
    {
        LlamaLibrary.EnsureLoaded();
        Assert.Equal(LlamaLibrary.Layout == LlamaLayout.Ggml018, KernelChoice.For(TestModels.Arithmetic) is null);
    }
}
