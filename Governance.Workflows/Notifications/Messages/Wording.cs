using System.Globalization;
using System.Security.Cryptography;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Governance.Workflows.Ledger;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;

namespace Governance.Workflows.Notifications.Messages;

/// <summary>A proposal still waits. No entry says so: the index is the proposal's, and the time is when the reminder is due.</summary>
internal sealed record Reminder(ProposalMilestone Waiting) : Milestone(Waiting.Index, Waiting.Time);

/// <summary>No entry says so either. <paramref name="LeftOut"/> counts the batches after it that get no message.</summary>
internal sealed record EndedBatch(BatchEnd Batch, int LeftOut = 0) : Milestone(0, Batch.Ended * 1000);

/// <summary>Puts milestones into words.</summary>
/// <param name="publicUrl">The router's, without a slash at its end.</param>
internal sealed class Wording(string publicUrl)
{
    private const int MaxReasonBytes = 1200, MaxChangeBytes = 900, MaxCauseBytes = 800, MaxChanges = 20, ShortHash = 12;

    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly JsonSerializerOptions SnakeCase = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private string Page => $"{publicUrl}/#governance";

    /// <summary>Standard Webhooks allow no full stop in an id.</summary>
    public static string IdOf(Milestone milestone) => $"msg_{milestone.Index}_{TypeOf(milestone).Split('.')[1]}_" + milestone switch
    {
        Reminder reminder => reminder.Waiting.Proposal.Hash[..24],
        ProposalMilestone about => about.Proposal.Hash[..24],
        EndedBatch ended => ended.Batch.Id,
        _ => milestone.Time.ToString(CultureInfo.InvariantCulture),
    };

    public Notice Of(Milestone milestone, string mesh) => milestone switch
    {
        Reminder reminder => OfProposal(reminder, reminder.Waiting, mesh),
        ProposalMilestone about => OfProposal(about, about, mesh),
        HaltMilestone halt => OfHalt(halt, mesh),
        EndedBatch ended => OfBatch(ended, ended.Batch, mesh),
        _ => OfResume((ResumeMilestone)milestone, mesh),
    };

    public Notice Test(string mesh, DateTimeOffset now) => new(
        $"msg_test_{RandomNumberGenerator.GetHexString(24, lowercase: true)}", NoticeTypes.Test, now, $"[{mesh}] Test message",
        [new("Test", "Messages about votes, halts and batches will arrive here.")], Page, new() { ["mesh"] = mesh, ["url"] = Page });

    private static string TypeOf(Milestone milestone) => milestone switch
    {
        Reminder => NoticeTypes.Reminder,
        ProposalMilestone { Proposal.Status: ProposalStatus.Open } => NoticeTypes.Waiting,
        ProposalMilestone { Proposal.Status: ProposalStatus.Undone } => NoticeTypes.RolledBack,
        ProposalMilestone about => $"proposal.{about.Proposal.Status.ToString().ToLowerInvariant()}",
        HaltMilestone => NoticeTypes.Halted,
        EndedBatch ended => $"batch.{ended.Batch.Status}",
        _ => NoticeTypes.Resumed,
    };

    private Notice OfProposal(Milestone milestone, ProposalMilestone about, string mesh)
    {
        var (proposal, act, tally) = (about.Proposal, about.Proposal.Act, about.Tally);
        var (name, isOpen) = (proposal.Hash[..ShortHash], proposal.Status == ProposalStatus.Open);
        var operation = JsonSerializer.SerializeToNode(act.Operation, GovernanceJson.Default.Operation)!.AsObject();
        var (kind, change) = ((string)operation["kind"]!, ChangeOf(about, operation));
        var deadline = DateTimeOffset.FromUnixTimeSeconds(act.Deadline);
        string[] awaited =
        [
            .. about.Basis.Members.Where(m => isOpen && Approvals.MayVote(m, proposal.Parties) && !proposal.Votes.ContainsKey(m.Name)).Select(m => m.Name),
        ];
        var cause = CauseOf(proposal);
        List<Fact> facts =
        [
            Fact.Of("Change", change, MaxChangeBytes), Fact.Of("Proposed by", act.Proposer), Fact.Of("Reason", act.Reason, MaxReasonBytes),
            Fact.Of("Votes", tally.Needed == 0 ? "none needed" : $"{tally.Approved} of {tally.Needed} approvals"),
        ];
        if (isOpen)
        {
            facts.Add(Fact.Of("Waiting for", string.Join(", ", awaited)));
            facts.Add(new("Deadline", TimeText(proposal.Deadline)));
        }
        if (cause is not null)
            facts.Add(Fact.Of("Cause", cause, MaxCauseBytes));
        var state = proposal.Status switch
        {
            ProposalStatus.Open => milestone is Reminder ? "still waits for votes" : "waits for votes",
            ProposalStatus.Undone => "was rolled back",
            ProposalStatus.Expired => "has expired",
            ProposalStatus.Failed => "has failed",
            var status => $"was {status.ToString().ToLowerInvariant()}",
        };
        return Create(milestone, mesh, $"Proposal {name} ({kind}) {state}", facts, $"mesh {(isOpen ? "approve" : "show")} {name}", $"{Page}/{proposal.Hash}", new()
        {
            ["proposal"] = proposal.Hash,
            ["operation"] = kind,
            ["change"] = facts[0].Text,
            ["proposer"] = act.Proposer,
            ["reason"] = act.Reason,
            ["approvals"] = tally.Approved,
            ["needed"] = tally.Needed,
            ["waiting_for"] = ArrayOf(awaited),
            ["deadline"] = deadline.UtcDateTime,
            ["cause"] = cause,
        });
    }

