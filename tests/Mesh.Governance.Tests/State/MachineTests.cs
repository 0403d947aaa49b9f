using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.State;

public sealed class MachineTests
{
    private const long Hour = 3600;
    private static readonly SigningKey Sam = Key("sam"), Token = Key("sam", generation: 9);
    private readonly Chronicle _ledger = new();
    private int _nonce;

    private MeshConfiguration Now => _ledger.State.Configuration!;

    [Fact]
    public void An_admin_invites_and_one_machine_joins()
    {
        _ledger.Refused(ActCode.WrongRole, () => Invite(Ben));
        var invitation = Invite(Ada);
        _ledger.Refused(ActCode.WrongSignature, () => Join(invitation, Sam));
        _ledger.Refused(ActCode.WrongSignature, () => Join(invitation, Token));   // not with the machine's own key
        _ledger.Refused(ActCode.NotFound, () => Join(null, Sam, Token));
        Join(invitation, Sam, Token);
        var machine = Assert.Single(Now.Machines!);
        Assert.Equal(("sam", Sam.Verifier.Text, false), (machine.Name, machine.Key, machine.Own));
        Assert.Equal(1, Now.Version);
    }

    [Fact]
    public void An_invitation_works_once_and_in_time()
    {
        var invitation = Invite(Ada);
        var other = Key("sam", generation: 3);
        _ledger.Now += Hour;
        _ledger.Refused(ActCode.Late, () => Join(invitation, Sam, Token));
        _ledger.Refused(ActCode.Late, () => Invite(Ada, Chronicle.Start));
        invitation = Invite(Ada);
        Join(invitation, Sam, Token);
        Revoke(Fay);
        _ledger.Refused(ActCode.Conflict, () => Join(invitation, Sam, Token));
        _ledger.Refused(ActCode.Conflict, () => Join(invitation, other, Token));
    }

    [Fact]
    public void A_machine_that_joined_changes_its_experts_alone()
    {
        Join(Invite(Ada), Sam, Token);
        Append(Request(null, Sam, "sam.code", "sam.talk"), Sam);
        Assert.Equal(["sam.code", "sam.talk"], Now.Machines![0].Experts.Select(e => e.Value));
        var impostor = Key("sam", generation: 3);
        _ledger.Refused(ActCode.Conflict, () => Append(Request(null, impostor, "sam"), impostor));
        Assert.Throws<ActRefusedException>(() => Request(null, Sam, "code"));       // somebody else's name
        Assert.Throws<ActRefusedException>(() => Request(null, Sam, "samantha"));
    }

    [Fact]
    public void One_on_call_puts_a_machine_out_also_of_a_halted_mesh()
    {
        var invitation = Invite(Ada);
        var halt = _ledger.Halt(Cam);
        _ledger.Refused(ActCode.Halted, () => Join(invitation, Sam, Token));
        _ledger.Resume([halt], Ada, Ben);
        Join(invitation, Sam, Token);
        _ledger.Halt(Cam);
        _ledger.Refused(ActCode.WrongRole, () => Revoke(Ben));
        Revoke(Fay);
        Assert.Null(Now.Machines);
        _ledger.Refused(ActCode.NotFound, () => Revoke(Fay));
    }

    [Fact]
    public void Nodes_and_machines_have_names_and_keys_of_their_own()
    {
        _ledger.Refused(ActCode.Conflict, () => Invite(Ada, machine: "router-1"));
        Join(Invite(Ada), Sam, Token);
        _ledger.Refused(ActCode.Conflict, () => Invite(Ada));
        Assert.Throws<ActRefusedException>(() => Invite(Ada, machine: "sam.b"));
    }

    /// <summary>Changes that people vote on do not lose or bring back a machine.</summary>
    [Fact]
    public void A_canary_and_a_halt_leave_machines_alone()
    {
        var change = _ledger.Approve(Dan, new SetPhase(1));
        _ledger.Configure(Stage.Canary, change);
        Join(Invite(Ada), Sam, Token);
        Assert.NotNull(Now.Canary);
        _ledger.Configure(Stage.Promoted, change);
        Assert.Single(Now.Machines!);
        _ledger.Configure(Stage.HaltUndo, _ledger.Halt(Fay));
        Assert.Single(Now.Machines!);
        Assert.DoesNotContain(_ledger.Entries, entry => entry.Type == EntryTypes.Configuration && entry.ToString().Contains("\"machines\"", StringComparison.Ordinal));
    }

