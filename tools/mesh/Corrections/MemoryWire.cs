using System.Text.Json.Serialization;

namespace Mesh.Tool.Corrections;

internal sealed record NewMemory(string Question, string Correction, bool UntrustedMachines = false, string? Label = null);

internal sealed record StoredMemory(
    string Id, string Question, string Correction, long Created, string Label, string Hash, bool Shared, bool Own, bool UntrustedMachines, string[]? Replaced = null,
    string? SuggestedEmbedder = null);

internal sealed record MemoryPage(StoredMemory[] Data, bool HasMore = false);

internal sealed record DeletedMemories(int Deleted);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(NewMemory))]
[JsonSerializable(typeof(MemoryPage))]
[JsonSerializable(typeof(DeletedMemories))]
internal sealed partial class MemoryWire : JsonSerializerContext;
