using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Mesh.Governance.Acts;
using Mesh.Platform.Files;

namespace Mesh.Governance.Http.Certificates;

/// <summary>A key for TLS and the newest certificate of it, in a file for its owner alone: whoever starts again while governance is away shows the old one.</summary>
public sealed class TlsIdentity : IDisposable
{
    private readonly string _path;
    private readonly ECDsa _key;
    private volatile X509Certificate2? _certificate;

    /// <param name="path">Of the file; one that cannot be read is replaced. Empty: nothing is kept.</param>
    public TlsIdentity(string path)
    {
        _path = path;
        _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (!File.Exists(path))
            return;
        try
        {
            var text = TextFile.Read(path);
            using var kept = X509Certificate2.CreateFromPem(text, text);
            var key = kept.GetECDsaPrivateKey()!;
            _key.Dispose();
            _key = key;
            _certificate = TlsCertificate.Of(kept);
        }
        catch (Exception fault) when (fault is CryptographicException or InvalidDataException)
        {
            // Governance signs another.
        }
    }

    /// <summary>Null until there is one.</summary>
    public X509Certificate2? Certificate => _certificate;

    /// <summary>What governance asks for, to be signed by the node or the machine.</summary>
    public string OrderOf(string mesh, string name) => SignedAct.TextOf(new CertificateOrder(mesh, name, Convert.ToBase64String(_key.ExportSubjectPublicKeyInfo())));

    /// <param name="issued">DER.</param>
    /// <exception cref="CryptographicException">It is no certificate of this key.</exception>
    public void Take(byte[] issued)
    {
        using var bare = X509CertificateLoader.LoadCertificate(issued);
        using var whole = bare.CopyWithPrivateKey(_key);
        if (_path.Length > 0)
            DurableFile.Write(_path, Encoding.ASCII.GetBytes($"{bare.ExportCertificatePem()}\n{_key.ExportPkcs8PrivateKeyPem()}\n"));
        _certificate = TlsCertificate.Of(whole);   // connections that use the old one keep it
    }

    public void Dispose()
    {
        _certificate?.Dispose();
        _key.Dispose();
    }
}
