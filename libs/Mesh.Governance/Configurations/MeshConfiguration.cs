using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Governance.Members;
using Mesh.Governance.Tiers;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Quorums;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Configurations;

/// <summary>
/// What people govern, as one document. A version is an entry of the ledger, and a node takes it only with the receipt that it is committed.
/// In JSON every list and section is there: what is missing would be another thing for every version of this code.
/// </summary>
public sealed record MeshConfiguration
{
    /// <summary>The mesh's name; the ledger's origin is made of it.</summary>
    public required string Mesh { get; init; }

    /// <summary>1 is genesis; every change is one more.</summary>
    public required long Version { get; init; }

    /// <summary>What sessions are answered with.</summary>
    [JsonRequired]
    public RoutingSettings Routing { get; init; } = new();

    /// <summary>What other pools than the default one answer with, by the hash of their family and in that order; null: nothing was decided for any.</summary>
    public IReadOnlyDictionary<string, PoolSettings>? Pools { get; init; }

    /// <summary>What a share of the sessions is answered with instead, while a change is tried.</summary>
    public CanarySettings? Canary { get; init; }

    [JsonRequired]
    public TierPolicy Policy { get; init; } = new();

    /// <summary>Who may ask, and how often; null: as the routers have it. Versions from before it was governed have none, and so has one that limits nobody.</summary>
    public SecuritySettings? Security { get; init; }

    /// <summary>As stored; null: nothing. Read <see cref="Promotions"/> instead.</summary>
    public LabelSettings? Labels { get; init; }

    /// <summary>As stored; null while the mesh uses the <see cref="LegacyForm"/>. Read <see cref="Settings"/> instead.</summary>
    public VotedSettings? Voted { get; init; }

    /// <summary>What a node may safely ignore, by 1 to 64 names; null: nothing. Every change keeps the entries that it does not know.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Extensions { get; init; }

    /// <summary>The promoted values. Some may have expired.</summary>
    [JsonIgnore]
    public IReadOnlyList<Promotion> Promotions => LegacyForm.PromotionsIn(Labels);

    [JsonIgnore]
    public VotedSettings Settings => Voted ?? LegacyForm.Read(Labels);

    /// <summary>Null: none.</summary>
    [JsonIgnore]
    public IReadOnlyList<string>? SharedMemories => Settings.SharedMemories is { Count: > 0 } hashes ? hashes : null;

    [JsonIgnore]
    public IReadOnlyList<ExpertId> Voters => Settings.Voters;

    [JsonIgnore]
    public IReadOnlyDictionary<string, IReadOnlyList<ExpertId>> EnsembleVoters => Settings.EnsembleVoters;

    [JsonIgnore]
    public IReadOnlyList<ModelTuning> Tunings => Settings.Tunings;

    [JsonIgnore]
    public bool? AllowsAlone => Settings.Alone;

    [JsonRequired]
    public IReadOnlyList<Member> Members { get; init; } = [];

    /// <summary>The witnesses, a quorum of which commits the ledger.</summary>
    [JsonRequired]
    public IReadOnlyList<MeshNode> Nodes { get; init; } = [];

    /// <summary>Null: there never was one. A revoked fleet is not listed, but the list stays, because the ledger keeps its format.</summary>
    public IReadOnlyList<Fleet>? Fleets { get; init; }

    /// <summary>
    /// Machines that joined, in that order; null: none. They come and go by entries of their own and make no new version.
    /// So a version is stored without them; only those of formats 3 and 4 list them.
    /// </summary>
    public IReadOnlyList<Machine>? Machines { get; init; }

    /// <summary>Who commits what comes after this version: so many of its nodes that two different heads of one size cannot both be committed.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no node, or more may lie than there are.</exception>
    [JsonIgnore]
    public WitnessPolicy Witnesses => new(Nodes.Select(n => n.Verifier), Quorum.Of(Nodes.Count, Policy.WitnessLiars));

    /// <summary>The router nodes and then the router fleets, each with the member of the pool that it speaks for. A fleet has an address only in the settings.</summary>
    [JsonIgnore]
    public IEnumerable<(string Name, string? Url, string SpeaksFor)> Routers =>
        Nodes.Where(n => n.Kind == NodeKind.Router).Select(n => (n.Name, n.Url, n.SpeaksFor))
            .Concat((Fleets ?? []).Where(f => f.Role == NodeKind.Router).Select(f => (f.Name, (string?)null, Learning.Pooling.Pool.DefaultMember)));

