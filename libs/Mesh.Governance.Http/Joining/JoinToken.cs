using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Texts;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Http.Joining;

/// <summary>What <c>mesh invite</c> hands out and <c>mesh join</c> takes: where the mesh is, how it is known, and the key that lets one machine in, once.</summary>
/// <param name="Authority">Fingerprint of the mesh's certificate authority, 64 hex digits.</param>
/// <param name="Invitation">Hash of the invitation, 64 hex digits.</param>
/// <param name="Seed">The invitation's private key, 32 bytes.</param>
/// <param name="Gateways">Where machines dial in, <c>host:port</c>.</param>
public sealed record JoinToken(string Mesh, string Machine, string Authority, string Invitation, byte[] Seed, IReadOnlyList<string> Gateways)
{
    /// <summary>It says what it is, so that people and filters of secrets know it.</summary>
    public const string Prefix = "mesh-join-";

    /// <summary>That a token names, and that a machine keeps.</summary>
    public const int MostGateways = 16;

    private const byte Version = 1;
    private const int MostCharacters = 4096, HashBytes = 32, CheckBytes = 4;

    public SigningKey Key => SigningKey.FromSeed(Machine, Seed);

    /// <exception cref="FormatException">It is none, or a part of it is missing.</exception>
    /// <exception cref="NewerFormatException">It is whole, and a newer release made it.</exception>
    public static JoinToken Parse(string text)
    {
        text = string.Concat(text.Where(c => !char.IsWhiteSpace(c)));   // terminals and mails break long lines
        if (!text.StartsWith(Prefix, StringComparison.Ordinal) || text.Length > MostCharacters)
            throw new FormatException($"Invalid token. A token from `mesh invite` begins with '{Prefix}'.");
        try
        {
            var bytes = new byte[text.Length];
            var isWhole = Base64Url.DecodeFromChars(text.AsSpan(Prefix.Length), bytes, out _, out var length) == OperationStatus.Done;
            bytes = bytes[..length];
            if (!isWhole || length <= CheckBytes || !bytes.AsSpan(^CheckBytes..).SequenceEqual(SHA256.HashData(bytes.AsSpan(..^CheckBytes)).AsSpan(0, CheckBytes)))
                throw new FormatException("This token is incomplete. Copy all of it.");
            using var reader = new BinaryReader(new MemoryStream(bytes, 0, bytes.Length - CheckBytes), Encoding.UTF8);
            if (reader.ReadByte() is var version && version != Version)
                throw version > Version ? new NewerFormatException("This token", $"its version {version}") : new FormatException($"No token has version {version}.");
            var (mesh, machine) = (reader.ReadString(), reader.ReadString());
            var (authority, invitation, seed) = (reader.ReadBytes(HashBytes), reader.ReadBytes(HashBytes), reader.ReadBytes(HashBytes));
            var gateways = Enumerable.Range(0, Math.Min(reader.ReadByte(), (byte)MostGateways)).Select(_ => reader.ReadString()).ToArray();
            return Members.Machine.IsName(machine) && seed.Length == HashBytes && gateways.Length > 0
                ? new(mesh, machine, Convert.ToHexStringLower(authority), Convert.ToHexStringLower(invitation), seed, gateways)
                : throw new FormatException("This token names no machine or no gateway.");
        }
        catch (EndOfStreamException)
        {
            throw new FormatException("This token is incomplete. Copy all of it.");
        }
    }

    public override string ToString()
    {
        using var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(bytes, Encoding.UTF8, leaveOpen: true))
        {
            writer.Write(Version);
            writer.Write(Mesh);
            writer.Write(Machine);
            writer.Write(Convert.FromHexString(Authority));
            writer.Write(Convert.FromHexString(Invitation));
            writer.Write(Seed);
            writer.Write((byte)Math.Min(Gateways.Count, MostGateways));
            foreach (var gateway in Gateways.Take(MostGateways))
                writer.Write(gateway);
        }
        bytes.Write(SHA256.HashData(bytes.ToArray()).AsSpan(0, CheckBytes));
        return Prefix + Base64Url.EncodeToString(bytes.ToArray());
    }
}
