using Mesh.Contracts.Experts;

namespace Mesh.Pools;

/// <summary>A model that clients can name, as it is now. Nothing is loaded to make one.</summary>
/// <param name="Members">The experts that would answer, loaded or not. One whose header is not read yet has no card.</param>
public sealed record ServedModel(string Name, IReadOnlyList<ExpertStatus> Members)
{
    /// <summary>Null for an ensemble.</summary>
    public ExpertStatus? Expert { get; init; }

    /// <summary>Null unless it is an ensemble whose members vote.</summary>
    public ConsensusSpec? Consensus { get; init; }

    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>Empty unless it is an expert from Ollama's folder.</summary>
    public IReadOnlyList<ModelTag> Tags { get; init; } = [];

    public string? Description { get; init; }

    /// <summary>Whether it takes images.</summary>
    public bool Sees { get; init; }

    /// <summary>In tokens; null until a header is read.</summary>
    public int? ContextLength => ContextWindow.Of(Members.Select(m => m.Model).OfType<ModelCard>()) is > 0 and var length ? length : null;
}
