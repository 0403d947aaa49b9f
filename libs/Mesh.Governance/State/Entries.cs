using System.Text.Json.Serialization;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Tiers;

namespace Mesh.Governance.State;

/// <summary>Types of the ledger's entries.</summary>
public static class EntryTypes
{
    public const string Genesis = "genesis";
    public const string Proposal = "proposal";
    public const string Vote = "vote";
    public const string VoteRefused = "vote_refused";
    public const string Withdrawal = "withdrawal";
    public const string Decision = "decision";
    public const string Configuration = "configuration";
    public const string Report = "report";
    public const string Halt = "halt";
    public const string Resume = "resume";
    public const string Self = "self";
    public const string Audits = "audits";
    public const string Ruling = "ruling";
    public const string Override = "override";
    public const string OverrideUsed = "override_used";
    public const string Invitation = "invitation";
    public const string Machine = "machine";
}

/// <summary>Ids of the ledger's entries. An id follows from what the entry says, so that it cannot be there twice.</summary>
public static class EntryIds
{
    public const string Genesis = "genesis";

    /// <summary>The step of a report that says which nodes run what became of a proposal.</summary>
    public const string EffectStep = "effect";

    /// <summary>The step of a report that says why a deployment ended.</summary>
    public const string EndStep = "end";

    public static string Proposal(string hash) => $"proposal/{hash}";

    public static string Vote(string proposal, string voter) => $"vote/{proposal}/{voter}";

    /// <summary>Once for each reason: of forged votes there can be any number.</summary>
    /// <param name="code">One of <see cref="ActCode"/>.</param>
    public static string VoteRefused(Vote vote, string code) => $"vote_refused/{vote.Proposal}/{vote.Voter}/{code}";

    public static string Withdrawal(string proposal) => $"withdrawal/{proposal}";

    public static string Decision(string proposal) => $"decision/{proposal}";

    /// <param name="id">The proposal's hash, for <see cref="Stage.HaltUndo"/> the halt's id.</param>
    public static string Configuration(Stage stage, string id) => stage switch
    {
        Stage.HaltUndo => $"configuration/halt/{id}",
        Stage.Canary => $"configuration/{id}/canary",
        Stage.Promoted => $"configuration/{id}/promoted",
        Stage.Undone => $"configuration/{id}/undone",
        Stage.Lifted => $"configuration/{id}/lifted",
        _ => throw new ArgumentOutOfRangeException(nameof(stage)),
    };

    /// <param name="id">The proposal's hash or the halt's id.</param>
    public static string Report(string id, string step) => $"report/{id}/{step}";

    public static string Halt(string id) => $"halt/{id}";

    public static string Resume(string id) => $"resume/{id}";

    public static string Self(SelfStep act) => $"self/{act.Run}/{act.Step}";

    public static string Audits(AuditReport act) => $"audits/{act.Router}/{act.Created}";

    public static string Invitation(string hash) => $"invitation/{hash}";

    /// <summary>The same as when these acts made versions of the configuration, so that none of them can be handed in again.</summary>
    /// <param name="hash">Of the request or the revocation.</param>
    public static string Machine(string hash) => $"configuration/machine/{hash}";

    public static string Ruling(string hash) => $"ruling/{hash}";

    public static string Override(string hash) => $"override/{hash}";

    /// <summary>One for each override: it is used once.</summary>
    /// <param name="id">Of the override's entry.</param>
    public static string OverrideUsed(string id) => $"{id}/used";
}

/// <summary>How a proposal was decided.</summary>
public enum Outcome
{
    Approved,
    Rejected,
    Expired,
    Withdrawn,
}

/// <summary>Why there is a new version of the configuration, or what became of a machine.</summary>
public enum Stage
{
    /// <summary>A share of the sessions tries a change.</summary>
    Canary,
    /// <summary>All sessions have it.</summary>
    Promoted,
    /// <summary>The canary is taken back.</summary>
    Undone,
    /// <summary>A halt took the last applied changes back.</summary>
    HaltUndo,
    /// <summary>A domain is open to changes again; <see cref="Promoted"/> says the same.</summary>
    Lifted,
    /// <summary>A machine joined, or has other experts.</summary>
    Joined,
    /// <summary>A member put a machine out.</summary>
    Revoked,
}

/// <param name="Log">The log's verifier key; its name is the ledger's origin.</param>
public sealed record GenesisBody(MeshConfiguration Configuration, string Log);

/// <param name="Format">Only in entries of formats 22 to 46: the format that the proposal would move the mesh to.</param>
public sealed record ProposalBody(string Note, string Hash, Tier Tier, int? Format = null);

/// <summary>Of a vote, a withdrawal, a halt, a resume, a step of a self-improvement, a ruling, an override, an invitation: the act says all.</summary>
public sealed record NoteBody(string Note);

/// <param name="Note">An <see cref="AuditReport"/>.</param>
/// <param name="Evidence">If that is a fleet's and names breaches: the <see cref="ReplicaAudits"/> that found them. Format 24.</param>
public sealed record AuditsBody(string Note, string? Evidence = null);

/// <param name="Override">The id of its entry.</param>
/// <param name="Answer">SHA-256 of the id of the answer that it was used for.</param>
public sealed record OverrideUseBody(string Override, string Answer);

/// <param name="Reason">For people; the code is found again from the note.</param>
public sealed record RefusalBody(string Note, string Reason);

public sealed record DecisionBody(string Proposal, Outcome Outcome, string? Reason = null);

/// <param name="Stage"><see cref="Stage.Joined"/> or <see cref="Stage.Revoked"/>.</param>
/// <param name="Note">The machine's request, or a member's revocation.</param>
/// <param name="Own">What the invitation of a machine that joins says, so that a node needs no invitations; false for a revocation.</param>
public sealed record MachineBody(Stage Stage, string Note, bool Own)
{
    /// <inheritdoc cref="Members.Machine.MayAsk"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayAsk { get; init; }
}

/// <param name="Machine">In formats 3 and 4: the note of the act by which a machine joined or was revoked.</param>
public sealed record ConfigurationBody(Stage Stage, MeshConfiguration Configuration, string? Proposal = null, string? Halt = null, string? Machine = null)
{
    /// <param name="id">The proposal's hash, for <see cref="Stage.HaltUndo"/> the halt's id.</param>
    public static ConfigurationBody Of(Stage stage, string id, MeshConfiguration next) =>
        stage == Stage.HaltUndo ? new(stage, next.WithoutMachines(), Halt: id) : new(stage, next.WithoutMachines(), Proposal: id);
}

/// <param name="Artifact">SHA-256 of a longer one.</param>
/// <param name="Failed">What was approved could not be done, and nothing of it is left.</param>
public sealed record ReportBody(string Summary, string? Proposal = null, string? Halt = null, string? Artifact = null, bool Failed = false);
