using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Mesh.Governance.Http.Certificates;

namespace Mesh.Governance.Http.Tests.Certificates;

public sealed class TlsCertificateTests
{
    [Theory]
    [InlineData(true, X509KeyStorageFlags.DefaultKeySet)]
    [InlineData(false, X509KeyStorageFlags.MachineKeySet)]
    public void A_key_goes_to_the_machines_store_only_if_the_users_is_closed(bool isOpen, X509KeyStorageFlags expected)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var made = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1));
        List<X509KeyStorageFlags> used = [];

        using var loaded = TlsCertificate.Load(store =>
        {
            if (!isOpen && store != X509KeyStorageFlags.MachineKeySet)
                throw new CryptographicException("Access denied.");
            used.Add(store);
            return X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pkcs12), null, store);
        });

        Assert.Equal([expected], used);
        Assert.True(loaded.HasPrivateKey);
    }
}
