using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;
using static Mesh.Governance.State.EntryReading;

namespace Mesh.Governance.State;

/// <summary>An invitation that can be used, or was and has not expired.</summary>
/// <param name="UsedBy">The key of the machine that joined by it.</param>
/// <param name="IsRevoked">Its name was revoked while it was unused.</param>
public sealed record InvitationState(string Hash, Invitation Act, string? UsedBy = null, bool IsRevoked = false);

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
        Require(state.Governed.FindFleet(act.Machine) is null, ActCode.Conflict, $"'{act.Machine}' is a fleet. Give the machine another name.");
        Require(state.Governed.FindMachine(act.Machine) is null, ActCode.Conflict, $"A machine named '{act.Machine}' already exists. Choose another name, or revoke it first.");
        var expired = state.Expiries.TakeWhile(i => i.Expires * 1000 <= entry.Time).ToArray();
        var valid = state.Invitations.RemoveRange(expired.Select(i => i.Hash));
        Require(valid.Count < GovernanceState.MostInvitations, ActCode.TooLarge,
            $"The limit of {GovernanceState.MostInvitations} valid invitations is reached. Wait until some expire.");
        return state with { Invitations = valid.SetItem(signed.Hash, new(signed.Hash, act)), Expiries = state.Expiries.Except(expired).Add((act.Expires, signed.Hash)) };
    }

    /// <summary>The entry says nothing of other machines, so any number can be on their way at once.</summary>
    public static GovernanceState Change(GovernanceState state, LedgerEntry entry)
    {
        var body = entry.Read(GovernanceJson.Default.MachineBody);
        Require(body.Stage is Stage.Joined or Stage.Revoked, ActCode.Invalid, "The stage of a machine's entry must be 'joined' or 'revoked'.");
        var (after, isOwn, mayAsk) = body.Stage == Stage.Joined ? Join(state, entry, body.Note) : (Revoke(state, entry, body.Note), false, false);
        Require(body.Own == isOwn, ActCode.Conflict, "The entry and the invitation disagree on whether the machine is one of the mesh's own.");
        Require(body.MayAsk == mayAsk, ActCode.Conflict, "The entry and the invitation disagree on whether the machine may ask.");
        return after;
    }

    /// <summary>A machine that is in the mesh needs no invitation, whichever it names.</summary>
    public static void RequireNotRevoked(GovernanceState state, MachineBody body)
    {
        if (body.Stage == Stage.Joined && SignedAct.Parse<MachineRequest>(body.Note).Act is { Invitation: { } hash } act)
            Require(state.Invitations.GetValueOrDefault(hash) is not { IsRevoked: true } || state.Governed.FindMachine(act.Machine)?.Key == act.Key,
                ActCode.Conflict, "This invitation was withdrawn. Ask for another one.");
    }

    /// <summary>In formats 3 and 4 a machine's act made a version of the configuration, with all machines in it.</summary>
    public static GovernanceState ChangeAsVersion(GovernanceState state, LedgerEntry entry, ConfigurationBody body)
    {
        var note = body.Machine ?? throw new ActRefusedException(ActCode.Invalid, "A version that changes machines must include the signed request.");
        state = body.Stage == Stage.Joined ? Join(state, entry, note).After : Revoke(state, entry, note);
        var after = state.Governed with { Version = state.Governed.Version + 1 };
        ConfigurationEntries.RequireSame(body.Configuration, after);
        return state.Governing(after, entry.Time);
    }

    private static (GovernanceState After, bool IsOwn, bool MayAsk) Join(GovernanceState state, LedgerEntry entry, string note)
    {
        var (now, signed) = (state.Governed, SignedAct.Parse<MachineRequest>(note).Of(state.Governed));
        var (act, roster) = (signed.Act, MachineRoster.Of(now.Machines));
        entry.RequireId(EntryIds.Machine(signed.Hash));
        var machine = new Machine(act.Machine, act.Key, act.Experts, state.IsOwn(act)) { MayAsk = state.MayAsk(act) };
        Require(signed.Note.IsSignedBy(machine.Verifier), ActCode.WrongSignature, "This request is not signed with the machine's key.");
        state.RequireRunning();
        var known = roster.Find(act.Machine);
        var isOther = known is not null && known.Key != act.Key;
        // Whoever shows a token hears first whether it is any good.
        var used = known is null || isOther && act.Invitation is not null ? Invited(state, signed, entry.Time) : null;
        Require(!isOther, ActCode.Conflict, $"Another machine has the name '{act.Machine}'.");
        if (used is not null)
        {
            RequireRoom(now, roster, machine);
            state = state with { Invitations = state.Invitations.SetItem(used.Hash, used) };
        }
        return (state with { Configuration = now.With(roster.With(machine)) }, machine.Own, machine.MayAsk);
    }

    private static void RequireRoom(MeshConfiguration now, MachineRoster roster, Machine machine)
    {
        Require(roster.Count < ConfigurationCheck.MostMachines, ActCode.TooLarge, $"The limit of {ConfigurationCheck.MostMachines} machines is reached. Revoke one first.");
        Require(now.Nodes.All(n => n.Name != machine.Name), ActCode.Invalid, $"'{machine.Name}' is one of the mesh's own nodes. Ask for an invitation with another name.");
        Require(now.FindFleet(machine.Name) is null, ActCode.Invalid, $"'{machine.Name}' is a fleet. Ask for an invitation with another name.");
        var key = machine.Verifier.PublicKeyBytes;
        var others = now.Members.Select(m => m.Verifier).Concat(now.Nodes.Select(n => n.Verifier)).Concat((now.Fleets ?? []).SelectMany(f => f.Verifiers));
        Require(!roster.HasKey(machine.Key) && !others.Any(other => other.PublicKeyBytes.AsSpan().SequenceEqual(key)), ActCode.Invalid, ConfigurationCheck.SharedKey);
    }

    private static GovernanceState Revoke(GovernanceState state, LedgerEntry entry, string note)
    {
        var (now, signed) = (state.Governed, SignedAct.Parse<MachineRevocation>(note).Of(state.Governed));
        var act = signed.Act;
        entry.RequireId(EntryIds.Machine(signed.Hash));
        var member = signed.SignedBy(act.Member, now);
        Require(member.Has(Role.Admin) || member.Has(Role.Oncall), ActCode.WrongRole, $"'{member.Name}' may not revoke a machine: that requires the role admin or oncall.");
        SignedAct.CheckNotAhead<MachineRevocation>(act.Created, entry.Time / 1000.0);
        var unused = state.Invitations.Values.Where(i => i.Act.Machine == act.Machine && i.UsedBy is null).ToList();
        Require(now.FindMachine(act.Machine) is not null || unused.Exists(i => state.IsOpen(i, entry.Time)), ActCode.NotFound,
            $"There is no machine '{act.Machine}', and no open invitation of that name.");
        return state with
        {
            Configuration = now.With(MachineRoster.Of(now.Machines).Without(act.Machine)),
            Invitations = state.Invitations.SetItems(unused.Select(i => KeyValuePair.Create(i.Hash, i with { IsRevoked = true }))),
        };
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
