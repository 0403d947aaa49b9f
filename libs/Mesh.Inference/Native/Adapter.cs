using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>A LoRA adapter. It belongs to its model, which frees those that nobody has.</summary>
internal static partial class Adapter
{
    /// <summary>After the contexts that use it.</summary>
    public static void Free(ModelHandle model, nint adapter)
    {
        lock (model)
            llama_adapter_lora_free(adapter);
    }

    /// <exception cref="ModelLoadException">The file is no adapter for this model.</exception>
    public static nint Load(ModelHandle model, string path)
    {
        using var use = CpuKernels.Enter(model.Kernels.Variant);
        nint adapter;
        LlamaLog.TakeErrors();
        // A model that several experts share keeps a list of its adapters, and no lock.
        lock (model)
            adapter = llama_adapter_lora_init(model, path);
        return adapter != 0
            ? adapter
            : throw new ModelLoadException($"'{Path.GetFileName(path)}' is not an adapter for this model: {LlamaLog.TakeErrors() ?? "no reason given"}.");
    }

    [LibraryImport(LlamaLibrary.Name, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint llama_adapter_lora_init(ModelHandle model, string path);

    [LibraryImport(LlamaLibrary.Name)]
    private static partial void llama_adapter_lora_free(nint adapter);
}
