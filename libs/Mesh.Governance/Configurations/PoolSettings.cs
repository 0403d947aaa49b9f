using System.Text.Json.Serialization;
using Mesh.Ensemble;
using Mesh.Learning;

namespace Mesh.Governance.Configurations;

/// <summary>What people decided for the pool of one family. Decisions on experts hold by id in every pool, so they are in <see cref="RoutingSettings"/> alone.</summary>
public sealed record PoolSettings
{
    public const int MostPools = 64;

    [JsonRequired]
    public EnsembleSettings Ensemble { get; init; } = new();

    /// <inheritdoc cref="RoutingSettings.Gate"/>
    public string? Gate { get; init; }

    /// <inheritdoc cref="RoutingSettings.Phase"/>
    public int? Phase { get; init; }

    /// <summary>The method and the ignored periods. Only the default pool has a shared model.</summary>
    public LearningSettings? Learning { get; init; }

    /// <summary>What people see of a family's hash.</summary>
    public static string Short(string family) => family.Length > 12 ? family[..12] : family;

    internal static PoolSettings Of(RoutingSettings routing) => new() { Ensemble = routing.Ensemble, Gate = routing.Gate, Phase = routing.Phase, Learning = routing.Learning };

    internal RoutingSettings With(ExpertSettings experts) => new() { Ensemble = Ensemble, Gate = Gate, Phase = Phase, Learning = Learning, Experts = experts };

    /// <summary>A family keeps its settings when it becomes the default one, except where the default pool has its own.</summary>
    internal RoutingSettings Under(RoutingSettings routing) => routing with
    {
        Ensemble = Ensemble.With(routing.Ensemble),
        Gate = routing.Gate ?? Gate,
        Phase = routing.Phase ?? Phase,
        Learning = routing.Learning is { } first && Learning is { } own
            ? first with { Method = first.Method ?? own.Method, Ignored = own.Ignored is null ? first.Ignored : [.. first.Ignored ?? [], .. own.Ignored] }
            : routing.Learning ?? Learning,
    };

    internal void Check(Faults faults)
    {
        faults.Unless(Learning?.Method is null or LearningMethod.Off or LearningMethod.Regression,
            "A named pool learns by regression, or not at all. The experimental methods are for the default pool.");
        faults.Unless(Learning is null or { Pool: null, Expelled: null }, "Only the default pool has a shared model.");
    }
}

/// <summary>The pool that a canary tries a change in.</summary>
/// <param name="Family">Its hash.</param>
/// <param name="Settings">With the change.</param>
public sealed record TriedPool(string Family, PoolSettings Settings);
