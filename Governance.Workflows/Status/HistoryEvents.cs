using System.Text.Json;
using Governance.Workflows.Ledger;
using Governance.Workflows.Proposals;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Governance.State;

namespace Governance.Workflows.Status;

/// <summary>An entry that matters to people and makes no version of the configuration.</summary>
/// <param name="Time">Unix ms.</param>
/// <param name="Operation">Of a proposal. The title then says how it ended.</param>
public sealed record EventView(
    long Index, long Time, string Title, string By, string? Reason = null, string? Halt = null, string? Proposal = null,
    Operation? Operation = null, IReadOnlyList<VoteView>? Votes = null, string? Outcome = null);

internal static class HistoryEvents
{
    /// <summary>Newest first.</summary>
    public static EventView[] Of(LedgerView view, int limit) =>
    [
        .. view.Acts.TakeLast(limit).Select(act => OfAct(act.Index, act.Entry.Time, act.Entry.Type, act.Entry.Body))
            .Concat(view.Milestones.Recent.Select(OfMilestone).OfType<EventView>()).OrderByDescending(one => one.Index).Take(limit),
    ];

    private static EventView? OfMilestone(Milestone milestone) => milestone switch
    {
        HaltMilestone(var at, var time, var halt) => new(at, time, "The mesh was halted", halt.Act.Requester, halt.Act.Reason, halt.Id),
        ResumeMilestone resume when SignedAct.Parse<ResumeOrder>(resume.Note) is var signed => new(
            resume.Index, resume.Time, resume.Remaining == 0 ? "The mesh was resumed" : "One of several halts was ended",
            string.Join(" and ", signed.Signers(resume.Basis).Select(member => member.Name)), signed.Act.Reason),
        ProposalMilestone(var index, var time, var proposal, _, _) when EndOf(proposal) is { } end => new(
            index, time, end, proposal.Act.Proposer, proposal.Act.Reason, null, proposal.Hash, proposal.Act.Operation,
            VoteView.AllOf(proposal), proposal.Status == ProposalStatus.Failed ? proposal.Reason : null),
        _ => null,
    };

    /// <summary>Null: it goes on, or a version tells of it.</summary>
    private static string? EndOf(ProposalState proposal) => proposal.Status switch
    {
        ProposalStatus.Open or ProposalStatus.Undone => null,
        ProposalStatus.Promoted => Change.IsDeployable(proposal.Act.Operation) ? null : "Applied",
        var status => $"{status}",
    };

    private static EventView OfAct(long index, long time, string type, JsonElement body)
    {
        var note = body.GetProperty("note").GetString()!;
        if (type == EntryTypes.Invitation && SignedAct.Parse<Invitation>(note).Act is var invitation)
            return new(index, time, $"The {(invitation.Own ? "own" : "untrusted")} machine {invitation.Machine} was invited",
                invitation.Member);
        if (type == EntryTypes.Override && SignedAct.Parse<ValueOverride>(note).Act is var value)
            return new(index, time, $"The untrusted text {value.Hash[..12]} was allowed once", value.Member, value.Reason);
        if (type == EntryTypes.Ruling && SignedAct.Parse<Ruling>(note).Act is var ruling)
            return new(index, time, $"A dispute about {ruling.Expert} was ruled on", ruling.Member,
                $"{ruling.Outside} of {ruling.Answers} answers were out of tolerance.");
        if (body.GetProperty("stage").ValueEquals("revoked") && SignedAct.Parse<MachineRevocation>(note).Act is var revocation)
            return new(index, time, $"The machine {revocation.Machine} was revoked", revocation.Member, revocation.Reason);
        var request = SignedAct.Parse<MachineRequest>(note).Act;
        return new(index, time, request.Invitation is null ? $"The machine {request.Machine} changed its models"
            : $"The machine {request.Machine} joined", request.Machine, $"It offers {string.Join(", ", request.Experts)}.");
    }
}
