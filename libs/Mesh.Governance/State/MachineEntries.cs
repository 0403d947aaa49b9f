using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>An invitation that can be used, or was and has not expired.</summary>
/// <param name="UsedBy">The key of the machine that joined by it.</param>
public sealed record InvitationState(string Hash, Invitation Act, string? UsedBy = null);

/// <summary>Which machines of others belong to the mesh. A member with a role invites and puts out; no votes are needed, as a machine alone changes no rule and little weight.</summary>
internal static class MachineEntries
{
    public static GovernanceState Invite(GovernanceState state, LedgerEntry entry)
    {
        var signed = SignedAct.Parse<Invitation>(entry.Read(GovernanceJson.Default.NoteBody).Note).Of(state.Governed);
        var act = signed.Act;
        entry.RequireId(EntryIds.Invitation(signed.Hash));
        var member = signed.SignedBy(act.Member, state.Governed);
        Require(member.Has(Role.Admin), ActCode.WrongRole, $"'{member.Name}' may not invite: that requires the role admin.");
        SignedAct.CheckNotAhead<Invitation>(act.Created, entry.Time / 1000.0);
        Require(act.Expires * 1000 > entry.Time, ActCode.Late, "This invitation has already expired.");
        Require(state.Governed.Nodes.All(n => n.Name != act.Machine), ActCode.Conflict, $"'{act.Machine}' is one of the mesh's own nodes. Give the machine another name.");
        Require(state.Governed.FindMachine(act.Machine) is null, ActCode.Conflict, $"A machine named '{act.Machine}' already exists. Choose another name, or revoke it first.");
        var valid = state.Invitations.RemoveRange(state.Invitations.Values.Where(i => i.Act.Expires * 1000 <= entry.Time).Select(i => i.Hash));
        Require(valid.Count < GovernanceState.MostInvitations, ActCode.TooLarge,
            $"The limit of {GovernanceState.MostInvitations} valid invitations is reached. Wait until some expire.");
        return state with { Invitations = valid.SetItem(signed.Hash, new(signed.Hash, act)) };
    }

    /// <summary>A version of the configuration that a machine's act makes.</summary>
    public static GovernanceState Change(GovernanceState state, LedgerEntry entry, ConfigurationBody body)
    {
        var note = body.Machine ?? throw new ActRefusedException(ActCode.Invalid, "A version that changes machines must include the signed request.");
        var (after, id, used) = body.Stage == Stage.Joined ? Join(state, note, entry.Time) : Revoke(state, note, entry.Time);
        entry.RequireId(EntryIds.Configuration(body.Stage, id));
        ConfigurationEntries.RequireSame(body.Configuration, after);
        if (used is not null)
            state = state with { Invitations = state.Invitations.SetItem(used.Hash, used) };
        return state.Governing(after, entry.Time);
    }

    /// <param name="time">Unix ms.</param>
    /// <returns>The next version, the act's hash, and the invitation that it uses up.</returns>
    public static (MeshConfiguration After, string Id, InvitationState? Used) Join(GovernanceState state, string note, long time)
    {
        var (now, signed) = (state.Governed, SignedAct.Parse<MachineRequest>(note).Of(state.Governed));
        var act = signed.Act;
        Require(signed.Note.IsSignedBy(VerifierKey.Parse(act.Key)), ActCode.WrongSignature, "This request is not signed with the machine's key.");
        state.RequireRunning();
        var known = now.FindMachine(act.Machine);
        var isOther = known is not null && known.Key != act.Key;
        // Whoever shows a token hears first whether it is any good.
        var used = known is null || isOther && act.Invitation is not null ? Invited(state, signed, time) : null;
        Require(!isOther, ActCode.Conflict, $"Another machine has the name '{act.Machine}'.");
        var machine = new Machine(act.Machine, act.Key, act.Experts, known?.Own ?? used!.Act.Own);
        var others = now.Machines ?? [];
        var after = now with { Version = now.Version + 1, Machines = known is null ? [.. others, machine] : [.. others.Select(m => m.Name == machine.Name ? machine : m)] };
        Require(ConfigurationCheck.Faults(after) is { Count: 0 } || ConfigurationCheck.Faults(now).Count > 0, ActCode.Invalid, string.Join(' ', ConfigurationCheck.Faults(after)));
        return (after, signed.Hash, used);
    }

    /// <inheritdoc cref="Join"/>
    public static (MeshConfiguration After, string Id, InvitationState? Used) Revoke(GovernanceState state, string note, long time)
    {
        var (now, signed) = (state.Governed, SignedAct.Parse<MachineRevocation>(note).Of(state.Governed));
        var act = signed.Act;
        var member = signed.SignedBy(act.Member, now);
        Require(member.Has(Role.Admin) || member.Has(Role.Oncall), ActCode.WrongRole, $"'{member.Name}' may not revoke a machine: that requires the role admin or oncall.");
        SignedAct.CheckNotAhead<MachineRevocation>(act.Created, time / 1000.0);
        Require(now.FindMachine(act.Machine) is not null, ActCode.NotFound, $"There is no machine '{act.Machine}'.");
        var rest = now.Machines!.Where(m => m.Name != act.Machine).ToArray();
        return (now with { Version = now.Version + 1, Machines = rest.Length > 0 ? rest : null }, signed.Hash, null);
    }

    private static InvitationState Invited(GovernanceState state, SignedAct<MachineRequest> signed, long time)
    {
        var act = signed.Act;
        Require(act.Invitation is not null, ActCode.NotFound, $"There is no machine '{act.Machine}' in this mesh, or it was revoked. It needs an invitation.");
        Require(state.Invitations.TryGetValue(act.Invitation!, out var invitation), ActCode.NotFound, "This mesh has no such invitation, or it expired long ago. Ask for another one.");
        Require(invitation!.UsedBy is null, ActCode.Conflict, "This invitation was already used. Ask for another one.");
        Require(time < invitation.Act.Expires * 1000, ActCode.Late, "This invitation has expired. Ask for another one.");
        Require(invitation.Act.Machine == act.Machine, ActCode.Invalid, $"This invitation is for the machine '{invitation.Act.Machine}'.");
        Require(signed.Note.IsSignedBy(VerifierKey.Parse(invitation.Act.Key)), ActCode.WrongSignature, "This request is not signed with the invitation's key.");
        return invitation with { UsedBy = act.Key };
    }
}
