using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace CommunityToolkit.Aspire.Hosting.Dapr.Certificates;

/// <summary>Who a process of Dapr is: <c>spiffe://domain/ns/space/id</c>.</summary>
internal sealed record Identity(string Domain, string Space, string Id)
{
    public Uri Uri { get; } = new($"spiffe://{Domain}/ns/{Space}/{Id}");

    /// <summary>
    /// The scheduler does not start without the name that it has in a cluster.
    /// That ends in <c>cluster.local</c> up to Dapr 1.16, and in the trust domain from 1.17.
    /// </summary>
    public IEnumerable<string> DnsNames =>
        Id == "dapr-scheduler" ? new[] { "cluster.local", Domain }.Distinct().Select(end => $"dapr-scheduler-server-0.dapr-scheduler-server.{Space}.svc.{end}") : [];
}

/// <summary>A root of its own, whose key never leaves this process, signs what Dapr's processes show each other.</summary>
internal sealed class Authority
{
    /// <summary>Dapr asks for the next certificate when half of the time is over.</summary>
    private static readonly TimeSpan Validity = TimeSpan.FromDays(1), Skew = TimeSpan.FromMinutes(15), Lifetime = TimeSpan.FromDays(3650);
    private readonly TimeProvider _time;
    private readonly X509Certificate2 _root;

    public Authority(TimeProvider time)
    {
        _time = time;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("O=mesh", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        var now = time.GetUtcNow();
        _root = request.CreateSelfSigned(now - Skew - Skew, now + Lifetime + Lifetime);
    }

    /// <summary>What all of them trust; no secret.</summary>
    public string Anchors => _root.ExportCertificatePem();

    /// <exception cref="CryptographicException">It is no request, or its sender has not the key that it names.</exception>
    public X509Certificate2 Sign(Identity identity, string request) => Issue(identity, SigningRequest.KeyOf(request), Validity);

    /// <summary>One with its key, for a server that lives as long as this process.</summary>
    public X509Certificate2 Make(Identity identity)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issued = Issue(identity, new(key), Lifetime);
        using var whole = issued.CopyWithPrivateKey(key);
        // Windows serves TLS with none but a loaded one.
        return X509CertificateLoader.LoadPkcs12(whole.Export(X509ContentType.Pkcs12), null);
    }

    private X509Certificate2 Issue(Identity identity, PublicKey key, TimeSpan validity)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(identity.Uri);
        foreach (var name in identity.DnsNames)
            names.AddDnsName(name);
        var certificate = new CertificateRequest(new X500DistinguishedName(""), key, HashAlgorithmName.SHA256);
        certificate.CertificateExtensions.Add(names.Build(critical: true));
        certificate.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        certificate.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        certificate.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new("1.3.6.1.5.5.7.3.1"), new("1.3.6.1.5.5.7.3.2")], false)); // servers and clients
        certificate.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(_root, true, false));
        var now = _time.GetUtcNow();
        // The overload that takes the root itself signs only keys of the root's own kind.
        using var signer = _root.GetECDsaPrivateKey()!;
        return certificate.Create(_root.SubjectName, X509SignatureGenerator.CreateForECDsa(signer), now - Skew, now + validity, RandomNumberGenerator.GetBytes(16));
    }
}
