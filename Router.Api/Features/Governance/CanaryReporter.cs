using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Governance.Canaries;
using Mesh.Governance.Http;
using Mesh.Pools.Experts;
using Router.Api.Features.Governance.Routing;

namespace Router.Api.Features.Governance;

/// <summary>What governance hears of a canary. One whose new expert is refused gets no session, and would end after all its time with "too little traffic".</summary>
internal sealed class CanaryReporter(MeshSessions pool, IExpertDirectory experts) : ICanaryReport
{
    public JsonNode? Report() =>
        pool.Meter.Read() is { } report ? JsonSerializer.SerializeToNode(report with { Refusal = RefusalOf(report.Proposal) }, CanaryJson.Default.CanaryReport) : null;

    private string? RefusalOf(string proposal)
    {
        if (pool.Routing.Current is not { Candidate: { } candidate, Canary: { } canary } || canary.Proposal != proposal)
            return null;
        // Until the registry has followed, the name may still be that of the catalogue's expert.
        var brought = canary.Routing.Experts.Admitted.Where(spec => candidate.Brings.Contains(spec.Id) && experts.SpecOf(spec.Id) == spec).Select(spec => spec.Id).ToArray();
        return experts.List().FirstOrDefault(e => e.State == ExpertState.Refused && brought.Contains(e.Id)) is { } refused
            ? $"The expert '{refused.Id}' was refused: {refused.Reason}"
            : null;
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, IgnoreReadOnlyProperties = true)]
[JsonSerializable(typeof(CanaryReport))]
internal sealed partial class CanaryJson : JsonSerializerContext;
