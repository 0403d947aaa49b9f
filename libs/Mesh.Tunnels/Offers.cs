using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;

namespace Mesh.Tunnels;

/// <summary>What a gateway tells a machine that has no models of its own.</summary>
/// <param name="Experts">Those that the machine can get, the most needed first.</param>
/// <param name="Withheld">Number of those whose files an untrusted machine does not get.</param>
/// <param name="Missing">Number of those whose files are not on the gateway.</param>
public sealed record Offers(IReadOnlyList<Offer> Experts, int Withheld, int Missing)
{
    /// <summary>The experts that are split, or wait for machines to be split. Only an own machine is told.</summary>
    public IReadOnlyList<ExpertId> Split { get; init; } = [];

    /// <summary>Likewise those of the hub that are not downloaded yet, and may have to be split.</summary>
    public IReadOnlyList<ExpertId> Undecided { get; init; } = [];

    /// <summary>The mesh has a model to split, but this machine is untrusted.</summary>
    public bool WithholdsStages { get; init; }

    /// <summary>See <see cref="MeshNeeds.Listed"/>. An untrusted machine is told only those that it can get.</summary>
    public IReadOnlyList<ExpertId>? Listed { get; init; }

    public IReadOnlyList<EnsembleSpec> Ensembles { get; init; } = [];
}

/// <param name="Hub">The model's name on the hub; null: the mesh sends it.</param>
/// <param name="Weights">The same for experts that share their model's file.</param>
/// <param name="MemoryBytes">With its weights.</param>
public sealed record Offer(ExpertId Expert, string? Hub, int Weights, long WeightBytes, long AdapterBytes, long MemoryBytes)
{
    /// <summary>Only an own machine is told.</summary>
    public Naming? Naming { get; init; }

    /// <summary>People have voted to run it on this machine, which sets this itself.</summary>
    [JsonIgnore]
    public bool IsVoted { get; init; }

    /// <summary>It changes when a file is replaced.</summary>
    public string? Stamp { get; init; }
}

/// <summary>What an expert is made of. Its files are numbered from 0: the parts of the model, the adapters, the projector, then the head.</summary>
/// <param name="Parts">None for a model of the hub.</param>
public sealed record OfferedFiles(IReadOnlyList<OfferedFile> Parts, IReadOnlyList<OfferedFile> Adapters, string? ChatTemplate, string? Description, int? ContextLength)
{
    /// <summary>Set where the mesh sends it.</summary>
    public OfferedFile? Projector { get; init; }

    /// <summary>The projector's name on the hub, or <see cref="ExpertSpec.NoProjector"/>. Without either field, a model of the hub has that of its repository.</summary>
    public string? ProjectorName { get; init; }

    /// <summary>The file of its draft head, where the mesh sends the model.</summary>
    public OfferedFile? Head { get; init; }
}

/// <param name="Scale">Of an adapter.</param>
public sealed record OfferedFile(string Sha256, long Bytes, float Scale = 1f);
