using System.Security.Cryptography.X509Certificates;
using Mesh.Governance.Http.Certificates;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Governance.Http.Tests.Certificates;

public sealed class MeshTrustTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _clock = new(new(2027, 1, 15, 12, 0, 0, TimeSpan.Zero));
    private readonly SigningKey _sam = SigningKey.Create("sam");

    [Fact]
    public void The_root_outlives_its_process_and_tells_whose_certificate_it_is()
    {
        using var identity = new TlsIdentity(Path.Combine(_folder.Path, "tls.pem"));
        string fingerprint;
        using (var authority = Open("lab"))
            fingerprint = authority.Fingerprint;
        using (var authority = Open("lab"))
        {
            Assert.Equal(fingerprint, authority.Fingerprint);
            identity.Take(Issue(authority, identity, isMachine: true));
        }
        var name = new MeshTrust("lab", fingerprint).Read(identity.Certificate, _clock.GetUtcNow());
        Assert.Equal(("lab", "sam", true), (name!.Mesh, name.Name, name.IsMachine));
        Assert.True(name.IsOf(_sam.Verifier));
        using var other = SigningKey.Create("sam");
        Assert.False(name.IsOf(other.Verifier));
        Assert.Equal(fingerprint, MeshTrust.Of(identity.Certificate!, "lab").Fingerprint);
    }

    [Fact]
    public void Others_certificates_and_old_ones_are_nobodys()
    {
        using var identity = new TlsIdentity(Path.Combine(_folder.Path, "tls.pem"));
        using var authority = Open("lab");
        using var foreign = MeshAuthority.Open(Path.Combine(_folder.Path, "foreign.pem"), "lab", _clock);
        identity.Take(Issue(authority, identity, isMachine: false));
        Assert.Null(new MeshTrust("lab", foreign.Fingerprint).Read(identity.Certificate, _clock.GetUtcNow()));
        Assert.Null(new MeshTrust("other", authority.Fingerprint).Read(identity.Certificate, _clock.GetUtcNow()));
        Assert.Null(new MeshTrust("lab", authority.Fingerprint).Read(identity.Certificate, _clock.GetUtcNow() + MeshAuthority.Validity + TimeSpan.FromMinutes(1)));
        Assert.Null(new MeshTrust("lab", authority.Fingerprint).Read(null, _clock.GetUtcNow()));
        Assert.NotNull(new MeshTrust("lab", authority.Fingerprint).Read(identity.Certificate, _clock.GetUtcNow()));
    }

    [Fact]
    public void The_root_is_where_stored_certificates_have_it()
    {
        using var identity = new TlsIdentity(Path.Combine(_folder.Path, "tls.pem"));
        using var authority = Open("lab");
        identity.Take(Issue(authority, identity, isMachine: false));
        var root = RootExtension.In(identity.Certificate!)!;
        if (!OperatingSystem.IsWindows())
            Assert.Equal(identity.Certificate!.Extensions["2.25.81491584063482835428642502473581551196"]!.RawData, root);
        using var without = X509CertificateLoader.LoadCertificate(root);
        Assert.Null(RootExtension.In(without));
    }

    [Fact]
    public void A_damaged_root_is_named()
    {
        File.WriteAllText(Path.Combine(_folder.Path, "authority.pem"), "nothing");
        Assert.Contains("authority.pem", Assert.Throws<InvalidDataException>(() => Open("lab")).Message);
    }

    public void Dispose()
    {
        _sam.Dispose();
        _folder.Dispose();
    }

    private MeshAuthority Open(string mesh) => MeshAuthority.Open(Path.Combine(_folder.Path, "authority.pem"), mesh, _clock);

    private byte[] Issue(MeshAuthority authority, TlsIdentity identity, bool isMachine)
    {
        var order = Acts.SignedAct.Parse<Acts.CertificateOrder>(SignedNote.Sign(identity.OrderOf("lab", "sam"), _sam).ToString()).Act;
        return authority.Issue(CertifiedName.Of("lab", _sam.Verifier, isMachine), Convert.FromBase64String(order.TlsKey));
    }
}
