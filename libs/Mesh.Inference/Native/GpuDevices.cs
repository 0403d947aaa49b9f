using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Native;

/// <summary>The GPUs that llama.cpp finds. Where there is none it computes on the CPU, whatever a model asks for, and does not say so.</summary>
internal static unsafe partial class GpuDevices
{
    /// <summary>ggml_backend_dev_type.</summary>
    private const int Discrete = 1, Integrated = 2;

    /// <summary>For the driver, the screen and the buffers of a batch.</summary>
    private const long Margin = 1L << 30;

    private static readonly string[] Kinds = ["ggml-cuda", "ggml-vulkan", "ggml-metal"];

    /// <summary>
    /// An empty list, for a model without GPU layers. Without a list llama.cpp prepares every GPU for it, takes memory there and computes long prompts there.
    /// </summary>
    public static readonly nint None = (nint)NativeMemory.AllocZeroed((nuint)sizeof(nint));

    /// <summary>What llama.cpp said when it looked for them and failed.</summary>
    public static string? Fault { get; set; }

    /// <summary>Why no layer can go to a GPU, and what to do; null where there is one.</summary>
    public static string? Lack => llama_supports_gpu_offload() != 0 ? null : Explain(LibraryIn(LlamaLibrary.Folder!), Fault);

    /// <summary>Memory of all GPUs that weights and caches may take; null where there is no GPU.</summary>
    public static long? UsableBytes()
    {
        LlamaLibrary.EnsureLoaded();
        long? bytes = null;
        for (nuint i = 0; i < ggml_backend_dev_count(); i++)
        {
            var device = ggml_backend_dev_get(i);
            if (ggml_backend_dev_type(device) is not (Discrete or Integrated))
                continue;
            nuint free, total;
            ggml_backend_dev_memory(device, &free, &total);
            bytes = (bytes ?? 0) + Math.Max(0, (long)total - Margin);
        }
        return bytes;
    }

    /// <param name="library">The part of llama.cpp that computes on GPUs; null: this build has none.</param>
    internal static string Explain(string? library, string? fault) => library is null
        ? "this build of llama.cpp has no GPU support; build with -p:MeshGpu=cuda"
        : $"llama.cpp finds no GPU here ({fault ?? LoadFaultOf(library) ?? "it does not say why"}); check the GPU and its driver";

    private static string? LibraryIn(string folder) =>
        Directory.EnumerateFiles(folder).FirstOrDefault(file => Kinds.Any(kind => Path.GetFileName(file).Contains(kind, StringComparison.Ordinal)));

    /// <summary>llama.cpp passes over a part of itself that does not load.</summary>
    private static string? LoadFaultOf(string library)
    {
        try
        {
            LlamaLibrary.Open(library);
            return null;
        }
        catch (ModelLoadException fault)
        {
            return fault.Message.TrimEnd('.');
        }
    }

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "{Model} runs on the CPU, although its gpuLayers ask for a GPU: {Reason}")]
    public static partial void LogLack(ILogger logger, string model, string reason);

    [LibraryImport(LlamaLibrary.Name)] private static partial byte llama_supports_gpu_offload();
    [LibraryImport(LlamaLibrary.Ggml)] private static partial nuint ggml_backend_dev_count();
    [LibraryImport(LlamaLibrary.Ggml)] private static partial nint ggml_backend_dev_get(nuint index);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial int ggml_backend_dev_type(nint device);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial void ggml_backend_dev_memory(nint device, nuint* free, nuint* total);
}
