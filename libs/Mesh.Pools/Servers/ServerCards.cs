using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Platform.Catalog;

namespace Mesh.Pools.Servers;

/// <summary>What the table is told of a server's model.</summary>
public static class ServerCards
{
    /// <summary>Both have one id, because servers read the files of images themselves.</summary>
    internal static readonly ProjectorCard Sees = new("0", "server", 0), MaybeSees = new("0", "unknown", 0);

    /// <summary>It takes none of the mesh's memory.</summary>
    public static ModelCard Of(ExpertSpec spec, ServerModel model) => new()
    {
        Name = ServerNames.Shown(model.Name),
        ModelPath = spec.ModelPath,
        Description = spec.Description,
        TokenizerFingerprint = "",
        VocabularySize = 0,
        ContextLength = model.ContextLength,
        Parameters = model.Parameters,
        MemoryBytes = 0,
        TokensPerSecond = 0,
        PromptTokensPerSecond = 0,
        Weights = new($"{model.Bytes:x}", model.Bytes, DateTimeOffset.UnixEpoch, model.Architecture is "" ? "unknown" : model.Architecture, model.Quantization),
        Details = new(0, 0, 0, 0, null) { CallsTools = model.CallsTools, Reasons = model.Reasons },
        EmbeddingsOnly = model.EmbeddingsOnly,
        Projector = model.Sees switch { true => Sees, null => MaybeSees, false => null },
    };
}
