using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Features.Governance.Routing;
using Mesh.Governance.Canaries;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Mesh.Features.Governance;

/// <summary>
/// What governance hears of a canary: the figures of the pool that it runs in, and how to ask that pool. A canary that can get no session says why at once, or it
/// would end after all its time with "too little traffic".
/// </summary>
public sealed class CanaryReporter(PoolGovernance governance, ModelDirectory models, ExpertDirectory experts, TrialLoad load) : ICanaryReport
{
    public JsonNode? Report() => Read() is { } report ? JsonSerializer.SerializeToNode(report, CanaryJson.Default.CanaryReport) : null;

    private CanaryReport? Read()
    {
        var (decisions, pool) = (governance.Decisions, governance.Tried);
        if (governance.Of(pool ?? models.Default).Meter.Read() is not { } report || decisions.Configuration?.Canary is not { } canary || canary.Proposal != report.Proposal)
            return null;
        if (decisions.Subject is { } expert)
            return OfExpert(report, expert, decisions.Brought, pool);
        if (pool is null || (pool != models.Default && governance.SampleOf(pool).Length == 0))
            return experts.IsStarting ? report : report with { Refusal = $"No model of the pool {PoolSettings.Short(canary.Pool!.Family)} can answer." };
        return report with { Refusal = GateRefusal(decisions, pool), Target = pool == models.Default ? null : new(ModelDirectory.Mixture, governance.SampleOf(pool)) };
    }

    /// <param name="brought">Null: the expert is removed, released or replaced.</param>
    private CanaryReport OfExpert(CanaryReport report, ExpertId expert, ExpertSpec? brought, ModelPool? pool)
    {
        var progress = load.Of(report.Proposal);
        // Until the table has followed, the name may still be that of the catalogue's expert.
        var status = brought is null || experts.UntunedSpecOf(expert) == brought ? experts.Find(expert) : null;
        report = report with { DownloadSeconds = progress.Download.TotalSeconds };
        if (brought is not null && status is { State: ExpertState.Refused } or { IsAway: true })
            return report with { Refusal = $"The expert '{expert}' was refused: {status.Reason}" };
        if (experts.SpecOf(expert) is { ReplicaOf: { } first } && governance.Decisions.Configuration?.Canary?.Routing.Experts.Removed.Contains(expert) == true)
            return report with { Refusal = $"'{expert}' is a replica of '{first}'. To have fewer, run `mesh propose replicas {first} NUMBER`." };
        // It is in no mixture then, which must not count as a pass.
        if (brought is not null && (experts.IsOffline(expert) || governance.Decisions.Configuration!.Routing.Experts.Quarantined.Contains(expert)))
            return report with { Refusal = $"The expert '{expert}' is offline or in quarantine." };
        if (brought is not null && !progress.HasLoaded)
            return report with { Check = new(false, $"The expert '{expert}' is {(status is { IsDownloading: true } ? "being downloaded" : "not loaded yet")}.") };
        // A new expert needs others to be compared with.
        var ensemble = models.List()
            .FirstOrDefault(m => m is { Expert: null, Consensus: null } && m.Members.Count > (brought is null ? 0 : 1) && m.Members.Any(e => e.Id == expert));
        if ((ensemble is not null && pool is not { Tokenizers: null })
            || (brought is null && pool == models.Default && experts.SpecOf(expert) is not { Source.Kind: SourceKind.Server }))
            return report with { Target = ensemble is null or { Name: ModelDirectory.Mixture } ? null : new(ensemble.Name) };
        return report with { Check = new(true, $"The expert '{expert}' {(brought is null ? "" : "was loaded. It ")}is in no mixture, so there are no answers to compare.") };
    }

    private static string? GateRefusal(Decisions decisions, ModelPool pool)
    {
        var (configuration, canary) = (decisions.Configuration!, decisions.Configuration!.Canary!);
        var (before, after) = canary.Pool is { } named
            ? (configuration.Pools?.GetValueOrDefault(named.Family)?.Gate, named.Settings.Gate)
            : (configuration.Routing.Gate, canary.Routing.Gate);
        return after is not null && after != before && decisions.Gates.GetValueOrDefault(after) is { } gate && pool.Fingerprint is { } own && gate.Tokenizer != own
            ? "The gate was trained for a different tokenizer than this pool's experts use. Name its pool with --pool."
            : null;
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, IgnoreReadOnlyProperties = true)]
[JsonSerializable(typeof(CanaryReport))]
public sealed partial class CanaryJson : JsonSerializerContext;
