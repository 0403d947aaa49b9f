using System.Runtime.Intrinsics.X86;
using Mesh.Inference.Native;

namespace Mesh.Inference.Loading;

/// <summary>
/// Chooses a model's CPU kernels by its header. llama.cpp takes the widest, but its AVX-512 kernels take 64 numbers at a time, and one at a time for shorter attention heads.
/// Measured on heads of 32, a decode of a 5 MB model takes 2.5 times as long as with the AVX2 kernels, which take 32.
/// </summary>
internal static class KernelChoice
{
    private const int WideHead = 64, NarrowHead = 32;
    private static readonly string[] Narrow = ["alderlake", "haswell"];

    /// <summary>The choice does not depend on what else the process hosts. Null: the build has its kernels linked.</summary>
    public static CpuVariant? For(string modelPath)
    {
        LlamaLibrary.EnsureLoaded();
        if (CpuKernels.Variants is not [var widest, ..] variants)
            return null;
        if (!Avx512F.IsSupported || !IsNarrow(modelPath))
            return widest;
        return Narrow.Select(name => variants.FirstOrDefault(v => v.Name == name)).FirstOrDefault(v => v is not null) ?? widest;
    }

    private static bool IsNarrow(string modelPath)
    {
        try
        {
            var header = ModelHeader.Of(modelPath, TimeProvider.System);
            var length = header.Facts.HeadLength(header.File);
            return length % WideHead != 0 && length % NarrowHead == 0;
        }
        catch (ModelLoadException)
        {
            // Loading the file reports its fault.
            return false;
        }
    }
}
