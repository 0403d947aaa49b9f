using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>The model architectures that the loaded build knows. llama.h has no function for them, so one of its C++ functions is asked.</summary>
public static unsafe class Architectures
{
    /// <summary>llm_arch_name, as the compilers of Linux and macOS name it, and as Microsoft's does.</summary>
    internal static readonly string[] Exports = ["_Z13llm_arch_name8llm_arch", "?llm_arch_name@@YAPEBDW4llm_arch@@@Z"];

    private const int MaxCount = 4096, MaxShown = 64;

    private static HashSet<string>? s_known;

    /// <summary>Empty where the build does not tell, as NuGet's for Windows.</summary>
    /// <exception cref="ModelLoadException">The library cannot be loaded.</exception>
    public static IReadOnlySet<string> Known => s_known ??= Read();

    /// <param name="architecture">Null passes: the check of the header refuses it.</param>
    /// <exception cref="ModelLoadException">The build does not know it.</exception>
    public static void Check(string? architecture)
    {
        if (architecture is not null && Known.Count > 0 && !Known.Contains(architecture))
            throw new ModelLoadException(Refusal(architecture, LlamaLibrary.Layout, NativeFolder.IsNamed));
    }

    /// <param name="isNamed">MESH_LLAMA_DIR names the build.</param>
    internal static string Refusal(string architecture, LlamaLayout build, bool isNamed)
    {
        var name = Shown(architecture);
        var remedy = isNamed && build != LlamaLayout.Known[0] ? "It needs a newer llama.cpp in MESH_LLAMA_DIR, or a newer version of the mesh."
            : build == LlamaLayout.Ggml018 ? "It needs a build of the mesh with npm's llama.cpp (MeshNatives=npm), or a newer version of the mesh."
            : "It needs a newer version of the mesh.";
        return $"The model's architecture '{name}' is unknown to llama.cpp {build.LlamaVersion?.Split('-')[0] ?? $"with ggml {build.GgmlVersion}"}, which this mesh uses. {remedy}";
    }

    /// <summary>A name from a header, fit for a message.</summary>
    public static string Shown(string name) => string.Concat(name.Take(MaxShown).Select(letter => char.IsControl(letter) ? '?' : letter));

    private static HashSet<string> Read()
    {
        LlamaLibrary.EnsureLoaded();
        HashSet<string> known = [];
        foreach (var export in Exports)
            if (NativeLibrary.TryGetExport(LlamaLibrary.Handle(LlamaLibrary.Name), export, out var function))
                // The last value of the enum is named "(unknown)".
                for (var value = 0; value < MaxCount && LlamaLibrary.Text(((delegate* unmanaged[Cdecl]<int, nint>)function)(value)) is not "(unknown)" and var name; value++)
                    known.Add(name);
        known.Remove("unknown");
        return known;
    }
}
