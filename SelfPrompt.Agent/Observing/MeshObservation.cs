using System.Text.Json.Serialization;
using Mesh.Contracts.Observations;
using Mesh.Ensemble;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;

namespace SelfPrompt.Agent.Observing;

/// <summary>What one run saw of the mesh; kept as an artifact, so that the run can be replayed. Texts in it are from outside.</summary>
/// <param name="At">When it was seen, unix ms.</param>
/// <param name="Configuration">What people govern, as it stood.</param>
/// <param name="Settings">What the router runs with, its own settings and the governed ones together.</param>
/// <param name="Experts">All that the router knows.</param>
/// <param name="Proposals">This agent's earlier proposals and how they ended.</param>
/// <param name="GateReader">The expert that reads questions for the gate, where that chooses by them.</param>
public sealed record MeshObservation(
    long At, MeshConfiguration Configuration, EnsembleOptions Settings, IReadOnlyList<SeenExpert> Experts, RouterObservations Router, IReadOnlyList<OwnProposal> Proposals,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? GateReader = null);

/// <param name="State">As <c>/mesh/experts</c> names it: ready, starting, failed, offline, quarantined.</param>
/// <param name="Description">Its model card's words: from outside.</param>
/// <param name="TokensPerSecond">As measured when it was loaded; 0 while it is not.</param>
public sealed record SeenExpert(string Id, string State, string? Description, double TokensPerSecond = 0);

public sealed record OwnProposal(string Hash, string Status, Operation Operation, string? Outcome)
{
    /// <summary>Something may still come of it.</summary>
    [JsonIgnore]
    public bool IsOpen => Status is "open" or "deploying" || (Status == "approved" && Change.IsDeployable(Operation));
}