    [Fact]
    public void A_machine_is_trusted_only_if_its_invitation_says_so()
    {
        var signed = SignedAct.Sign(Request(Invite(Ada), Sam, "sam"), Sam, Token);
        _ledger.Refused(ActCode.Conflict, () => _ledger.Append(Drafts.Join(signed, isOwn: true)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_untrusted_machine_may_ask_only_if_its_invitation_says_so(bool mayAsk)
    {
        var request = Request(Invite(Ada, mayAsk: mayAsk), Sam, "sam");
        _ledger.Refused(ActCode.Conflict, () => _ledger.Append(Drafts.Join(SignedAct.Sign(request, Sam, Token), isOwn: false, !mayAsk)));
        Append(request, Sam, Token);
        Append(Request(null, Sam, "sam.other"), Sam);
        Assert.Equal(mayAsk, Assert.Single(Now.Machines!).HasDoor);
        Assert.Equal(Now.Machines![0], Assert.Single(MachineChange.In(_ledger.Entries[^1])).Machine);

        // A version is stored without its machines.
        _ledger.Apply(Ada, new AddMember(new("zoe", Key("zoe").Verifier.Text, [])));
        var written = _ledger.Entries.Where(entry => entry.Body.GetRawText().Contains("may_ask", StringComparison.Ordinal));
        Assert.Equal(mayAsk ? [EntryTypes.Invitation, EntryTypes.Machine, EntryTypes.Machine] : [], written.Select(entry => entry.Type));
    }

    [Fact]
    public void No_key_belongs_to_both_a_machine_and_a_member()
    {
        var seed = new byte[32];
        using SigningKey machine = SigningKey.FromSeed("sam", seed), member = SigningKey.FromSeed("zoe", seed);
        Join(Invite(Ada), machine, Token);
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Ada, new AddMember(new("zoe", member.Verifier.Text, []))));
        Revoke(Fay);
        _ledger.Apply(Ada, new AddMember(new("zoe", member.Verifier.Text, [])));
        var invitation = Invite(Ada);
        _ledger.Refused(ActCode.Invalid, () => Join(invitation, machine, Token));
    }

    [Fact]
    public void A_full_mesh_refuses_a_new_machine_and_can_still_be_changed_by_vote()
    {
        var draft = Drafts.Join(SignedAct.Sign(Request(Invite(Ada), Sam, "sam"), Sam, Token), isOwn: false);
        var entry = LedgerEntry.Create(draft.Type, 9, "governance", _ledger.State.Time, draft.Id, draft.Body);
        var others = MachineRoster.Of(Enumerable.Range(0, ConfigurationCheck.MostMachines).Select(i => new Machine($"m{i}", $"key{i}", [ExpertId.Parse($"m{i}")], Own: false)));
        Assert.Equal(ActCode.TooLarge, Assert.Throws<ActRefusedException>(() => (_ledger.State with { Configuration = Now.With(others) }).Reduce(entry)).Code);

        var full = (_ledger.State with { Configuration = Now.With(others.Without("m1")) }).Reduce(entry).Configuration!;
        Assert.Equal(("m0", "m2", "sam"), (full.Machines![0].Name, full.Machines[1].Name, full.Machines[^1].Name));
        Assert.Equal("routing.phase", Assert.Single(Change.Of(new SetPhase(3), full).Diff).Path);
    }

    private string Invite(SigningKey member, long? expires = null, string machine = "sam", bool mayAsk = false)
    {
        var now = (long)_ledger.Now;
        var key = machine == "sam" ? Token : Key(machine);
        var invitation = new Invitation(People.Mesh, member.Name, machine, key.Verifier.Text, Math.Min(now, (expires ?? long.MaxValue) - 1), expires ?? now + Hour, Own: false);
        var signed = SignedAct.Sign(invitation with { MayAsk = mayAsk }, member);
        _ledger.Append(Drafts.Invitation(signed));
        return signed.Hash;
    }

    private void Join(string? invitation, params SigningKey[] signers) => Append(Request(invitation, signers[0] == Token ? Sam : signers[0], "sam"), signers);

    private MachineRequest Request(string? invitation, SigningKey machine, params string[] experts)
    {
        var request = new MachineRequest(People.Mesh, "sam", machine.Verifier.Text, [.. experts.Select(ExpertId.Parse)], $"{++_nonce:x16}", invitation);
        _ = SignedAct.TextOf(request);
        return request;
    }

    private void Append(MachineRequest request, params SigningKey[] signers) =>
        _ledger.Append(Drafts.Join(SignedAct.Sign(request, signers), _ledger.State.IsOwn(request), _ledger.State.MayAsk(request)));

    private void Revoke(SigningKey member)
    {
        var signed = SignedAct.Sign(new MachineRevocation(People.Mesh, member.Name, "sam", "It left.", (long)_ledger.Now, $"{++_nonce:x16}"), member);
        _ledger.Append(Drafts.Revocation(signed));
    }
}
