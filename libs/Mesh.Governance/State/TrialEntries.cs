using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>The end of a trial. People approved it together with the trial, so it can only put back what that one changed.</summary>
internal static class TrialEntries
{
    /// <param name="time">Of the entry that proposes it, unix ms.</param>
    public static void RequireAllowed(GovernanceState state, EndTrial end, string proposer, long time)
    {
        var owner = state.Find(end.Proposal).Act.Proposer;
        Require(proposer == owner, ActCode.WrongRole, $"Only '{owner}' can end this trial without a vote.");
        Require(time - InForce(state, end).Time <= EndTrial.MaxDays * 86_400_000L, ActCode.Late,
            $"The trial took effect more than {EndTrial.MaxDays} days ago. Undoing it needs a vote now.");
        Require(state.Unfinished.All(hash => state.Find(hash).Act.Operation != end), ActCode.Invalid, "The trial is already being ended.");
    }

    public static Change ChangeOf(GovernanceState state, EndTrial end, bool isReplay)
    {
        var (trial, now) = (InForce(state, end), state.Governed);
        // Also a setting that was changed and changed back: people have chosen its value since.
        var later = state.History.Where(change => change.Index > trial.Index && change is { UndoneBy: null, Operation: not EndTrial })
            .SelectMany(change => TrialSetting.Between(change.Before, change.After)).Concat(TrialSetting.Between(trial.After, now));
        var changed = TrialSetting.Between(trial.Before, trial.After).Select(s => s.Name).Intersect(later.Select(s => s.Name)).ToArray();
        Require(changed.Length == 0, ActCode.Invalid,
            $"A later vote has changed {string.Join(", ", changed)}. Undoing the trial needs a vote now.");
        return Change.Checked(end, now, configuration => TrialSetting.Repeat(configuration, trial.After, trial.Before), isReplay);
    }

    /// <summary>A halt goes back to what the change at <paramref name="earliest"/> found. Trials that have ended since stay ended.</summary>
    public static MeshConfiguration KeepEnded(GovernanceState state, int earliest, MeshConfiguration restored)
    {
        var since = state.History.Skip(earliest).ToArray();
        var kept = since.Where(change => change.Operation is EndTrial end && since.All(other => other.Proposal != end.Proposal))
            .Aggregate(restored, (configuration, end) => TrialSetting.Repeat(configuration, end.Before, end.After));
        // A halt cannot be refused.
        return LegacyForm.Fits(kept) ? kept : restored;
    }

    private static AppliedChange InForce(GovernanceState state, EndTrial end)
    {
        var proposal = state.Find(end.Proposal);
        Require(proposal.Act.Trial, ActCode.Invalid, "That proposal was not a trial. Undoing it needs a vote.");
        Require(proposal.Status == ProposalStatus.Promoted, ActCode.Invalid,
            $"The trial is not in force: it is {proposal.Status.ToString().ToLowerInvariant()}.");
        return state.History.Find(change => change.Proposal == end.Proposal) ?? throw new ActRefusedException(
            ActCode.Late, $"{GovernanceState.MostHistory} changes have followed the trial. Undoing it needs a vote now.");
    }
}
