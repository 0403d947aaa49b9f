using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Features.Governance.Canary;
using Mesh.Governance.Configurations;
using Mesh.Governance.Phases;
using Mesh.Governance.Tiers;

namespace Mesh.Features.Governance.Routing;

/// <summary>
/// What a pool answers with: its own settings, and over them the newest configuration that can be used. One that is out of range is refused as a whole; a
/// gate file that is not here yet leaves the old one in place, and a candidate is not tried before all it needs is here.
/// </summary>
public sealed partial class RoutingSource
{
    private readonly EnsembleOptions _own;
    private readonly GateModel? _gate;
    private readonly CanaryMeter _meter;
    private readonly ILogger<RoutingSource> _log;
    private MeshRouting _current;
    private long _applied;

    /// <param name="own">The settings and gate of the pool.</param>
    public RoutingSource(RoutingSnapshot own, CanaryMeter meter, ILogger<RoutingSource> log)
    {
        (_own, _gate, _meter, _log) = (own.Options, own.GateModel, meter, log);
        _current = Ungoverned;
    }

    public MeshRouting Current => Volatile.Read(ref _current);

    /// <summary>Why the newest configuration, or its candidate, is not in use; null when it is.</summary>
    public string? Fault { get; private set; }

    public long Applied => Volatile.Read(ref _applied);

    private MeshRouting Ungoverned => new(0, new(_own, _gate, ExpertFilter.All, null, []), null, null, new TierPolicy().PhaseThresholds);

    /// <summary>Takes over a configuration, or goes back to the router's own settings.</summary>
    /// <param name="gateOf">The gate file of that hash, where it is here.</param>
    /// <param name="hasPool">Whether the shared model of that hash is here.</param>
    /// <param name="hidden">Experts that neither side may meet.</param>
    public void Apply(
        MeshConfiguration? configuration, PoolKey pool, Func<string, GateModel?> gateOf, Func<string, bool> hasPool,
        IReadOnlyList<ExpertId>? hidden = null)
    {
        configuration = configuration?.For(pool.Family, pool.IsDefault);
        var fault = (string?)null;
        var next = configuration is null ? Ungoverned : Read(configuration, gateOf, out fault);
        var hasPools = PoolsOf(configuration).All(hasPool);
        if (!hasPools)
            next = next with { Candidate = null };
        if (fault is not null && fault != Fault)
            LogRefused(configuration!.Version, fault);
        Fault = fault;
        _meter.Follow(next.Candidate is null ? null : next.Canary!.Proposal);
        if (hidden is { Count: > 0 })
            next = next with { Control = next.Control.Without(hidden), Candidate = next.Candidate?.Without(hidden) };
        Volatile.Write(ref _current, next with { Pool = pool });
        if (fault is null && hasPools && (configuration?.Gates() ?? []).All(gate => gateOf(gate) is not null))
            Volatile.Write(ref _applied, next.Version);
    }

    /// <summary>
    /// A vote outlasts a change of models, such as from the tiny experts to a preset. A gate for other tokens says nothing, so the router's own counts while it fits.
    /// </summary>
    /// <param name="tokenizer">Of the experts that answer; null: none does.</param>
    public GateModel? GateFor(ArmRouting side, string? tokenizer) =>
        tokenizer is null || side.Gate?.Tokenizer == tokenizer ? side.Gate : _gate?.Tokenizer == tokenizer ? _gate : null;

    /// <summary>The hashes of both sides' shared models.</summary>
    public static string[] PoolsOf(MeshConfiguration? configuration) =>
        [.. new[] { configuration?.Routing.Learning?.Pool, configuration?.Canary?.Routing.Learning?.Pool }.OfType<string>()];

    private MeshRouting Read(MeshConfiguration configuration, Func<string, GateModel?> gateOf, out string? fault)
    {
        var (routing, canary) = (configuration.Routing, configuration.Canary);
        fault = Describe(routing);
        if (fault is not null)
            return Current;
        // Nobody of the control meets an expert that is only tried.
        var tried = canary?.Routing.Experts.Admitted.Select(s => s.Id).Except(routing.Experts.Admitted.Select(s => s.Id)) ?? [];
        var control = new ArmRouting(
            routing.Ensemble.Over(_own), GateOf(routing.Gate, gateOf, otherwise: Current.Control.Gate), FilterOf(routing.Experts, tried), routing.Phase, [], routing.Learning);
        return new(configuration.Version, control, canary is null ? null : Candidate(canary, routing, gateOf, ref fault), canary, configuration.Policy.PhaseThresholds)
        {
            ChangesExperts = canary is not null && canary.Routing.Experts != routing.Experts,
        };
    }

    private ArmRouting? Candidate(CanarySettings canary, RoutingSettings control, Func<string, GateModel?> gateOf, ref string? fault)
    {
        fault = Describe(canary.Routing);
        var gate = GateOf(canary.Routing.Gate, gateOf, otherwise: null);
        if (fault is not null || (gate is null && canary.Routing.Gate is not null))
            return null;
        var brings = canary.Routing.Experts.Admitted.Select(s => s.Id).Except(control.Experts.Admitted.Select(s => s.Id));
        return new(canary.Routing.Ensemble.Over(_own), gate, FilterOf(canary.Routing.Experts, []), canary.Routing.Phase, [.. brings], canary.Routing.Learning);
    }

    /// <param name="otherwise">While it is not here.</param>
    private GateModel? GateOf(string? hash, Func<string, GateModel?> gateOf, GateModel? otherwise) => hash is null ? _gate : gateOf(hash) ?? otherwise;

    private static ExpertFilter FilterOf(ExpertSettings experts, IEnumerable<ExpertId> tried) => new(null, [.. experts.Removed, .. tried], barred: experts.Quarantined);

    /// <summary>What is out of range, as sentences; null when all is well.</summary>
    private static string? Describe(RoutingSettings routing)
    {
        IEnumerable<string> phase = routing.Phase is null or (>= 0 and <= PhaseTable.Last) ? [] : [$"The phase is {routing.Phase}; it must be 0 to {PhaseTable.Last}."];
        return string.Join(" ", ConfigurationCheck.Faults(routing.Ensemble).Concat(phase)) is { Length: > 0 } text ? text : null;
    }

    [LoggerMessage(LogLevel.Error, "Version {Version} of the configuration was not applied; the previous one stays in use: {Fault}")]
    private partial void LogRefused(long version, string fault);
}
