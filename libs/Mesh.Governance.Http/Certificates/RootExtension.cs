using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Mesh.Governance.Http.Certificates;

/// <summary>The extension in which each certificate of a mesh carries the mesh's root.</summary>
internal static class RootExtension
{
    /// <summary>An arc that anybody may use, made of a random UUID. Stored certificates have it, so it must stay.</summary>
    public const string Oid = "2.25.81491584063482835428642502473581551196";

    private static readonly Asn1Tag Extensions = new(TagClass.ContextSpecific, 3, isConstructed: true);

    /// <summary>Reads the certificate's own bytes (RFC 5280, 4.1), because a system may cut the identifier's long number.</summary>
    /// <returns>The root as DER, or null if the certificate has none.</returns>
    public static byte[]? In(X509Certificate certificate)
    {
        try
        {
            var fields = new AsnReader(certificate.GetRawCertData(), AsnEncodingRules.DER).ReadSequence().ReadSequence();
            while (fields.PeekTag() != Extensions)
                fields.ReadEncodedValue();
            for (var all = fields.ReadSequence(Extensions).ReadSequence(); all.HasData;)
                if (all.ReadSequence() is var extension && extension.ReadObjectIdentifier() == Oid)
                    return extension.ReadOctetString();
            return null;
        }
        catch (AsnContentException)
        {
            return null;
        }
    }
}
