using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using SignatureAlgorithm = NSec.Cryptography.SignatureAlgorithm;

namespace CommunityToolkit.Aspire.Hosting.Dapr.Certificates;

/// <summary>A PKCS #10 request of one of Dapr's processes. Its key is P-256 up to Dapr 1.17, and Ed25519 from 1.18.</summary>
internal static class SigningRequest
{
    private const string Elliptic = "1.2.840.10045.2.1", Ed25519 = "1.3.101.112";

    /// <exception cref="CryptographicException">It is no request, its key is of another kind, or its sender does not have that key.</exception>
    public static PublicKey KeyOf(string pem)
    {
        var key = CertificateRequest.LoadSigningRequestPem(pem, HashAlgorithmName.SHA256, CertificateRequestLoadOptions.SkipSignatureValidation).PublicKey;
        try
        {
            var request = new AsnReader(Convert.FromBase64String(pem[PemEncoding.Find(pem).Base64Data]), AsnEncodingRules.DER).ReadSequence();
            var signed = request.ReadEncodedValue();
            request.ReadSequence(); // the algorithm, which the kind of key settles
            return Verifies(key, signed.Span, request.ReadBitString(out _)) ? key : throw new CryptographicException("The request is not signed with the key that it names.");
        }
        catch (AsnContentException fault)
        {
            throw new CryptographicException("The request is malformed.", fault);
        }
    }

    /// <summary>.NET cannot verify Ed25519 by itself.</summary>
    private static bool Verifies(PublicKey key, ReadOnlySpan<byte> signed, byte[] signature)
    {
        if (key.Oid.Value == Ed25519)
            return NSec.Cryptography.PublicKey.TryImport(SignatureAlgorithm.Ed25519, key.EncodedKeyValue.RawData, NSec.Cryptography.KeyBlobFormat.RawPublicKey, out var raw)
                && SignatureAlgorithm.Ed25519.Verify(raw!, signed, signature);
        using var elliptic = key.Oid.Value == Elliptic ? key.GetECDsaPublicKey() : null;
        return elliptic?.VerifyData(signed, signature, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence) ?? false;
    }
}
