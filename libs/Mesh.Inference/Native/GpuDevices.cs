using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;

namespace Mesh.Inference.Native;

/// <summary>A GPU that llama.cpp has found.</summary>
/// <param name="Id">The same in every process of the machine, as far as the driver tells.</param>
internal sealed record GpuDevice(nint Handle, string Name, string Description, string Id, long TotalBytes, bool SharesMemory)
{
    /// <summary>Left to the driver, the screen and what a plan cannot foresee.</summary>
    public const long Margin = 1L << 30;

    /// <param name="limit">See <see cref="InferenceOptions.GpuBudget"/>.</param>
    public static long BudgetOf(long totalBytes, long limit) => Math.Clamp(totalBytes - Margin, 0, limit > 0 ? limit : long.MaxValue);

    public Gpu Describe(long limit) => new(Name, Description, TotalBytes, BudgetOf(TotalBytes, limit), SharesMemory);
}

/// <summary>The GPUs of this process. Their driver is first touched when somebody asks for them, so a process that only tokenizes never does.</summary>
internal static unsafe partial class GpuDevices
{
    /// <summary>ggml_backend_dev_type.</summary>
    private const int Discrete = 1, Integrated = 2;

    /// <summary>llama_max_devices.</summary>
    public const int Max = 16;

    private static readonly Lazy<GpuDevice[]> Found = new(Find);
    private static volatile string? s_fault;

    /// <summary>Integrated ones only where there is no other, as in llama.cpp.</summary>
    /// <exception cref="ModelLoadException">llama.cpp itself does not load.</exception>
    public static IReadOnlyList<GpuDevice> All => s_fault is null ? Found.Value : [];

    /// <summary>Why there is none, as a sentence; null where there is one.</summary>
    public static string? Lack => All.Count > 0 ? null : s_fault;

    /// <summary>They have passed a trial in a child process. Until then, only a model whose gpuLayers ask for them gets them.</summary>
    public static bool AreTried { get; set; }

    /// <summary>Somebody expected a GPU, or there is one that cannot be used.</summary>
    public static bool IsMissed { get; private set; }

    /// <summary>No model that is loaded from now on uses a GPU.</summary>
    /// <param name="reason">A sentence.</param>
    public static void TurnOff(string reason, bool isMissed) => (IsMissed, s_fault) = (isMissed, reason);

    /// <summary>By the driver's word, which may be the whole memory where it keeps no count.</summary>
    public static long FreeBytes(GpuDevice device)
    {
        nuint free, total;
        ggml_backend_dev_memory(device.Handle, &free, &total);
        return (long)Math.Min(free, total);
    }

    private static GpuDevice[] Find()
    {
        LlamaLibrary.EnsureLoaded();
        var build = LlamaLibrary.Build!;
        if (build.GpuLibrary is not { } library)
            return None("This build of llama.cpp has no GPU support.");
        try
        {
            using var use = CpuKernels.Enter(null);
            LlamaLog.TakeErrors();
            if (build.HasPlugins)
                LlamaLibrary.Register(library);
            var devices = Enumerable.Range(0, (int)ggml_backend_dev_count()).Select(index => ggml_backend_dev_get((nuint)index)).ToLookup(ggml_backend_dev_type);
            return devices[devices.Contains(Discrete) ? Discrete : Integrated].Take(Max).Select(device => Describe(device, build)).ToArray() is { Length: > 0 } found
                ? found
                : None($"llama.cpp finds no GPU{(LlamaLog.TakeErrors() is { } said ? $" ({said})" : "")}. Check the GPU and its driver.");
        }
        catch (ModelLoadException fault)
        {
            return None(fault.Message);
        }
    }

    private static GpuDevice[] None(string reason)
    {
        s_fault = reason;
        return [];
    }

    private static GpuDevice Describe(nint device, LlamaBuild build)
    {
        Properties properties = default;
        ggml_backend_dev_get_props(device, &properties);
        var (name, description) = (LlamaLibrary.Text(properties.Name), LlamaLibrary.Text(properties.Description).Trim());
        var id = LlamaLibrary.Text(properties.Id) is { Length: > 0 } bus ? bus : name;
        return new(device, name, description, id, (long)properties.Total, properties.Type == Integrated || build.Backend == "metal");
    }

    /// <summary>ggml_backend_dev_props, with room for what a build adds at its end.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 128)]
    private struct Properties
    {
        public nint Name, Description;
        public nuint Free, Total;
        public int Type;
        public nint Id;
    }

    [LibraryImport(LlamaLibrary.Ggml)] private static partial nuint ggml_backend_dev_count();
    [LibraryImport(LlamaLibrary.Ggml)] private static partial nint ggml_backend_dev_get(nuint index);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial int ggml_backend_dev_type(nint device);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial void ggml_backend_dev_memory(nint device, nuint* free, nuint* total);
    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial void ggml_backend_dev_get_props(nint device, Properties* properties);
}