    private Notice OfHalt(HaltMilestone milestone, string mesh)
    {
        var act = milestone.Halt.Act;
        List<Fact> facts =
        [
            Fact.Of("Halted by", act.Requester), new("Time", TimeText(milestone.Time)), Fact.Of("Reason", act.Reason, MaxReasonBytes),
            new("Effect", $"The mesh answers nothing until {HaltRules.Resumers} other members resume it."),
        ];
        return Create(milestone, mesh, "The mesh is halted", facts, "mesh resume --reason TEXT", Page,
            new() { ["halt"] = milestone.Halt.Id, ["requester"] = act.Requester, ["reason"] = act.Reason });
    }

    private Notice OfResume(ResumeMilestone milestone, string mesh)
    {
        var resume = SignedAct.Parse<ResumeOrder>(milestone.Note);
        string[] signers = [.. resume.Signers(milestone.Basis).Select(member => member.Name)];
        List<Fact> facts =
        [
            Fact.Of("Resumed by", string.Join(", ", signers)), new("Time", TimeText(milestone.Time)), Fact.Of("Reason", resume.Act.Reason, MaxReasonBytes),
        ];
        return Create(milestone, mesh, milestone.Remaining == 0 ? "The mesh was resumed" : "A halt has ended, but the mesh is still halted", facts, "mesh status", Page,
            new() { ["halts"] = ArrayOf(resume.Act.Halts), ["signers"] = ArrayOf(signers), ["reason"] = resume.Act.Reason, ["halted"] = milestone.Remaining > 0 });
    }

    private Notice OfBatch(EndedBatch ended, BatchEnd batch, string mesh)
    {
        var (counts, took) = ($"{batch.Completed} of {batch.Total} completed, {batch.Failed} failed", TimeSpan.FromSeconds(batch.Seconds));
        List<Fact> facts = [Fact.Of("User", batch.User), new("Requests", counts), new("Duration", $"{took}")];
        if (ended.LeftOut > 0)
            facts.Add(new("Later batches without a message", $"{ended.LeftOut}"));
        var data = new { batch.Id, batch.User, batch.Total, batch.Completed, batch.Failed, batch.Seconds, ended.LeftOut };
        return Create(ended, mesh, $"Batch {batch.Status}: {batch.Id}", facts, null, $"{publicUrl}/#requests",
            JsonSerializer.SerializeToNode(data, SnakeCase)!.AsObject());
    }

    private static Notice Create(Milestone milestone, string mesh, string title, List<Fact> facts, string? command, string link, JsonObject data)
    {
        (data["mesh"], data["title"], data["url"], data["command"]) = (mesh, title, link, command);
        return new(IdOf(milestone), TypeOf(milestone), DateTimeOffset.FromUnixTimeMilliseconds(milestone.Time), $"[{mesh}] {title}",
            command is null ? facts : [.. facts, new("Command", command)], link, data);
    }

    /// <summary>A promoted or withdrawn proposal still has the reason of its approval, which is no cause.</summary>
    private static string? CauseOf(ProposalState proposal) => proposal.Status switch
    {
        ProposalStatus.Rejected => string.Join(' ', proposal.Votes.Where(vote => vote.Value.Choice == VoteChoice.Reject).OrderBy(vote => vote.Key, StringComparer.Ordinal)
            .Select(vote => $"Rejected by {vote.Key}{(vote.Value.Reason is { Length: > 0 } why ? $": {why}" : ".")}")),
        ProposalStatus.Undone or ProposalStatus.Failed => proposal.Reason,
        _ => null,
    };

    /// <summary>The fields of the configuration that change. If there are none, the operation's own.</summary>
    private static string ChangeOf(ProposalMilestone about, JsonObject operation)
    {
        IReadOnlyList<FieldChange> diff;
        try
        {
            diff = Change.Of(about.Proposal.Act.Operation, about.Basis with { Canary = null }).Diff;
        }
        catch (ActRefusedException)
        {
            diff = [];   // other changes came first, and it no longer applies
        }
        if (diff.Count == 0)
            return string.Join("; ", operation.Where(field => field.Key != "kind").Select(field => $"{field.Key}: {Text(field.Value)}").DefaultIfEmpty("none"));
        return string.Join("; ", diff.Take(MaxChanges).Select(field => $"{field.Path}: {Text(field.Before)} → {Text(field.After)}"))
            + (diff.Count > MaxChanges ? $"; and {diff.Count - MaxChanges} more" : "");
    }

    private static string TimeText(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    private static string Text(object? value) => value is null ? "not set" : JsonSerializer.Serialize(value, Readable);

    private static JsonArray ArrayOf(IEnumerable<string> texts) => [.. texts.Select(text => (JsonNode)text)];
}
