using System.Text.Json;
using Governance.Workflows.Errors;
using Governance.Workflows.Ledger;
using Governance.Workflows.Proposals;
using Mesh.Contracts.Texts;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Governance.Tiers;
using Mesh.Ledger.Entries;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.DryRuns;

public sealed record DryRunRequest(JsonElement Operation);

/// <param name="Refused">Why it could not be proposed now; null: it could.</param>
public sealed record DryRun(
    Tier Tier, Domain Domain, bool HasCanary, MeshConfiguration? Before, MeshConfiguration? After,
    IReadOnlyList<FieldChange> Diff, BlastRadius? BlastRadius, string? Refused,
    string? Warning = null);

/// <summary><c>POST /governance/dry-run</c>: what an operation would change, with nothing signed and nothing written.</summary>
internal static class DryRunEndpoint
{
    public static void MapDryRun(this IEndpointRouteBuilder app) =>
        app.MapPost("/governance/dry-run", RunAsync).WithTags("Proposals")
            .WithSummary("Shows what an operation would change, with the joined machines unless machines=false.").Refuses();

    private static async Task<Ok<DryRun>> RunAsync(
        DryRunRequest request, GovernanceLedger ledger, ProposalScreening screening, bool? machines, CancellationToken cancellationToken)
    {
        var operation = Read(request.Operation);
        var row = TierTable.Of(operation);
        var state = await ledger.RefreshAsync(cancellationToken);
        try
        {
            if (state.IsHalted)
                throw new ActRefusedException(ActCode.Halted, $"The mesh is halted: {state.Halts.Values.First().Act.Reason}");
            if (state.Locked.TryGetValue(row.Domain, out var rejected))
                throw new ActRefusedException(ActCode.DomainReadOnly, $"The domain is read-only because the proposal {rejected} was rejected.");
            var change = state.ChangeOf(operation);
            var warning = await screening.ScreenAsync(change, cancellationToken);
            var (before, after) = (Shown(change.Before), Shown(change.After));
            return TypedResults.Ok(new DryRun(row.Tier, row.Domain, TierTable.NeedsCanary(change.Operation), before, after, change.Diff, change.BlastRadius, null, warning));
        }
        catch (ActRefusedException refused)
        {
            return TypedResults.Ok(new DryRun(row.Tier, row.Domain, row.HasCanary, Shown(state.Configuration!), null, [], null, refused.Message));
        }

        MeshConfiguration Shown(MeshConfiguration configuration) => configuration.Shown(machines);
    }

    private static Operation Read(JsonElement json)
    {
        try
        {
            Secrecy.Check(CanonicalJson.Of(json));
            return json.Deserialize(GovernanceJson.Default.Operation) ?? throw new JsonException("It is null.");
        }
        catch (Exception fault) when (fault is JsonException or NotSupportedException or FormatException)
        {
            throw new ActRefusedException(ActCode.Invalid, $"Invalid operation: {JsonFault.Of(fault, json.GetRawText())}");
        }
    }
}