    public Member? Find(string member) => Members.FirstOrDefault(m => m.Name == member);

    public Fleet? FindFleet(string name) => Fleets?.FirstOrDefault(fleet => fleet.Name == name);

    /// <summary>The note keys with which the node or the fleet of this name signs as a router. Empty: it is neither.</summary>
    public IEnumerable<VerifierKey> RouterKeys(string name) => FindFleet(name) is { Role: NodeKind.Router } fleet
        ? fleet.Verifiers
        : Nodes.Where(n => n.Name == name && n.Kind == NodeKind.Router).Select(n => n.Verifier.As(KeyKind.Note));

    public Machine? FindMachine(string name) => Machines is MachineRoster roster ? roster.Find(name) : Machines?.FirstOrDefault(m => m.Name == name);

    public MeshConfiguration With(MachineRoster machines) => this with { Machines = machines.Count > 0 ? machines : null };

    /// <summary>Shares exactly these memories.</summary>
    public MeshConfiguration WithSharedMemories(IEnumerable<string> hashes) => Voted is null
        ? this with { Labels = LegacyForm.WithMemories(Labels, hashes) }
        : this with { Voted = Voted with { SharedMemories = [.. hashes] } };

    public MeshConfiguration WithVoters(IEnumerable<ExpertId> voters) => Voted is null
        ? this with { Labels = LegacyForm.WithVoters(Labels, voters) }
        : this with { Voted = Voted with { Voters = [.. voters] } };

    /// <summary>Has exactly these tunings and voters of named ensembles. Empty ones are left out.</summary>
    public MeshConfiguration WithModels(IEnumerable<ModelTuning> tunings, IReadOnlyDictionary<string, IReadOnlyList<ExpertId>> ensembles) => Voted is null
        ? this with { Labels = LegacyForm.WithModels(Labels, Settings.WithModels(tunings, ensembles)) }
        : this with { Voted = Voted.WithModels(tunings, ensembles) };

    internal MeshConfiguration WithoutModels() => WithModels([], new Dictionary<string, IReadOnlyList<ExpertId>>());

    public MeshConfiguration WithAlone(bool? isAllowed) => Voted is null
        ? this with { Labels = LegacyForm.WithAlone(Labels, isAllowed) }
        : this with { Voted = Voted with { Alone = isAllowed } };

    internal MeshConfiguration With(Promotion promotion) => this with { Labels = LegacyForm.WithPromotion(Labels, promotion) };

    /// <summary>What people voted on, as it is stored.</summary>
    public MeshConfiguration WithoutMachines() => Machines is null ? this : this with { Machines = null };

    /// <summary>As the API shows it.</summary>
    public MeshConfiguration Shown(bool? machines) => machines == false ? WithoutMachines() : this;

    /// <summary>As one pool sees it: both routings are that pool's, and no other pool is named.</summary>
    public MeshConfiguration For(string family, bool isDefault)
    {
        var own = Pools?.GetValueOrDefault(family);
        var tried = Canary?.Pool?.Family == family ? Canary.Pool.Settings : own;
        return this with { Pools = null, Routing = Of(Routing, own), Canary = Canary is null ? null : Canary with { Pool = null, Routing = Of(Canary.Routing, tried) } };

        RoutingSettings Of(RoutingSettings routing, PoolSettings? pool) => isDefault ? pool?.Under(routing) ?? routing : (pool ?? new()).With(routing.Experts);
    }

    /// <summary>The hashes of the gate files of all pools and of the canary.</summary>
    public IEnumerable<string> Gates() =>
        new[] { Routing.Gate, Canary?.Routing.Gate, Canary?.Pool?.Settings.Gate }.Concat(Pools?.Values.Select(pool => pool.Gate) ?? []).OfType<string>().Distinct();

    public bool Equals(MeshConfiguration? other) => other is not null &&
        (Mesh, Version, Routing, Canary, Policy, Security, Labels) == (other.Mesh, other.Version, other.Routing, other.Canary, other.Policy, other.Security, other.Labels) &&
        Members.SequenceEqual(other.Members) && Nodes.SequenceEqual(other.Nodes) && (Fleets ?? []).SequenceEqual(other.Fleets ?? []) &&
        (ReferenceEquals(Machines, other.Machines) || (Machines ?? []).SequenceEqual(other.Machines ?? []))
        && (Pools?.ToArray() ?? []).SequenceEqual(other.Pools?.ToArray() ?? [])
        && Voted == other.Voted && Extensions?.Count == other.Extensions?.Count
        && Extensions?.All(e => other.Extensions!.TryGetValue(e.Key, out var value) && JsonElement.DeepEquals(e.Value, value)) != false;

