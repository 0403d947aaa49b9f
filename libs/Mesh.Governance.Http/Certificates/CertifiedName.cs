using System.Security.Cryptography.X509Certificates;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Http.Certificates;

/// <summary>Whom a certificate of the mesh is about.</summary>
/// <param name="IsMachine">A machine that joined; else a node of the mesh.</param>
/// <param name="PublicKey">The Ed25519 key that it signs with, 64 hex digits: a name can be given again, a key cannot.</param>
public sealed record CertifiedName(string Mesh, string Name, bool IsMachine, string PublicKey)
{
    private const string Organization = "2.5.4.10", Unit = "2.5.4.11", CommonName = "2.5.4.3", SerialNumber = "2.5.4.5";
    private const string Machine = "machine", Node = "node", Replica = "fleet";

    /// <summary>A replica of the fleet of this name. Releases without fleets read no such certificate.</summary>
    public bool IsFleet { get; init; }

    public static CertifiedName Of(string mesh, VerifierKey key, bool isMachine) => new(mesh, key.Name, isMachine, Convert.ToHexStringLower(key.PublicKeyBytes));

    public bool IsOf(VerifierKey key) => Name == key.Name && PublicKey == Convert.ToHexStringLower(key.PublicKeyBytes);

    internal X500DistinguishedName Subject
    {
        get
        {
            var name = new X500DistinguishedNameBuilder();
            name.AddOrganizationName(Mesh);
            name.AddOrganizationalUnitName(IsFleet ? Replica : IsMachine ? Machine : Node);
            name.AddCommonName(Name);
            name.Add(SerialNumber, PublicKey, System.Formats.Asn1.UniversalTagNumber.PrintableString);
            return name.Build();
        }
    }

    /// <summary>Null: it is no certificate of a mesh.</summary>
    internal static CertifiedName? Read(X509Certificate2 certificate)
    {
        var parts = new Dictionary<string, string>();
        foreach (var part in certificate.SubjectName.EnumerateRelativeDistinguishedNames())
            if (part.HasMultipleElements || !parts.TryAdd(part.GetSingleElementType().Value!, part.GetSingleElementValue() ?? ""))
                return null;
        return parts.Count == 4 && parts.TryGetValue(Organization, out var mesh) && parts.TryGetValue(Unit, out var unit) && unit is Machine or Node or Replica
            && parts.TryGetValue(CommonName, out var name) && parts.TryGetValue(SerialNumber, out var key)
            ? new(mesh, name, unit == Machine, key) { IsFleet = unit == Replica } : null;
    }
}
