using Governance.Workflows.Ledger;
using Governance.Workflows.Notifications.Messages;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;

namespace Governance.Workflows.Notifications;

/// <summary>What a receiver is still owed at one moment.</summary>
/// <param name="Due">Oldest first.</param>
/// <param name="NextReminder">When the next one becomes due, unix ms; null: never.</param>
internal sealed record Backlog(IReadOnlyList<Milestone> Due, long? NextReminder)
{
    /// <param name="committed">Later entries may never count, so nobody hears of them.</param>
    /// <param name="reminder">How long a vote waits before its reminder, but at most half of its time.</param>
    /// <param name="now">Unix ms.</param>
    public static Backlog Of(LedgerView view, long committed, DeliveryState state, TimeSpan reminder, long now)
    {
        var settled = state.Settled.ToHashSet();
        var reminders = Reminders(view.State, reminder).Where(one => StillWaits(one.Waiting, now)).Where(IsOwed).ToArray();
        var due = view.Milestones.Recent.Where(one => one.Index >= state.Cursor).Where(IsOwed).Concat(reminders.Where(one => one.Time <= now));
        return new([.. due.OrderBy(one => one.Time)], reminders.Where(one => one.Time > now).Min(one => (long?)one.Time));

        bool IsOwed(Milestone one) => one.Index < committed && one.Time >= state.Since && !settled.Contains(Wording.IdOf(one));
    }

    /// <summary>The state with one more message settled. The cursor moves as far as it can, and what it covers is forgotten.</summary>
    public static DeliveryState Settle(LedgerView view, DeliveryState state, string id)
    {
        var settled = state.Settled.Append(id).ToHashSet();
        var mine = view.Milestones.Recent.Where(one => one.Index >= state.Cursor && one.Time >= state.Since).ToArray();
        var cursor = mine.FirstOrDefault(one => !settled.Contains(Wording.IdOf(one)))?.Index ?? view.State.Size;
        var uncovered = mine.Where(one => one.Index >= cursor).Concat(Reminders(view.State, TimeSpan.Zero));
        var batches = state.Batches with { Waiting = [.. state.Batches.Waiting.Where(one => Wording.IdOf(one) != id)] };
        return state with { Cursor = cursor, Settled = [.. uncovered.Select(Wording.IdOf).Where(settled.Contains)], Batches = batches };
    }

    private static IEnumerable<Reminder> Reminders(GovernanceState state, TimeSpan after) =>
        from hash in state.Unfinished
        let proposal = state.Proposals[hash]
        where proposal.Status == ProposalStatus.Open
        let due = proposal.Received + Math.Min((long)after.TotalMilliseconds, (proposal.Deadline - proposal.Received) / 2)
        select new Reminder(new ProposalMilestone(proposal.Index, due, proposal, state.Tally(proposal), state.Configuration!));

    /// <summary>A major proposal with all its votes stays open for its review, but waits for nobody.</summary>
    private static bool StillWaits(ProposalMilestone open, long now) => open.Tally.Standing == Standing.Open && now < open.Proposal.Deadline;
}
