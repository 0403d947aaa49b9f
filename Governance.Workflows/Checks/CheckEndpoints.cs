using Governance.Workflows.Ledger;
using Mesh.Governance.Acts;
using Mesh.Governance.Checks;
using Mesh.Governance.Operations;
using Mesh.Ledger.Artifacts;

namespace Governance.Workflows.Checks;

/// <summary><c>GET /governance/checks</c>: the sets that members have added. Proposals change them, and their questions are artifacts.</summary>
internal static class CheckEndpoints
{
    public static void MapChecks(this IEndpointRouteBuilder app) => app
        .MapGet("/governance/checks", async (GovernanceLedger ledger, CancellationToken cancellationToken) =>
            TypedResults.Ok(new CheckSets((await ledger.RefreshAsync(cancellationToken)).Checks)))
        .WithTags("Proposals").WithSummary("Lists the members' sets of checks, on which changes are tried.");

    /// <summary>The ledger sees only a hash. A set that no router can read would stop every later change.</summary>
    /// <exception cref="ActRefusedException">The operation adds checks whose file is missing or is not what it says.</exception>
    public static async Task RequireUploadedAsync(Operation operation, ArtifactStore artifacts, CancellationToken cancellationToken)
    {
        if (operation is SetGate({ } gate, _) && ArtifactStore.IsName(gate) && await artifacts.GetAsync(gate, cancellationToken) is null)
            throw new ActRefusedException(ActCode.NotFound, $"There is no gate file {gate}. Upload it first.");
        if (operation is not AddChecks add || !ArtifactStore.IsName(add.Hash))
            return;
        var bytes = await artifacts.GetAsync(add.Hash, cancellationToken)
            ?? throw new ActRefusedException(ActCode.NotFound, $"There is no artifact {add.Hash}. Upload the checks first.");
        try
        {
            if (CheckFile.Read(bytes).Count is var count && count != add.Questions)
                throw new ActRefusedException(ActCode.Invalid, $"The file of checks has {count} questions, not {add.Questions}.");
        }
        catch (InvalidDataException fault)
        {
            throw new ActRefusedException(ActCode.Invalid, fault.Message);
        }
    }
}
