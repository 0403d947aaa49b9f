using System.Formats.Asn1;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Mesh.Platform.Files;

namespace Mesh.Governance.Http.Certificates;

/// <summary>Orders the homes of one mesh. Each restore raises it, and the authority signs it into every certificate.</summary>
/// <param name="Value">0 for a mesh that was never restored.</param>
public sealed record HomeNumber(long Value)
{
    /// <summary>Beside the authority's key, and in the folder of a node that has followed a restored home.</summary>
    public const string FileName = "home-number";

    /// <summary>A random GUID in pieces, under Microsoft's arc for such identifiers. Windows cannot read larger numbers.</summary>
    private const string Extension = "1.2.840.113556.1.8000.2554.41873.9264.52711.19038.38514.7316942.11840277";

    /// <summary>The time orders two restores of one file, which know nothing of each other.</summary>
    public HomeNumber Next(DateTimeOffset now) => new(Math.Max(Value + 1, now.ToUnixTimeMilliseconds()));

    /// <summary>Of a certificate that <see cref="MeshTrust"/> has accepted.</summary>
    public static HomeNumber Of(X509Certificate2 certificate) => new(
        certificate.Extensions[Extension] is { } found && AsnDecoder.TryReadInt64(found.RawData, AsnEncodingRules.DER, out var value, out _)
            ? value : 0);

    /// <summary>A missing file means 0.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static HomeNumber Read(string path) => !File.Exists(path) ? new(0)
        : long.TryParse(TextFile.Read(path).Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? new(value)
        : throw new InvalidDataException($"{path} is damaged: it must hold one number. On a joined machine, remove it.");

    /// <exception cref="IOException">It is not known to be on disk.</exception>
    public void Write(string path) => DurableFile.Write(path, Encoding.ASCII.GetBytes(Value.ToString(CultureInfo.InvariantCulture)));

    /// <summary>The extension is not critical, because TLS libraries refuse critical ones that they do not know.</summary>
    internal void AddTo(CertificateRequest request)
    {
        if (Value == 0)
            return;
        var writer = new AsnWriter(AsnEncodingRules.DER);
        writer.WriteInteger(Value);
        request.CertificateExtensions.Add(new X509Extension(Extension, writer.Encode(), critical: false));
    }
}
