using System.Reflection;
using System.Runtime.Intrinsics.X86;

namespace Mesh.Inference.Native;

/// <summary>Where the build of llama.cpp lies that has libmtmd: in <c>encoder/</c> beside the program, or where the build fetched it.</summary>
internal static class EncoderFolder
{
    /// <summary>Null: this installation has none.</summary>
    public static string? Find() => typeof(EncoderFolder).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Where(metadata => metadata is { Key: "EncoderDirectory", Value.Length: > 0 }).Select(metadata => metadata.Value!)
        .Prepend(Path.Combine(AppContext.BaseDirectory, "encoder"))
        .Select(folder => (HasAvx512 ? NativeFolder.Resolve(Path.Combine(folder, "avx512")) : null) ?? NativeFolder.Resolve(folder))
        .FirstOrDefault(folder => folder is not null && NativeFolder.FileIn(folder, LlamaLibrary.Mtmd) is not null);

    /// <summary>A projector multiplies floats, which gains from AVX-512 where quantized models do not.</summary>
    private static bool HasAvx512 => Avx512BW.IsSupported && Avx512DQ.VL.IsSupported && CpuVariant.Named is null;
}
