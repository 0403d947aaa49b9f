using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>What a gateway asks a router for the machines that join. Only the router's sidecar may call these paths.</summary>
public static class NeedsContract
{
    public const string AppId = "router";

    /// <summary>GET: <see cref="MeshNeeds"/>. With <c>/NAME</c> after it: of that expert alone.</summary>
    public const string Needs = "/dapr/needs";

    /// <summary>GET, with <c>/MACHINE?expert=A&amp;expert=B</c> after it: a <see cref="ReplicaStanding"/> for each.</summary>
    public const string Standing = "/dapr/standing";

    public const int MaxExperts = 256;
}

/// <param name="UntrustedReplicas">Whether untrusted machines may serve the mesh's own experts, and so get their files.</param>
/// <param name="Experts">The mesh's own experts, the most needed first.</param>
public sealed record MeshNeeds(bool UntrustedReplicas, IReadOnlyList<NeededExpert> Experts)
{
    /// <summary>Every listed expert, also one that cannot be offered now. Null: that is not known yet.</summary>
    public IReadOnlyList<ExpertId>? Listed { get; init; }

    public IReadOnlyList<EnsembleSpec> Ensembles { get; init; } = [];

    /// <summary>The experts whose files a gateway should fetch from a trusted machine.</summary>
    public IReadOnlyList<LostModel> Lost { get; init; } = [];
}

/// <summary>How clients ask the mesh for an expert, so that a machine can answer in the same way when it is alone.</summary>
/// <param name="Names">The listed one, then the others.</param>
public sealed record Naming(IReadOnlyList<string> Names, IReadOnlyList<ModelTag> Tags, bool IsDefaultEmbedder = false)
{
    /// <summary>What people voted for the expert.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ModelTuning? Tuning { get; init; }
}

/// <param name="MemoryBytes">With its weights. Both sizes are 0 where no worker has told them.</param>
public sealed record NeededExpert(ExpertSpec Spec, long MemoryBytes, long WeightBytes)
{
    /// <summary>It is split, or waits for machines to be split. <see cref="MemoryBytes"/> is then that of the whole model, or 0 where it is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSplit { get; init; }

    public Naming? Naming { get; init; }
}

/// <summary>What the mesh makes of a joined machine's model.</summary>
/// <param name="ReplicaOf">The expert that has the same files, as clients call it; null: none has.</param>
/// <param name="OnlyByName">It may not answer for that expert.</param>
/// <param name="Rejection">Why the mesh does not take it, for people.</param>
public sealed record ReplicaStanding(ExpertId Id, string? ReplicaOf = null, bool OnlyByName = false, string? Rejection = null)
{
    /// <summary>Only an own machine is told.</summary>
    public Naming? Naming { get; init; }
}
