using Mesh.Ensemble;

namespace Mesh.Serving.Requests;

/// <summary>Settings that a request names itself; they stay whatever people change meanwhile. Null is the mesh's.</summary>
public sealed record EnsembleOverrides
{
    /// <summary>In range.</summary>
    public EnsembleSettings Settings { get; init; } = new();

    /// <summary>Names of the only experts that may take part; null is all.</summary>
    public IReadOnlyList<string>? Experts { get; init; }

    /// <summary>No untrusted machine may read the request.</summary>
    public bool OwnMachines { get; init; }

    /// <summary>The gate file it wants, of those that governance keeps.</summary>
    public string? GateHash { get; init; }

    /// <summary>Feedback has no say in its answer, and nothing is kept to learn from.</summary>
    public bool SkipsLearning { get; init; }

    /// <summary>The request leaves everything to the mesh, except perhaps on which machines it is computed.</summary>
    public bool IsEmpty => this with { OwnMachines = false } == new EnsembleOverrides();

    public EnsembleOptions Over(EnsembleOptions mesh) => Settings.Over(mesh);
}
