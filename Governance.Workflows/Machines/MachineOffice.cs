using System.Security.Cryptography;
using Governance.Workflows.Ledger;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.State;
using Mesh.Ledger.Signing;

namespace Governance.Workflows.Machines;

/// <summary>Lets machines in and puts them out: each is an entry of the ledger. It also signs certificates, of nodes, fleets and machines alike.</summary>
internal sealed class MachineOffice(GovernanceLedger ledger, IConfiguration configuration, TimeProvider time) : IDisposable
{
    private readonly Lock _opening = new();
    private MeshAuthority? _authority;

    public MeshAuthority Authority
    {
        get
        {
            lock (_opening)
                return _authority ??= MeshAuthority.Open(Path.Combine(GovernanceOptions.DataFolder(configuration), "governance", "authority.pem"), ledger.State.Configuration!.Mesh, time);
        }
    }

    /// <summary>No rule of the ledger, which may have such a machine already.</summary>
    public static void CheckNewName(string machine)
    {
        if (machine == "mesh")
            throw new ActRefusedException(ActCode.Conflict, $"'{machine}' is the default model's name. Choose another name.");
    }

    /// <exception cref="ActRefusedException">The rules refuse it.</exception>
    public async Task<Invitation> InviteAsync(string note, CancellationToken cancellationToken)
    {
        var signed = SignedAct.Parse<Invitation>(note);
        CheckNewName(signed.Act.Machine);
        await ledger.AppendAsync(EntryTypes.Invitation, EntryIds.Invitation(signed.Hash), new(note), GovernanceJson.Default.NoteBody, cancellationToken);
        return signed.Act;
    }

    /// <summary>The same request again, as after an answer that was lost, is answered as the first one.</summary>
    /// <inheritdoc cref="InviteAsync"/>
    public async Task<MachineRequest> JoinAsync(string note, CancellationToken cancellationToken)
    {
        var signed = SignedAct.Parse<MachineRequest>(note);
        var act = signed.Act;
        var state = await ledger.RefreshAsync(cancellationToken);
        var isThere = state.Configuration!.FindMachine(act.Machine) is { } known && known.Key == act.Key && known.Experts.SequenceEqual(act.Experts);
        if (!isThere || !signed.Note.IsSignedBy(VerifierKey.Parse(act.Key)))
            await ledger.AppendAsync(Drafts.Join(signed, state.IsOwn(act), state.MayAsk(act)), cancellationToken);
        return act;
    }

    /// <inheritdoc cref="InviteAsync"/>
    public async Task<MachineRevocation> RevokeAsync(string note, CancellationToken cancellationToken)
    {
        var signed = SignedAct.Parse<MachineRevocation>(note);
        await ledger.AppendAsync(Drafts.Revocation(signed), cancellationToken);
        return signed.Act;
    }

    /// <returns>The certificate, DER.</returns>
    /// <exception cref="ActRefusedException">No node and no machine of this mesh asks, or it is no key.</exception>
    public async Task<byte[]> CertifyAsync(string note, CancellationToken cancellationToken)
    {
        var governed = (await ledger.RefreshAsync(cancellationToken)).Configuration!;
        var signed = SignedAct.Parse<CertificateOrder>(note).Of(governed);
        var (node, machine) = (governed.Nodes.FirstOrDefault(n => n.Name == signed.Act.Name), governed.FindMachine(signed.Act.Name));
        var fleet = node is null ? governed.FindFleet(signed.Act.Name) : null;
        var keys = fleet?.Verifiers ?? [(node?.Verifier ?? machine?.Verifier)?.As(KeyKind.Note)
            ?? throw new ActRefusedException(ActCode.NotFound, $"There is no machine '{signed.Act.Name}' in this mesh, or it was revoked.")];
        if (keys.FirstOrDefault(signed.Note.IsSignedBy) is not { } key)
            throw new ActRefusedException(ActCode.WrongSignature, $"This request is not signed by '{signed.Act.Name}'.");
        try
        {
            var name = CertifiedName.Of(governed.Mesh, key, isMachine: node is null && fleet is null) with { IsFleet = fleet is not null };
            return Authority.Issue(name, Convert.FromBase64String(signed.Act.TlsKey));
        }
        catch (Exception fault) when (fault is CryptographicException or FormatException)
        {
            throw new ActRefusedException(ActCode.Invalid, $"Invalid public key: {fault.Message}");
        }
    }

    public void Dispose() => _authority?.Dispose();
}
