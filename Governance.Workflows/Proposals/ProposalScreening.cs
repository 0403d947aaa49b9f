using Governance.Workflows.Ledger;
using Governance.Workflows.Nodes;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Operations;

namespace Governance.Workflows.Proposals;

/// <summary>Refuses new proposals that change nothing or name nothing real. The ledger cannot, since old ones must replay.</summary>
internal sealed class ProposalScreening(GovernanceLedger ledger, MeshNodes nodes, IMeshNode node, TimeProvider time)
{
    /// <returns>A warning if a router did not answer. It is no refusal, so that a leaked key can still be revoked.</returns>
    /// <exception cref="ActRefusedException">The message says what is wrong.</exception>
    public async Task<string?> ScreenAsync(Change change, CancellationToken cancellationToken)
    {
        var (operation, now) = (change.Operation, change.Before);
        if (FaultOf(change) is { } fault)
            throw new ActRefusedException(ActCode.Invalid, fault);
        if (!NamedThing.In(operation, now).Any())
            return null;
        var request = new CheckRequest(now.Mesh, node.Name, operation, now.Version, time.GetUtcNow().ToUnixTimeSeconds());
        var answers = await nodes.FindMissingAsync(node.Sign(SignedAct.TextOf(request))!.ToString(), cancellationToken);
        // Routers may differ in their models and keys, so one that knows the names is enough.
        return answers.Contains("") ? null
            : answers is [] || answers.Contains(null) ? "A router could not confirm the names in this change. Check their spelling."
            : throw new ActRefusedException(ActCode.Invalid, answers[0]!);
    }

    private string? FaultOf(Change change)
    {
        // A router that has left may still have its sums in the shared model.
        var contributors = ledger.View.Witnesses.SelectMany(set => set.Nodes).Select(one => one.SpeaksFor)
            .Concat(change.Before.Routers.Select(router => router.SpeaksFor));
        return change.Operation switch
        {
            LiftDomain lift => ledger.State.Locked.ContainsKey(lift.Domain) ? null : "That domain is not read-only.",
            ExpelFromPool(var member, _) when !contributors.Contains(member) =>
                $"No router contributes as '{member}'.{Spelling.Hint(contributors, member)}",
            // A list in another order is another configuration, but has no difference.
            not EndTrial when change.IsDeployed && change.Diff.Count == 0 => Change.Nothing,
            _ => null,
        };
    }
}
