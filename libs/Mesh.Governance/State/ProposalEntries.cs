using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.Tiers;
using Mesh.Ledger.Entries;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>A proposal's way: proposed, withdrawn or decided, reported on.</summary>
internal static class ProposalEntries
{
    private const int MostSummary = 4000;

    public static GovernanceState Propose(GovernanceState state, LedgerEntry entry)
    {
        var configuration = state.Governed;
        var body = entry.Read(GovernanceJson.Default.ProposalBody);
        var signed = SignedAct.Parse<Proposal>(body.Note).Of(configuration);
        var act = signed.Act;
        entry.RequireId(EntryIds.Proposal(signed.Hash));
        Require(!state.Proposals.ContainsKey(signed.Hash), ActCode.Conflict, "This proposal already exists.");
        Require(state.Unfinished.Count < GovernanceState.MostUnfinished, ActCode.TooLarge,
            $"The limit of {GovernanceState.MostUnfinished} unfinished proposals is reached. Withdraw some.");

        var row = TierTable.Of(act.Operation);
        var proven = AuditEntries.MayQuarantine(state, signed);
        var node = proven ?? RoundEntries.MayPropose(state, signed);
        var proposer = node is null ? signed.SignedBy(act.Proposer, configuration) : new Member(node.Name, node.Key, row.Proposers);
        Require(row.MayPropose(proposer), ActCode.WrongRole,
            $"'{proposer.Name}' may not propose this: it requires the role {string.Join(" or ", row.Proposers).ToLowerInvariant()}.");
        var tier = TierTable.Of(act);
        Require(body.Hash == signed.Hash && body.Tier == tier, ActCode.Invalid, $"The entry must have the proposal's hash {signed.Hash} and the tier {tier}.");
        SignedAct.CheckNotAhead<Proposal>(act.Created, entry.Time / 1000.0);
        Require(entry.Time < act.Deadline * 1000, ActCode.Late, "The proposal's deadline has passed.");
        state.RequireWritable(act.Operation);
        if (row.Tier == Tier.SandboxTest)
            state.RequireRunning();
        if (act.Operation is LiftDomain lift)
            Require(state.Locked.ContainsKey(lift.Domain), ActCode.Invalid, "That domain is not read-only.");
        if (act.Operation is EndTrial end)
            TrialEntries.RequireAllowed(state, end, proposer.Name, entry.Time);
        _ = state.ChangeOf(act.Operation, isReplay: true);
        state.RequireOwnKey(act.Operation);
        RoundEntries.Check(state, act.Operation, isOfGovernance: node is not null);

        var review = tier == Tier.DeployMajor && act.Operation is not EndTrial
            ? (long)Math.Ceiling(configuration.Policy.MajorReviewSeconds * 1000) : 0;
        var proposal = new ProposalState(
            signed.Hash, act, tier, new(proposer.Name, proposer.PublicKey, MemberChanges.SubjectOf(act.Operation)), state.Size, entry.Time,
            Math.Max(act.Created * 1000, entry.Time) + review)
        {
            Note = body.Note,
            IsProven = proven is not null,
        };
        var tally = state.Tally(proposal);
        Require(!tally.IsHopeless, ActCode.NotApproved,
            $"Nobody could approve this: it needs {tally.Needed} approvers other than its proposer and the member it concerns, but there are {tally.Voters}.");
        return tally.Needed > 0 ? state.With(proposal)
            : CheckEntries.Approve(state, proposal with { Status = ProposalStatus.Approved, IsDecided = true }, entry.Time);
    }

    public static GovernanceState Withdraw(GovernanceState state, LedgerEntry entry)
    {
        var signed = SignedAct.Parse<Withdrawal>(entry.Read(GovernanceJson.Default.NoteBody).Note).Of(state.Governed);
        var proposal = state.Find(signed.Act.Proposal);
        entry.RequireId(EntryIds.Withdrawal(proposal.Hash));
        signed.SignedBy(signed.Act.Member, state.Governed);
        Require(signed.Act.Member == proposal.Act.Proposer, ActCode.WrongRole, $"Only '{proposal.Act.Proposer}' can withdraw this proposal.");
        // Else a proposer could escape that a rejection makes the domain read-only.
        var isOpen = proposal.Status == ProposalStatus.Open && state.Tally(proposal).Standing != Standing.Rejected;
        Require(isOpen || proposal is { Status: ProposalStatus.Approved, IsClosed: false }, ActCode.Late,
            $"The proposal is {proposal.Status.ToString().ToLowerInvariant()} and can no longer be withdrawn.");
        return state.With(proposal with { Status = ProposalStatus.Withdrawn });
    }