    public override int GetHashCode() => HashCode.Combine(Mesh, Version, Members.Count, Nodes.Count);
}

/// <summary>What sessions are answered with.</summary>
public sealed record RoutingSettings
{
    [JsonRequired]
    public EnsembleSettings Ensemble { get; init; } = new();

    /// <summary>SHA-256 of the gate file, an artifact, in hex; null is the router's own.</summary>
    public string? Gate { get; init; }

    [JsonRequired]
    public ExpertSettings Experts { get; init; } = new();

    /// <summary>0 one expert alone, 1 uniform weights, 2 the learned gate, 3 the learned gate that goes on learning; null: the phases are not in use, the router's own settings hold.</summary>
    public int? Phase { get; init; }

    /// <summary>Null: as the routers have it, as in versions from before the mesh learned from feedback.</summary>
    public LearningSettings? Learning { get; init; }
}

/// <summary>Which experts answer, beside those of the routers' catalogue.</summary>
public sealed record ExpertSettings
{
    /// <summary>Admitted by people; one with a catalogue entry's name replaces it.</summary>
    [JsonRequired]
    public IReadOnlyList<ExpertSpec> Admitted { get; init; } = [];

    /// <summary>Taken out by people, also when the catalogue names them.</summary>
    [JsonRequired]
    public IReadOnlyList<ExpertId> Removed { get; init; } = [];

    /// <summary>Out of every mixture until people release them; they stay loaded.</summary>
    [JsonRequired]
    public IReadOnlyList<ExpertId> Quarantined { get; init; } = [];

    /// <summary>Voted numbers of replicas, in the order of the names. They go over the catalogue's. Null: none, as in versions from before there were replicas.</summary>
    public IReadOnlyList<ReplicaCount>? Replicas { get; init; }

    /// <summary>Voted example questions, in the order of the names. They go over all others. Null: none, as in versions from before there were examples.</summary>
    public IReadOnlyList<GivenExamples>? Examples { get; init; }

    /// <summary>The models that votes have made with Modelfiles. Null: none. Format 52.</summary>
    public IReadOnlyList<NamedModel>? Named { get; init; }

    /// <summary>The experts that the two treat differently.</summary>
    public IEnumerable<ExpertId> Differences(ExpertSettings other) => OnlyHere(other).Union(other.OnlyHere(this));

    public bool Equals(ExpertSettings? other) =>
        other is not null && Admitted.SequenceEqual(other.Admitted) && Removed.SequenceEqual(other.Removed) && Quarantined.SequenceEqual(other.Quarantined)
        && (Replicas ?? []).SequenceEqual(other.Replicas ?? []) && (Examples ?? []).SequenceEqual(other.Examples ?? [])
        && (Named ?? []).SequenceEqual(other.Named ?? []);

    public override int GetHashCode() => HashCode.Combine(Admitted.Count, Removed.Count, Quarantined.Count);

    private IEnumerable<ExpertId> OnlyHere(ExpertSettings other) =>
        Admitted.Except(other.Admitted).Select(spec => spec.Id).Concat(Removed.Except(other.Removed)).Concat(Quarantined.Except(other.Quarantined))
            .Concat((Replicas ?? []).Except(other.Replicas ?? []).Select(count => count.Id))
            .Concat((Examples ?? []).Except(other.Examples ?? []).Select(examples => examples.Id));
}

/// <summary>On how many workers an expert runs.</summary>
public sealed record ReplicaCount(ExpertId Id, int Count);

/// <param name="Share">Of the sessions, by the hash of their ids; above 0 to 1.</param>
/// <param name="Proposal">The proposal that is tried, 64 hex digits.</param>
public sealed record CanarySettings(double Share, string Proposal, RoutingSettings Routing)
{
    /// <summary>Null: the proposal names no pool.</summary>
    public TriedPool? Pool { get; init; }

    /// <summary>Whether a session is answered with the candidate: the first eight bytes of SHA-256 of its id and the proposal, as a fraction, lie below the share.</summary>
    public bool Takes(string session) =>
        System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(
            System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes($"{Proposal}/{session}"))) / (double)ulong.MaxValue < Share;
}
