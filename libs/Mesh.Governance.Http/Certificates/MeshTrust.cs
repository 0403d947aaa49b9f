using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Mesh.Governance.Http.Certificates;

/// <summary>
/// Tells who shows a certificate. The root is known by its fingerprint alone, and every certificate brings it along, so that a machine can check the first gateway that it meets.
/// </summary>
/// <param name="mesh">The mesh's name.</param>
/// <param name="fingerprint">Of the root, as <see cref="MeshAuthority.Fingerprint"/> has it.</param>
public sealed class MeshTrust(string mesh, string fingerprint)
{
    public string Fingerprint => fingerprint;

    /// <summary>Of the authority that signed a process's own certificate, which governance gave it.</summary>
    public static MeshTrust Of(X509Certificate2 own, string mesh) => new(mesh, FingerprintOf(RootExtension.In(own)));

    /// <summary>For TLS too, where <see cref="Read"/> decides: by default each handshake sorts all of the system's roots, which takes longer than the rest of it.</summary>
    public static X509ChainPolicy NoSystemRoots() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,   // who is revoked is no longer in the configuration
        DisableCertificateDownloads = true,
    };

    /// <summary>For a machine that knows no mesh yet. The time is not checked, because its clock may be wrong.</summary>
    /// <returns>The mesh and the authority that really signed a node's certificate; null for any other certificate.</returns>
    public static (string Mesh, string Authority)? MeshOfNode(X509Certificate? shown)
    {
        try
        {
            if (shown is not X509Certificate2 certificate || RootExtension.In(certificate) is null
                || CertifiedName.Read(certificate) is not { IsMachine: false, IsFleet: false } name)
                return null;
            var trust = Of(certificate, name.Mesh);
            return trust.Read(certificate, certificate.NotAfter.ToUniversalTime() - MeshAuthority.Validity / 2) is null ? null : (name.Mesh, trust.Fingerprint);
        }
        catch (Exception fault) when (fault is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    internal static string FingerprintOf(ReadOnlySpan<byte> certificate) => Convert.ToHexStringLower(SHA256.HashData(certificate));

    /// <summary>Null: the mesh's authority did not sign it, or it is not valid at that time.</summary>
    public CertifiedName? Read(X509Certificate? shown, DateTimeOffset now)
    {
        if (shown is null)
            return null;
        using var certificate = X509CertificateLoader.LoadCertificate(shown.GetRawCertData());
        if (RootExtension.In(certificate) is not { } extension || FingerprintOf(extension) != fingerprint)
            return null;
        using var root = X509CertificateLoader.LoadCertificate(extension);
        using var chain = new X509Chain { ChainPolicy = NoSystemRoots() };
        chain.ChainPolicy.CustomTrustStore.Add(root);
        chain.ChainPolicy.VerificationTime = now.UtcDateTime;
        chain.ChainPolicy.VerificationTimeIgnored = false;
        return chain.Build(certificate) && CertifiedName.Read(certificate) is { } name && name.Mesh == mesh ? name : null;
    }
}