    public static GovernanceState Decide(GovernanceState state, LedgerEntry entry)
    {
        var body = entry.Read(GovernanceJson.Default.DecisionBody);
        var proposal = state.Find(body.Proposal);
        entry.RequireId(EntryIds.Decision(proposal.Hash));
        Require(body.Reason is null or { Length: <= MostSummary }, ActCode.TooLarge, $"A reason can have at most {MostSummary} characters.");
        Require(!proposal.IsDecided, ActCode.Conflict, "The proposal is already decided.");
        if (state.OutcomeAt(proposal, entry.Time) != body.Outcome)
            throw Premature(state, proposal, body.Outcome, entry.Time);
        // By the operation's own tier: text from outside must not close a domain by being rejected.
        if (body.Outcome == Outcome.Rejected && TierTable.Of(proposal.Act.Operation) is { Tier: Tier.DeployMajor, Domain: not Domain.None and var domain })
            state = state with { Locked = state.Locked.SetItem(domain, proposal.Hash) };
        proposal = proposal with { Status = StatusOf(body.Outcome), Reason = body.Reason, IsDecided = true };
        return body.Outcome == Outcome.Approved ? CheckEntries.Approve(state, proposal, entry.Time) : state.With(proposal);
    }

    public static GovernanceState Report(GovernanceState state, LedgerEntry entry)
    {
        var body = entry.Read(GovernanceJson.Default.ReportBody);
        Require(body.Summary.Length <= MostSummary, ActCode.TooLarge, $"A summary can have at most {MostSummary} characters; store longer text as an artifact.");
        Require(body.Artifact is null || SignedAct.IsHash(body.Artifact), ActCode.Invalid, "An artifact must be given as its SHA-256, 64 lowercase hex digits.");
        Require((body.Proposal is null) != (body.Halt is null), ActCode.Invalid, "A report must name either a proposal or a halt.");
        Require(entry.Id.StartsWith(EntryIds.Report(body.Proposal
            ?? body.Halt!, ""), StringComparison.Ordinal), ActCode.Invalid, "A report's id must consist of 'report/', its subject and its step.");
        if (body.Halt is not null)
        {
            Require(state.Halts.ContainsKey(body.Halt) || state.EndedHalts.Contains(body.Halt), ActCode.NotFound, $"There is no halt {body.Halt}.");
            return state;
        }
        var proposal = state.Find(body.Proposal!);
        if (entry.Id == EntryIds.Report(body.Proposal!, EntryIds.EndStep))
            proposal = proposal with { CheckReport = body.Artifact };
        if (!body.Failed)
            return state.With(entry.Id == EntryIds.Report(body.Proposal!, EntryIds.EffectStep) ? proposal with { Effect = body.Summary } : proposal with { Reason = body.Summary });
        Require(proposal.Status == ProposalStatus.Approved, ActCode.Conflict, "Only an approved proposal that is not yet in a canary or promoted can be marked as failed.");
        return state.With(proposal with { Status = ProposalStatus.Failed, Reason = body.Summary });
    }

    private static ProposalStatus StatusOf(Outcome outcome) => outcome switch
    {
        Outcome.Approved => ProposalStatus.Approved,
        Outcome.Rejected => ProposalStatus.Rejected,
        Outcome.Expired => ProposalStatus.Expired,
        _ => ProposalStatus.Withdrawn,
    };

    /// <summary>Why an outcome does not hold.</summary>
    private static ActRefusedException Premature(GovernanceState state, ProposalState proposal, Outcome outcome, long time)
    {
        var tally = state.Tally(proposal);
        var isInTime = time < proposal.Deadline || proposal.InTime == Standing.Approved;
        if (outcome == Outcome.Approved && tally.Standing == Standing.Approved && isInTime && proposal.Status == ProposalStatus.Open)
        {
            state.RequireWritable(proposal.Act.Operation);
            return new(ActCode.TooEarly, $"Its review ends in {(proposal.ReviewEnds - time) / 1000.0:0.###} s.");
        }
        return outcome == Outcome.Expired && time < proposal.Deadline
            ? new(ActCode.TooEarly, "Its deadline has not passed yet.")
            : new(ActCode.NotApproved, $"It is not {outcome.ToString().ToLowerInvariant()}: {tally.Approved} of {tally.Needed} approvals, {tally.Rejected} rejections, "
                + $"{tally.Voters} voters{(time < proposal.Deadline ? "" : "; its deadline has passed, and later changes do not count")}.");
    }
}
