using Mesh.Features.Encoders;

namespace Mesh.Features.Memory.Search;

/// <summary>Tells each owner once that the mesh lacks an embedding model. Safe for concurrent use.</summary>
public sealed class EmbedderSuggestion(SearchModels models)
{
    public const string Model = "hf:ggml-org/embeddinggemma-300M-GGUF";

    private const int MaxOwners = 10_000;

    private readonly HashSet<string> _told = [];

    /// <summary>The model to pull, for an owner's first correction since this router started. Otherwise null.</summary>
    public string? For(string owner)
    {
        if (models.HasAny)
            return null;
        lock (_told)
            return _told.Count < MaxOwners && _told.Add(owner) ? Model : null;
    }
}
