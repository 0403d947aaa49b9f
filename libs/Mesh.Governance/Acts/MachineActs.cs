using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Experts;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Acts;

/// <summary>A member lets one machine join, once.</summary>
/// <param name="Machine">The name that it will have.</param>
/// <param name="Key">The invitation's own verifier key, under the machine's name. Whoever has its private half, which is in the token alone, may join.</param>
/// <param name="Created">Unix time in seconds.</param>
/// <param name="Expires">Unix time in seconds, at most <see cref="MostDays"/> days after <paramref name="Created"/>.</param>
/// <param name="Own">See <see cref="Members.Machine"/>.</param>
public sealed record Invitation(string Mesh, string Member, string Machine, string Key, long Created, long Expires, bool Own) : IAct<Invitation>
{
    public const int MostDays = 30;

    /// <inheritdoc cref="Members.Machine.MayAsk"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayAsk { get; init; }

    static string IAct<Invitation>.Kind => "invitation";

    static JsonTypeInfo<Invitation> IAct<Invitation>.Json => GovernanceJson.Default.Invitation;

    void IAct<Invitation>.Check()
    {
        MachineNames.Check<Invitation>(Machine, Key);
        SignedAct.CheckTime<Invitation>(Created);
        SignedAct.Require<Invitation>(Expires > Created && Expires - Created <= MostDays * 86_400L, $"it must expire within {MostDays} days after it was created.");
    }
}

/// <summary>A machine joins, or says that it has other experts now. Signed with its own key, and the first time with the invitation's too.</summary>
/// <param name="Key">The machine's verifier key, for notes.</param>
/// <param name="Nonce">16 to 64 hex digits: the same experts can come back.</param>
/// <param name="Invitation">Its hash; null: the machine is one of the mesh already.</param>
public sealed record MachineRequest(string Mesh, string Machine, string Key, IReadOnlyList<ExpertId> Experts, string Nonce, string? Invitation = null) : IAct<MachineRequest>
{
    static string IAct<MachineRequest>.Kind => "machine";

    static JsonTypeInfo<MachineRequest> IAct<MachineRequest>.Json => GovernanceJson.Default.MachineRequest;

    void IAct<MachineRequest>.Check()
    {
        MachineNames.Check<MachineRequest>(Machine, Key);
        SignedAct.Require<MachineRequest>(Experts.Count is > 0 and <= Members.Machine.MostExperts && Experts.Distinct().Count() == Experts.Count,
            $"it must have 1 to {Members.Machine.MostExperts} experts, each once.");
        SignedAct.Require<MachineRequest>(Experts.All(e => Members.Machine.IsOf(Machine, e)), $"expert names must be '{Machine}' or begin with '{Machine}.'.");
        SignedAct.CheckNonce<MachineRequest>(Nonce);
        if (Invitation is not null)
            SignedAct.CheckHash<MachineRequest>(Invitation);
    }
}

/// <summary>A member puts a machine out, at once, and withdraws all invitations of its name. There need not be a machine yet.</summary>
/// <param name="Created">Unix time in seconds.</param>
public sealed record MachineRevocation(string Mesh, string Member, string Machine, string Reason, long Created, string Nonce) : IAct<MachineRevocation>
{
    static string IAct<MachineRevocation>.Kind => "revocation";

    static JsonTypeInfo<MachineRevocation> IAct<MachineRevocation>.Json => GovernanceJson.Default.MachineRevocation;

    void IAct<MachineRevocation>.Check()
    {
        SignedAct.CheckReason<MachineRevocation>(Reason, isNeeded: true);
        SignedAct.CheckTime<MachineRevocation>(Created);
        SignedAct.CheckNonce<MachineRevocation>(Nonce);
    }
}

/// <summary>A node or a machine asks for a certificate. Whoever else hands the same request in gets one that is of no use without the private key.</summary>
/// <param name="Name">Of the node or the machine that signs it.</param>
/// <param name="TlsKey">The public key that the certificate shall be of: SubjectPublicKeyInfo, in base64.</param>
public sealed record CertificateOrder(string Mesh, string Name, string TlsKey) : IAct<CertificateOrder>
{
    private const int MostKeyCharacters = 1024;

    static string IAct<CertificateOrder>.Kind => "certificate";

    static JsonTypeInfo<CertificateOrder> IAct<CertificateOrder>.Json => GovernanceJson.Default.CertificateOrder;

    void IAct<CertificateOrder>.Check() => SignedAct.Require<CertificateOrder>(TlsKey.Length is > 0 and <= MostKeyCharacters,
        $"a public key must have 1 to {MostKeyCharacters} characters.");
}

/// <summary>A gateway says where it is reached and which machines have dialled it.</summary>
/// <param name="Gateway">The node's name.</param>
/// <param name="Address">Where machines dial it: <c>host:port</c>.</param>
/// <param name="Created">Unix time in milliseconds; every report of a gateway has a later one.</param>
/// <param name="Gone">Machines that have left since its last report; <paramref name="Machines"/> are then those that have come. Null: it has no others.</param>
/// <param name="Closed">True in its last report before it stops listening.</param>
/// <param name="LanAddress">For tokens, where <paramref name="Address"/> is only a host name that the local network may not know.</param>
public sealed record GatewayReport(
    string Mesh, string Gateway, string Address, IReadOnlyList<string> Machines, long Created, IReadOnlyList<string>? Gone = null, bool? Closed = null, string? LanAddress = null)
    : IAct<GatewayReport>
{
    private const int MostAddressCharacters = 280;

    static string IAct<GatewayReport>.Kind => "gateway";

    static JsonTypeInfo<GatewayReport> IAct<GatewayReport>.Json => GovernanceJson.Default.GatewayReport;

    void IAct<GatewayReport>.Check()
    {
        SignedAct.Require<GatewayReport>(Address.Length is > 0 and <= MostAddressCharacters && LanAddress?.Length is null or (> 0 and <= MostAddressCharacters),
            $"an address must have 1 to {MostAddressCharacters} characters.");
        SignedAct.Require<GatewayReport>(Machines.Count <= Configurations.ConfigurationCheck.MostMachines,
            $"it can name at most {Configurations.ConfigurationCheck.MostMachines} machines.");
    }
}

internal static class MachineNames
{
    /// <exception cref="ActRefusedException">The name is none, or the key is no verifier key of that name.</exception>
    public static void Check<T>(string machine, string key) where T : IAct<T>
    {
        SignedAct.Require<T>(Machine.IsName(machine), $"a machine's name must be {Machine.NameRule}");
        try
        {
            SignedAct.Require<T>(VerifierKey.Parse(key) is { Kind: KeyKind.Note } verifier && verifier.Name == machine, $"the key must be a note key named '{machine}'.");
        }
        catch (FormatException fault)
        {
            SignedAct.Require<T>(false, fault.Message);
        }
    }
}
