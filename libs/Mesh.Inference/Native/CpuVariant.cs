using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>One of the processor backends of a build that has several. Each model gets its own (<see cref="CpuKernels"/>); MESH_LLAMA_CPU names one ("haswell") for all.</summary>
/// <param name="Score">llama.cpp's own; the highest is the widest.</param>
/// <param name="Registration">What llama.cpp registers of it; the library stays loaded, so it stays valid.</param>
internal sealed unsafe record CpuVariant(string Name, int Score, nint Registration)
{
    /// <summary>What MESH_LLAMA_CPU says.</summary>
    public static string? Named => Environment.GetEnvironmentVariable("MESH_LLAMA_CPU") is { Length: > 0 } named ? named : null;

    /// <summary>The variants that run on this processor, the widest first; none where the build has its kernels linked.</summary>
    public static CpuVariant[] In(string folder) =>
        [.. Directory.EnumerateFiles(folder, "*ggml-cpu-*").Order().Select(Open).OfType<CpuVariant>().OrderByDescending(v => v.Score)];

    private static CpuVariant? Open(string file)
    {
        if (!NativeLibrary.TryLoad(file, out var library))
            return null;
        if (NativeLibrary.TryGetExport(library, "ggml_backend_score", out var score) && NativeLibrary.TryGetExport(library, "ggml_backend_init", out var init)
            && ((delegate* unmanaged[Cdecl]<int>)score)() is > 0 and var points && ((delegate* unmanaged[Cdecl]<nint>)init)() is not 0 and var registration)
            return new(Path.GetFileNameWithoutExtension(file).Split("ggml-cpu-")[^1], points, registration);
        NativeLibrary.Free(library);
        return null;
    }
}
