using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>The models that <c>Mesh:Models</c> names. All their names and aliases differ.</summary>
public sealed record Catalogue(IReadOnlyList<ExpertSpec> Experts, IReadOnlyList<EnsembleSpec> Ensembles)
{
    public static Catalogue Empty { get; } = new([], []);

    /// <summary>By expert's id, a text that changes with its files. Only a catalogue from the workers has them.</summary>
    public IReadOnlyDictionary<string, string>? Stamps { get; init; }

    /// <summary>The experts of each entry that names a folder or another program's store. Nobody chose their order.</summary>
    public IReadOnlyList<IReadOnlyList<ExpertId>> Folders { get; init; } = [];
}

/// <summary>Experts that answer together under a name. They are of one family, unless they vote.</summary>
/// <param name="Experts">At least one. The entry named <c>mesh</c> has none: it only gives the default ensemble its aliases. Nor has a consensus.</param>
public sealed record EnsembleSpec(string Name, IReadOnlyList<ExpertId> Experts)
{
    public IReadOnlyList<string> Aliases { get; init; } = [];

    public string? Description { get; init; }

    /// <summary>Null: its experts mix their tokens.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ConsensusSpec? Consensus { get; init; }

    /// <summary>So many samples race where a request does not say; null: as its first expert's entry says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Race { get; init; }
}

/// <summary>Models that each write a whole answer, and vote on its result.</summary>
/// <param name="Members">1 to <see cref="MaxMembers"/>. Among equal weights, the earlier member counts as the better one.</param>
/// <param name="Escalate">The model that answers when they disagree; null: the vote decides.</param>
public sealed record ConsensusSpec(IReadOnlyList<ConsensusMember> Members, string? Escalate = null)
{
    public const int MaxMembers = 16, MaxWeight = 1000;
}

/// <param name="Model">A name as a client would send it. It is looked up for each request, because a server's models come and go.</param>
/// <param name="Weight">0 to <see cref="ConsensusSpec.MaxWeight"/>.</param>
public sealed record ConsensusMember(string Model, decimal Weight = 1);
