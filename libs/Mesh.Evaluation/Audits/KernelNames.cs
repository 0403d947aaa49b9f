using System.Diagnostics;
using Mesh.Contracts.Experts;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Kernels.Vectors;

namespace Mesh.Evaluation.Audits;

/// <summary>What MESH_LLAMA_CPU can name on this machine.</summary>
public static class KernelNames
{
    /// <summary>The mesh's own kernels, as a worker on this machine chooses them.</summary>
    public const string Own = "mesh";

    private const string Library = "ggml-cpu";

    /// <summary>Loads llama.cpp, by reading a model's tokenizer.</summary>
    /// <exception cref="EvaluationException">The model cannot run here.</exception>
    public static void Load(ExpertSpec spec)
    {
        try
        {
            ModelTokenizer.Load(spec.ModelPath).Dispose();
        }
        catch (ModelLoadException fault)
        {
            throw new EvaluationException(fault.Message);
        }
    }

    /// <summary>Those without the wide instructions. Null where the build of llama.cpp has one kind only.</summary>
    public static string? Plainest(ExpertSpec spec)
    {
        Load(spec);
        return Array.Find(["x64", "noavx", "sse42"], Find().Contains);
    }

    /// <summary>Those of <see cref="Find"/>, and <see cref="Own"/> where they run.</summary>
    public static IReadOnlyList<string> WithOwn() => InstructionSets.Supported.Count > 0 ? [.. Find(), Own] : Find();

    /// <summary>Of the llama.cpp build that this process has loaded, so call <see cref="Load"/> first.</summary>
    public static IReadOnlyList<string> Find()
    {
        using var process = Process.GetCurrentProcess();
        string[] files = [.. process.Modules.Cast<ProcessModule>().Select(m => m.FileName).Where(IsKernels).Distinct().Order(StringComparer.Ordinal)];
        // One library for each kind of processor, of which those that run here stay loaded; or a folder for each, with the others beside it.
        string[] variants = [.. files.Select(f => Path.GetFileNameWithoutExtension(f).Split(Library + "-")).Where(parts => parts.Length == 2).Select(parts => parts[1])];
        if (variants.Length > 0 || files.Length == 0)
            return variants;
        var folders = Directory.GetDirectories(Path.GetDirectoryName(Path.GetDirectoryName(files[0]))!).Where(f => Directory.EnumerateFiles(f).Any(IsKernels));
        return [.. folders.Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal)];
    }

    private static bool IsKernels(string file) => Path.GetFileName(file).Contains(Library, StringComparison.Ordinal);
}
