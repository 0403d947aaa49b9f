using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Experts;

/// <summary>What people changed at run time and a restart of the router must not forget.</summary>
public sealed record StoredExperts
{
    /// <summary>Registered experts, in order of registration; one with the name of a catalogue entry replaces it.</summary>
    public IReadOnlyList<ExpertSpec> Specs { get; init; } = [];

    /// <summary>Experts that were taken out of the pool.</summary>
    public IReadOnlyList<ExpertId> Offline { get; init; } = [];

    /// <summary>Experts that were removed, and stay so though the catalogue names them, until they are registered again.</summary>
    public IReadOnlyList<ExpertId> Removed { get; init; } = [];

    /// <summary>Examples that were set for an expert after it came. Null: none, as in earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<GivenExamples>? Examples { get; init; }

    /// <summary>The router keeps these by itself. Null: none, as in earlier releases.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<KnownModel>? Known { get; init; }

    /// <summary>Null: none. Format 52.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<NamedModel>? Named { get; init; }

    public List<NamedModel>? NamedWithout(string name) => Named?.Where(one => !one.IsCalled(name)).ToList() is { Count: > 0 } others ? others : null;

    public StoredExperts With(ExpertSpec spec) =>
        this with { Specs = [.. Specs.Where(s => s.Id != spec.Id), spec], Removed = [.. Removed.Where(r => !Brings(spec, r))], Examples = ExamplesWithout(spec.Id) };

    public StoredExperts With(GivenExamples examples) => this with { Examples = [.. ExamplesWithout(examples.Id) ?? [], examples] };

    public StoredExperts Without(ExpertId id) => this with
    {
        Specs = [.. Specs.Where(s => s.Id != id)],
        Offline = [.. Offline.Where(o => o != id)],
        Removed = [.. Removed.Where(r => r != id), id],
        Examples = ExamplesWithout(id),
        Known = Known?.Where(known => known.Id != id).ToList(),
    };

    public StoredExperts WithOffline(ExpertId id, bool offline) =>
        this with { Offline = [.. Offline.Where(o => o != id).Concat(offline ? [id] : Array.Empty<ExpertId>())] };

    /// <summary>By the stored form: the equality of records looks neither into lists nor at an expert's replicas and examples.</summary>
    public bool IsSame(StoredExperts other) => JsonSerializer.Serialize(this) == JsonSerializer.Serialize(other);

    /// <summary>A server that is added again comes with all its models.</summary>
    private static bool Brings(ExpertSpec spec, ExpertId id) =>
        id == spec.Id || (spec.Source.Kind == SourceKind.Server && id.Value.StartsWith($"{spec.Id}.", StringComparison.Ordinal));

    private List<GivenExamples>? ExamplesWithout(ExpertId id) => Examples?.Where(e => e.Id != id).ToList() is { Count: > 0 } others ? others : null;
}

/// <summary>Keeps <see cref="StoredExperts"/> durably.</summary>
public interface ISpecStore
{
    /// <exception cref="SpecStoreException">The store does not answer.</exception>
    Task<StoredExperts> LoadAsync(CancellationToken cancellationToken);

    /// <summary>Applies <paramref name="change"/> to what is stored now, also when somebody else changes it at the same time.</summary>
    /// <exception cref="SpecStoreException">Nothing was stored.</exception>
    Task ChangeAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken);
}

/// <summary>The state store did not take or give the registered experts.</summary>
public sealed class SpecStoreException(string message, Exception? inner = null) : Exception(message, inner);
