using Governance.Workflows.Errors;
using Governance.Workflows.Ledger;
using Mesh.Governance.Acts;
using Mesh.Governance.State;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.Audits;

/// <param name="Expert">One that answered otherwise than the model that it declares.</param>
/// <param name="Entry">The id of the ledger's entry that says so.</param>
public sealed record BreachView(string Expert, string Entry);

/// <param name="Reports">The last one of each router.</param>
/// <param name="Breaches">Until people release the expert.</param>
/// <param name="Rulings">People's newest ones on disputes, newest first.</param>
/// <param name="Seeds">Of each router: the seed that it is committed to, and how many it has lost.</param>
public sealed record AuditRecords(IReadOnlyList<AuditReport> Reports, IReadOnlyList<BreachView> Breaches, IReadOnlyList<RecordedRuling> Rulings, IReadOnlyList<RouterSeeds> Seeds);

/// <summary><c>/governance/audits</c>: what routers tell of experts' answers, and how people rule on disputes.</summary>
internal static class AuditEndpoints
{
    private const int MostListed = 20;

    public static void MapAudits(this IEndpointRouteBuilder app)
    {
        var group = app.MapGroup("/governance/audits").WithTags("Audits");
        group.MapPost("", RecordAsync).AcceptsNote().WithSummary("Records an audit report signed by a router. Returns once it is committed.").Refuses();
        group.MapPost("replicas", RecordReplicaAsync).AcceptsNote()
            .WithSummary("Records the report of a router fleet's replica, in one entry with others. Returns once it is committed.").Refuses();
        group.MapPost("seed", SeedAsync).AcceptsNote().WithSummary("Gives a router fleet's replica the fleet's secret audit seed.").Refuses();
        group.MapGet("", ListAsync).WithSummary("Lists each router's last report and lost seeds, the experts that failed audits, and the latest rulings on disputes.").Refuses();
        group.MapPost("rulings", RuleAsync).AcceptsNote().WithSummary("Records a ruling on a dispute. Requires the role approver, oncall or admin.").Refuses();
    }

    private static async Task<Ok<AuditReport>> RecordAsync(HttpRequest request, AuditRecorder recorder, CancellationToken cancellationToken) =>
        TypedResults.Ok(await recorder.RecordAsync(await Notes.ReadAsync(request), cancellationToken));

    private static async Task<Ok<BatchPlace>> RecordReplicaAsync(HttpRequest request, AuditRecorder recorder, CancellationToken cancellationToken) =>
        TypedResults.Ok(await recorder.RecordReplicaAsync(await Notes.ReadAsync(request), cancellationToken));

    private static async Task<Ok<FleetSeed>> SeedAsync(HttpRequest request, FleetAudits fleets, CancellationToken cancellationToken) =>
        TypedResults.Ok(await fleets.SeedAsync(await Notes.ReadAsync(request), cancellationToken));

    private static async Task<Ok<RecordedRuling>> RuleAsync(HttpRequest request, RulingRecorder recorder, CancellationToken cancellationToken) =>
        TypedResults.Ok(await recorder.RecordAsync(await Notes.ReadAsync(request), cancellationToken));

    private static async Task<Ok<AuditRecords>> ListAsync(GovernanceLedger ledger, CancellationToken cancellationToken)
    {
        var state = await ledger.RefreshAsync(cancellationToken);
        return TypedResults.Ok(new AuditRecords(
            [.. state.Audits.Values.OrderBy(r => r.Router, StringComparer.Ordinal)],
            [.. state.Breaches.OrderBy(b => b.Key, StringComparer.Ordinal).Select(b => new BreachView(b.Key, b.Value))],
            [.. state.Rulings.TakeLast(MostListed).Reverse()],
            [.. state.Seeds.Values.OrderBy(s => s.Router, StringComparer.Ordinal)]));
    }
}
