using System.Collections.Immutable;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;
using Mesh.Ledger.Entries;

namespace Governance.Workflows.Ledger;

/// <summary>Something in the ledger that people should hear of.</summary>
/// <param name="Index">Of its entry. One entry can cause several.</param>
/// <param name="Time">Of its entry, unix ms.</param>
internal abstract record Milestone(long Index, long Time);

/// <summary>A proposal began to wait for votes, or ended.</summary>
/// <param name="Proposal">As it was after the entry.</param>
/// <param name="Basis">The configuration to which its operation applies.</param>
internal sealed record ProposalMilestone(long Index, long Time, ProposalState Proposal, Tally Tally, MeshConfiguration Basis) : Milestone(Index, Time);

internal sealed record HaltMilestone(long Index, long Time, HaltState Halt) : Milestone(Index, Time);

/// <param name="Remaining">Halts that go on.</param>
internal sealed record ResumeMilestone(long Index, long Time, string Note, MeshConfiguration Basis, int Remaining) : Milestone(Index, Time);

/// <summary>The newest milestones, oldest first. They follow from the entries alone, so every start finds the same.</summary>
/// <param name="Unexplained">Proposals that were rolled back. The report that says why is a later entry.</param>
/// <param name="Forgotten">The newest one that no longer fits.</param>
internal sealed record Milestones(ImmutableList<Milestone> Recent, ImmutableHashSet<string> Unexplained, Milestone? Forgotten = null)
{
    public const int MaxCount = 1000;

    public static Milestones None { get; } = new([], []);

    /// <param name="entry">The one that led from <paramref name="before"/> to <paramref name="after"/>.</param>
    public Milestones After(LedgerEntry entry, GovernanceState before, GovernanceState after)
    {
        if (entry.Type == EntryTypes.Halt)
            return With(new HaltMilestone(before.Size, entry.Time, after.Halts.Values.Single(halt => halt.Index == before.Size)));
        if (entry.Type == EntryTypes.Resume)
            return With(new ResumeMilestone(before.Size, entry.Time, entry.Body.GetProperty("note").GetString()!, after.Configuration!, after.Halts.Count));
        if (before.Proposals == after.Proposals)
            return this;
        var next = this;
        foreach (var hash in Concerned(entry, before))
        {
            if (!after.Proposals.TryGetValue(hash, out var proposal))
                continue;
            var isChanged = proposal.Status != before.Proposals.GetValueOrDefault(hash)?.Status;
            if (isChanged && entry.Id == EntryIds.Configuration(Stage.Undone, hash))
                next = next with { Unexplained = next.Unexplained.Add(hash) };
            else if (isChanged ? IsNews(proposal, entry) : entry.Type == EntryTypes.Report && Unexplained.Contains(hash))
            {
                var basis = before.History.Find(change => change.Proposal == hash)?.Before ?? before.Configuration!;
                next = (next with { Unexplained = next.Unexplained.Remove(hash) })
                    .With(new ProposalMilestone(before.Size, entry.Time, proposal with { Note = null }, before.Tally(proposal), basis));
            }
        }
        return next;
    }

    /// <summary>An entry's id names its proposal. A new configuration can also undo the canary and earlier changes.</summary>
    private static IEnumerable<string> Concerned(LedgerEntry entry, GovernanceState before)
    {
        var named = entry.Id.Split('/').Skip(1).Take(1);
        return entry.Type != EntryTypes.Configuration ? named
            : named.Concat(before.History.Select(change => change.Proposal)).Append(before.Configuration!.Canary?.Proposal).OfType<string>().Distinct();
    }

    private static bool IsNews(ProposalState proposal, LedgerEntry entry) => proposal.Status switch
    {
        ProposalStatus.Open => true,
        // An approval is the outcome only of what changes no configuration, and only if people voted.
        ProposalStatus.Approved => proposal.IsClosed && entry.Type == EntryTypes.Decision,
        // The trial's rollback says it.
        ProposalStatus.Promoted => proposal.Act.Operation is not EndTrial,
        _ => proposal.IsClosed,
    };

    private Milestones With(Milestone milestone) =>
        Recent.Count < MaxCount ? this with { Recent = Recent.Add(milestone) } : this with { Recent = Recent.RemoveAt(0).Add(milestone), Forgotten = Recent[0] };
}
