using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Mesh.Gateway;
using Mesh.Governance.Http.Certificates;
using Mesh.Ledger.Signing;
using Mesh.Testing;

namespace Expert.Worker.Tests.Gateway;

public sealed class ReplacedEndpointTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("authority.pem", 8, true)]
    [InlineData("authority.pem", 7, false)]
    [InlineData("foreign.pem", 8, false)]
    public void Only_a_certificate_from_a_newer_home_of_this_mesh_replaces_a_home(string authority, long home, bool replaces)
    {
        using X509Certificate2 own = Issue("authority.pem", 7, isMachine: false), shown = Issue(authority, home, isMachine: true);
        Assert.Equal(replaces, ReplacedEndpoint.IsFromNewerHome(shown, own, "lab"));
        Assert.False(ReplacedEndpoint.IsFromNewerHome(null, own, "lab"));
    }

    private X509Certificate2 Issue(string file, long home, bool isMachine)
    {
        new HomeNumber(home).Write(Path.Combine(_folder.Path, HomeNumber.FileName));
        using var authority = MeshAuthority.Open(Path.Combine(_folder.Path, file), "lab", TimeProvider.System);
        using var node = SigningKey.Create("sam");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return X509CertificateLoader.LoadCertificate(authority.Issue(CertifiedName.Of("lab", node.Verifier, isMachine), key.ExportSubjectPublicKeyInfo()));
    }
}
