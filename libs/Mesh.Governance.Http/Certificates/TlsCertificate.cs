using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Mesh.Governance.Http.Certificates;

/// <summary>Makes a certificate with its key fit for TLS. Windows uses only a key that lies in a key store, where it stays until the certificate is disposed.</summary>
internal static class TlsCertificate
{
    public static X509Certificate2 Of(X509Certificate2 certificate)
    {
        var exported = certificate.Export(X509ContentType.Pkcs12);
        return Load(store => X509CertificateLoader.LoadPkcs12(exported, null, store));
    }

    /// <summary>A logon without a password, as that of a task which starts at boot, cannot open the user's store. It can use the machine's.</summary>
    internal static X509Certificate2 Load(Func<X509KeyStorageFlags, X509Certificate2> into)
    {
        try
        {
            return into(X509KeyStorageFlags.DefaultKeySet);
        }
        catch (CryptographicException)
        {
            return into(X509KeyStorageFlags.MachineKeySet);
        }
    }
}
