using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;

namespace Mesh.Inference.Loading;

/// <summary>What an adapter's header tells. Whether it fits a model shows only when both are loaded.</summary>
public static class AdapterFile
{
    /// <exception cref="ModelLoadException">The file is no adapter, or the scale no number.</exception>
    public static void Check(AdapterSpec adapter)
    {
        if (GgufFile.Read(adapter.Path).Text("general.type") is not "adapter")
            throw new ModelLoadException($"'{Path.GetFileName(adapter.Path)}' is not an adapter.");
        if (!float.IsFinite(adapter.Scale))
            throw new ModelLoadException($"The scale of adapter '{Path.GetFileName(adapter.Path)}' is {adapter.Scale}.");
    }
}
