using System.Runtime.Intrinsics.X86;
using Mesh.Inference.Gguf;
using Mesh.Inference.Native;
using Mesh.Kernels;
using Mesh.Kernels.Products;
using Mesh.Kernels.Vectors;

namespace Mesh.Inference.Loading;

/// <summary>Chooses a model's CPU kernels by its header. The choice does not depend on what else the process hosts.</summary>
internal static class KernelChoice
{
    private const int WideHead = 64, NarrowHead = 32;

    /// <summary>The one type that ggml repacks on x64, and that the mesh's kernels do not serve.</summary>
    private const uint Q2_K = 10;

    /// <summary>ggml's variant with AMX, which .NET lacks. It keeps the products of the weights that it repacks.</summary>
    internal const string Amx = "sapphirerapids";

    private static readonly string[] Narrow = ["alderlake", "haswell"];

    public static KernelSet For(string modelPath, KernelSource source = KernelSource.Auto)
    {
        LlamaLibrary.EnsureLoaded();
        var header = HeaderOf(modelPath);
        var variant = VariantFor(header);
        // Only the blocks count: a stage's token embedding can be a placeholder of another type.
        var types = header?.File.Tensors.Where(tensor => tensor.Name.StartsWith("blk.", StringComparison.Ordinal))
            .Select(tensor => tensor.Type).ToHashSet() ?? [];
        return source == KernelSource.Auto && types.Any(type => Product.Serves((WeightType)type))
            && InstructionsFor(CpuVariant.Named, InstructionSets.Supported) is { } own && GraphOperations.Loaded is not null
            ? new(variant, own, Repacks: types.Contains(Q2_K) || variant?.Name == Amx)
            : new(variant);
    }

    /// <summary>On a thread of its own, because llama.cpp loads a file with one core.</summary>
    public static void BeginCompiling(KernelSet kernels, GgufFile file)
    {
        if (kernels.Own is not { } instructions)
            return;
        WeightType[] types = [.. file.Tensors.Select(tensor => (WeightType)tensor.Type).Distinct().Where(Product.Serves)];
        _ = Task.Factory.StartNew(() => Compilation.Prepare(instructions, types), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>MESH_LLAMA_CPU stands for a kind of processor, and holds the mesh's kernels to its instructions too.</summary>
    internal static InstructionSet? InstructionsFor(string? named, IReadOnlyList<InstructionSet> supported)
    {
        InstructionSet? most = named switch
        {
            "x64" or "sse42" or "sandybridge" or "ivybridge" or "piledriver" or "noavx" or "avx" => null,
            "haswell" or "avx2" => InstructionSet.Avx2,
            "alderlake" => InstructionSet.AvxVnni,
            _ => InstructionSet.Avx512,
        };
        return supported.Where(set => set <= most).Max(set => (InstructionSet?)set);
    }

    /// <summary>
    /// llama.cpp takes the widest, but its AVX-512 kernels take 64 numbers at a time, and one at a time for shorter attention heads.
    /// Measured on heads of 32, a decode of a 5 MB model takes 2.5 times as long as with the AVX2 kernels, which take 32.
    /// </summary>
    private static CpuVariant? VariantFor(ModelHeader? header)
    {
        if (CpuKernels.Variants is not [var widest, ..] variants)
            return null;
        if (!Avx512F.IsSupported || header?.Facts.HeadLength(header.File) is not { } length || length % WideHead == 0 || length % NarrowHead != 0)
            return widest;
        return Narrow.Select(name => variants.FirstOrDefault(v => v.Name == name)).FirstOrDefault(v => v is not null) ?? widest;
    }

    private static ModelHeader? HeaderOf(string modelPath)
    {
        try
        {
            return ModelHeader.Of(modelPath, TimeProvider.System);
        }
        catch (ModelLoadException)
        {
            // Loading the file reports its fault.
            return null;
        }
    }
}
