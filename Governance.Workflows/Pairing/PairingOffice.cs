using Governance.Workflows.Ledger;
using Governance.Workflows.Machines;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Platform.Status;
using ServiceDefaults;

namespace Governance.Workflows.Pairing;

/// <summary>Takes knocks from gateways and orders from admins. It admits nobody: only an invitation in the ledger does.</summary>
internal sealed class PairingOffice(
    GovernanceLedger ledger, MachineOffice machines, LanSwitch lan, Knocks knocks, Resignations resignations, ServiceOutput? output = null)
{
    public PairingView Read()
    {
        FindInvitations();
        var waiting = Array.ConvertAll(knocks.Waiting, knock => knock with { Replaces = resignations.HasLeft(knock.Machine) });
        return new(lan.IsOn, lan.Revision, waiting, knocks.Confirmed);
    }

    /// <exception cref="ActRefusedException">The rules refuse it.</exception>
    public async Task<KnockAnswer> KnockAsync(string note, CancellationToken cancellationToken)
    {
        var (signed, configuration) = await ParseAsync<Knock>(note, cancellationToken);
        var knock = signed.Act;
        if (signed.SignedByNode(knock.Gateway, NodeKind.Worker, configuration) is null)
            throw new ActRefusedException(ActCode.WrongSignature, "This knock is not signed by a gateway of this mesh.");
        if (!lan.IsOn)
            throw new ActRefusedException(ActCode.NotApproved, PairingView.Off);
        FindInvitations();
        if (knock.Nonce is null)
            return Begin(knock, configuration);
        var (answer, shown) = knocks.Reveal(knock, machines.Authority.Fingerprint);
        if (shown is not null)
            Say($"The machine '{shown.Machine}' at {shown.From} asks to join. If it shows {shown.Digits}, run `mesh pair {shown.Digits}`. Add --own if it is yours.");
        return answer;
    }

    /// <inheritdoc cref="KnockAsync"/>
    public async Task<PairingView> RefuseAsync(string note, CancellationToken cancellationToken)
    {
        var refusal = await OfAdminAsync<KnockRefusal>(note, act => act.Member, cancellationToken);
        FindInvitations();
        return knocks.Refuse(refusal.Knock, "An admin of the mesh refused this machine.")
            ? Read()
            : throw new ActRefusedException(ActCode.NotFound, "This knock has expired, or was already answered.");
    }

    /// <inheritdoc cref="KnockAsync"/>
    public async Task<PairingView> SwitchAsync(string note, CancellationToken cancellationToken)
    {
        var order = await OfAdminAsync<LanOrder>(note, act => act.Member, cancellationToken);
        lan.Apply(order);
        if (!order.On)
            knocks.Refuse(null, PairingView.Off);
        Say($"{order.Member} {(order.On ? "opened" : "closed")} the mesh to the local network.");
        return Read();
    }

    /// <summary>A taken name counts against the limits too, so that nobody can try out names quickly.</summary>
    private KnockAnswer Begin(Knock knock, MeshConfiguration configuration)
    {
        MachineOffice.CheckNewName(knock.Machine);
        var nonce = knocks.Begin(knock);
        var isOfMachine = configuration.FindMachine(knock.Machine) is not null && !resignations.HasLeft(knock.Machine);
        if (!isOfMachine && configuration.Nodes.All(node => node.Name != knock.Machine))
            return new(nonce);
        var taken = $"The name '{knock.Machine}' is taken in this mesh. Choose another with `mesh join --name NAME`.";
        if (isOfMachine)
            taken += $" If the old machine is gone, run `mesh revoke {knock.Machine}` on the mesh's computer, and then `mesh join` here.";
        knocks.Refuse(knock.Commitment, taken);
        throw new ActRefusedException(ActCode.Conflict, taken);
    }

    private void FindInvitations() => knocks.Confirm(key => ledger.State.Invitations.Values.FirstOrDefault(invitation => invitation.Act.Key == key)?.Hash);

    private async Task<T> OfAdminAsync<T>(string note, Func<T, string> memberOf, CancellationToken cancellationToken) where T : IAct<T>
    {
        var (signed, configuration) = await ParseAsync<T>(note, cancellationToken);
        var member = signed.SignedBy(memberOf(signed.Act), configuration);
        return member.Has(Role.Admin) ? signed.Act : throw new ActRefusedException(ActCode.WrongRole, $"'{member.Name}' may not decide who joins: that requires the role admin.");
    }

    private async Task<(SignedAct<T>, MeshConfiguration)> ParseAsync<T>(string note, CancellationToken cancellationToken) where T : IAct<T>
    {
        var configuration = (await ledger.RefreshAsync(cancellationToken)).Configuration!;
        return (SignedAct.Parse<T>(note).Of(configuration), configuration);
    }

    private void Say(string text) => output?.WriteLine(NoticeLine.Of(text));
}
