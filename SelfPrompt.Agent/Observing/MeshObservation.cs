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
/// <param name="Experts">Those that the router knows; of many, the busiest.</param>
/// <param name="Proposals">This agent's earlier proposals and how they ended.</param>
/// <param name="GateReader">The expert that reads questions for the gate, where that chooses by them.</param>
public sealed record MeshObservation(
    long At, MeshConfiguration Configuration, EnsembleOptions Settings, IReadOnlyList<SeenExpert> Experts, RouterObservations Router, IReadOnlyList<OwnProposal> Proposals,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? GateReader = null)
{
    /// <summary>Null in what an earlier release observed, which knew one pool.</summary>
    public IReadOnlyList<SeenPool>? Pools { get; init; }

    /// <summary>How many experts were left out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int MoreExperts { get; init; }

    /// <summary>Set in the part of an observation that is about one pool.</summary>
    [JsonIgnore]
    public PoolScope? Scope { get; init; }
}

/// <param name="Family">Its hash.</param>
/// <param name="Tokenizer">The fingerprint that its gate files name.</param>
public sealed record SeenPool(string Family, bool IsDefault, EnsembleOptions Settings, string? Tokenizer = null, string? GateReader = null);

/// <param name="Whole">The observation of all pools.</param>
/// <param name="Experts">The loaded ones, which requests must name; null where <c>mesh</c> means just these.</param>
public sealed record PoolScope(MeshObservation Whole, SeenPool Pool, IReadOnlyList<string>? Experts)
{
    /// <summary>None of its experts is loaded, and none is loaded for the agent.</summary>
    public bool IsUnloaded => Experts is [];
}

/// <param name="State">As <c>/mesh/experts</c> names it: ready, unloaded, loading, refused, offline, quarantined and so on.</param>
/// <param name="Description">Its model card's words: from outside.</param>
/// <param name="TokensPerSecond">As measured when it was loaded; 0 while it is not.</param>
public sealed record SeenExpert(string Id, string State, string? Description, double TokensPerSecond = 0)
{
    /// <summary>The hash of its family; null where that is not known.</summary>
    public string? Pool { get; init; }

    /// <summary>The computer of its first replica; null where that is not known.</summary>
    public string? Machine { get; init; }

    /// <summary>It is a fallback or a specialist of <c>mesh</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasNoVote { get; init; }
}

public sealed record OwnProposal(string Hash, string Status, Operation Operation, string? Outcome)
{
    /// <summary>Unix seconds.</summary>
    public long Created { get; init; }

    /// <inheritdoc cref="Created"/>
    public long Deadline { get; init; }

    /// <summary>Something may still come of it.</summary>
    [JsonIgnore]
    public bool IsOpen => Status is "open" or "deploying" || (Status == "approved" && Change.IsDeployable(Operation));
}
