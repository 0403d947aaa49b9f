using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace Router.Api.Http.OpenApi;

public record MemoryRequest
{
    internal const string UntrustedHelp = "If true, untrusted machines may read the memory.";

    [MaxLength(2000)] public string? Question { get; init; }
    [MaxLength(4000), Description("The right answer.")] public string? Correction { get; init; }
    [AllowedValues("trusted", "derived", "external"), Description("The memory gets this label or a less trusted one.")] public string? Label { get; init; }
    [DefaultValue(false), Description(UntrustedHelp)] public bool? UntrustedMachines { get; init; }
}

public sealed record AddMemoriesRequest : MemoryRequest
{
    [MaxLength(1000), Description("Several memories, in place of the other fields. The response then lists them in `data`.")]
    public IReadOnlyList<MemoryRequest>? Memories { get; init; }
}

public sealed record MemoryView(string Id, string Question, string Correction, long Created, string Label, string Hash, bool Shared, bool Own, bool UntrustedMachines)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull), Description("The ids of the older memories that a new one has replaced.")]
    public IReadOnlyList<string>? Replaced { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [Description("With your first correction, if the mesh has no embedding model: one to pull. Without it, only close wordings find a memory.")]
    public string? SuggestedEmbedder { get; init; }
}

public sealed record MemoryList(IReadOnlyList<MemoryView> Data, bool HasMore, int Total);

public sealed record DeletedMemories(int Deleted);
