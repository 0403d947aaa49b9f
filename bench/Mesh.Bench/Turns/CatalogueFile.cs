using System.Text.Json;

namespace Mesh.Bench.Turns;

/// <summary>A temporary catalogue that puts all layers of its models on the GPU, or none.</summary>
internal sealed class CatalogueFile : IDisposable
{
    public CatalogueFile(bool usesGpu, params string[] models) => File.WriteAllText(Path, JsonSerializer.Serialize(
        new { experts = models.Select((path, index) => new { name = NameOf(index), path, gpuLayers = usesGpu ? -1 : 0 }) }));

    public string Path { get; } = System.IO.Path.Combine(System.IO.Path.GetTempPath(), $"mesh-bench-{Guid.NewGuid():N}.json");

    public static string NameOf(int index) => $"model-{index}";

    public void Dispose() => File.Delete(Path);
}
