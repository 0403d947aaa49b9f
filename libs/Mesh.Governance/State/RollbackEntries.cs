using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>The rollback of one change, which keeps all later ones.</summary>
public static class RollbackEntries
{
    /// <summary>The operation that undoes a proposal. <see cref="GovernanceState.ChangeOf"/> tells whether it still can.</summary>
    /// <exception cref="ActRefusedException">The proposal is not in effect, or its kind cannot be undone.</exception>
    public static Rollback Of(GovernanceState state, string hash)
    {
        var proposal = state.Find(hash);
        var applied = state.History.Find(change => change.Proposal == hash);
        var fault = proposal switch
        {
            { Act.Operation: AddChecks or RemoveChecks } => "Checks have no rollback. Add or remove the set with `mesh checks`.",
            { Act.Operation: var operation } when !Change.IsDeployable(operation) => "It changed no setting, so there is nothing to undo.",
            { Status: ProposalStatus.Open or ProposalStatus.Approved } => "It has not taken effect. Its proposer can withdraw it.",
            { Status: ProposalStatus.Deploying } => "A canary is still trying it. Wait for the result, or halt the mesh to end it now.",
            _ when applied?.UndoneBy is { } by => state.Proposals.ContainsKey(by)
                ? $"It was already undone by {by[..8]}. A rollback of that one brings it back."
                : "It was already undone by a halt. Propose it again to bring it back.",
            { Status: not ProposalStatus.Promoted } => "It is not in effect, so there is nothing to undo.",
            { Act.Operation: LiftDomain } => "Only a rejected proposal makes a domain read-only, so lifting that cannot be undone.",
            { Act.Operation: SetFleetFormat } => "A fleet's format cannot be lowered. Revoke the fleet and admit it again.",
            _ => applied is null ? $"Only the last {GovernanceState.MostHistory} changes can be undone. Propose the old values." : null,
        };
        Require(fault is null, ActCode.Invalid, fault!);
        return proposal.Act.Operation switch
        {
            Rollback earlier => new(hash, earlier.Original, proposal.Tier, !earlier.Restores),
            EndTrial end => new(hash, state.Find(end.Proposal).Act.Operation, proposal.Tier, Restores: true),
            var operation => new(hash, operation, proposal.Tier, Restores: false),
        };
    }

    internal static Change ChangeOf(GovernanceState state, Rollback rollback)
    {
        Require(Json(rollback) == Json(Of(state, rollback.Proposal)), ActCode.Invalid, "The rollback misstates the change that it undoes.");
        var since = state.History.SkipWhile(change => change.Proposal != rollback.Proposal).ToArray();
        var (undone, now) = (since[0], state.Governed);
        var revert = new Revert(undone.Before, undone.After, now);
        // Also a value that was changed and changed back: people have chosen it since.
        var later = since[1..].LastOrDefault(change => change.UndoneBy is null && !Cancels(change, since)
            && revert.Overlaps(new(change.Before, change.After, change.After)));
        Require(later is null, ActCode.Invalid,
            $"The later change {later?.Proposal[..8]} has set the same values. Roll that one back first, or propose other values.");
        Require(!revert.IsOverwritten, ActCode.Invalid, "Its values have changed since. Propose the values that you want.");
        var after = revert.Result;
        Require(after.Nodes.Count > 0, ActCode.Invalid, "It would remove the last node. Admit another first.");
        if (!after.Members.SequenceEqual(now.Members))
            MemberChanges.Governable(after);
        if (now.Canary is { } canary && new Revert(undone.Before, undone.After, now with { Routing = canary.Routing }) is var tried)
            after = after with { Canary = canary with { Routing = tried.Result.Routing } };
        return Change.Checked(rollback, now, _ => after, isReplay: false);
    }

    /// <summary>What the change at <paramref name="earliest"/> found, less what was rolled back since, which stays undone.</summary>
    internal static MeshConfiguration FoundBy(GovernanceState state, int earliest)
    {
        var since = state.History.Skip(earliest).ToArray();
        var kept = since.Where(change => change.Operation is Rollback { Restores: false } && !Cancels(change, since))
            .Aggregate(since[0].Before, (found, rollback) => new Revert(rollback.After, rollback.Before, found).Result);
        // A halt cannot be refused.
        return ConfigurationCheck.Faults(kept).Count == 0 ? kept : since[0].Before;
    }

    /// <summary>Whether it only takes back one of these, so that the two together changed nothing.</summary>
    private static bool Cancels(AppliedChange change, AppliedChange[] others) =>
        change.Operation is Rollback { Restores: false } or EndTrial && others.Any(other => other.UndoneBy == change.Proposal);

    private static string Json(Operation operation) => JsonSerializer.Serialize(operation, GovernanceJson.Default.Operation);
}
