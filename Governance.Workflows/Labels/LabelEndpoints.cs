using Governance.Workflows.Errors;
using Governance.Workflows.Ledger;
using Mesh.Governance.Configurations;
using Mesh.Governance.State;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.Labels;

/// <param name="Id">Of its entry in the ledger; a request names it.</param>
/// <param name="Hash">The value's.</param>
/// <param name="Created">Unix time in seconds.</param>
/// <param name="Used">Whether it allows nothing more.</param>
public sealed record OverrideView(string Id, string Member, string Hash, string Reason, long Created, bool Used)
{
    internal static OverrideView Of(OverrideState state) => new(state.Id, state.Act.Member, state.Act.Hash, state.Act.Reason, state.Act.Created, state.Answer is not null);
}

/// <param name="Promotions">Those that have not ended.</param>
/// <param name="Overrides">Newest first.</param>
public sealed record LabelDecisions(IReadOnlyList<Promotion> Promotions, IReadOnlyList<OverrideView> Overrides);

/// <param name="Answer">SHA-256 of the id of the answer that it is used for.</param>
public sealed record OverrideUseRequest(string Id, string Hash, string Answer);

/// <summary>What people decided about single values.</summary>
internal static class LabelEndpoints
{
    /// <summary>
    /// Routers alone ask for it, by their sidecars. They forward nothing that is not below <c>/governance</c> or <c>/ledger</c>, so nobody uses up another's override.
    /// </summary>
    public const string UsePath = "/labels/overrides/use";

    public static void MapLabels(this IEndpointRouteBuilder app)
    {
        var group = app.MapGroup("/governance").WithTags("Labels");
        group.MapGet("labels", ListAsync).WithSummary("Lists the promoted values and the latest overrides.").Refuses();
        group.MapPost("overrides", AllowAsync).AcceptsNote().WithSummary("Allows one use of a blocked text. Requires the role approver, oncall or admin.").Refuses();
        app.MapPost(UsePath, UseAsync).ExcludeFromDescription();
    }

    private static async Task<Ok<LabelDecisions>> ListAsync(GovernanceLedger ledger, TimeProvider time, CancellationToken cancellationToken)
    {
        var state = await ledger.RefreshAsync(cancellationToken);
        var now = time.GetUtcNow().ToUnixTimeSeconds();
        return TypedResults.Ok(new LabelDecisions(
            [.. state.Configuration!.Promotions.Where(p => now < p.Until)], [.. state.Overrides.Values.OrderByDescending(o => o.Index).Select(OverrideView.Of)]));
    }

    private static async Task<Ok<OverrideView>> AllowAsync(HttpRequest request, OverrideOffice office, CancellationToken cancellationToken) =>
        TypedResults.Ok(OverrideView.Of(await office.AllowAsync(await Notes.ReadAsync(request), cancellationToken)));

    private static async Task<Ok<OverrideView>> UseAsync(OverrideUseRequest use, OverrideOffice office, CancellationToken cancellationToken) =>
        TypedResults.Ok(OverrideView.Of(await office.UseAsync(use.Id, use.Hash, use.Answer, cancellationToken)));
}
