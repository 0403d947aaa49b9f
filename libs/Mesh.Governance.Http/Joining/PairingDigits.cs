using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Mesh.Governance.Http.Joining;

/// <summary>
/// The six digits that both sides compute. The machine commits to its nonce before it learns the mesh's, and reveals it only afterwards.
/// So neither side can choose the digits, and nobody between them can.
/// </summary>
public static class PairingDigits
{
    /// <summary>How long they can be confirmed.</summary>
    public static readonly TimeSpan Validity = TimeSpan.FromMinutes(5);

    public static string NewNonce() => RandomNumberGenerator.GetHexString(64, lowercase: true);

    public static string CommitmentOf(string machine, string key, string nonce) => Convert.ToHexStringLower(Hash("mesh-commitment/v1", machine, key, nonce));

    public static string Of(string mesh, string authority, string machine, string key, string machineNonce, string meshNonce) =>
        (BinaryPrimitives.ReadUInt64BigEndian(Hash("mesh-digits/v1", mesh, authority, machine, key, machineNonce, meshNonce)) % 1_000_000)
            .ToString("D6", CultureInfo.InvariantCulture);

    /// <summary>Each part is hashed alone, so that no text can move from one into the next.</summary>
    private static byte[] Hash(params string[] parts) => SHA256.HashData([.. parts.SelectMany(part => SHA256.HashData(Encoding.UTF8.GetBytes(part)))]);
}
