using System.Buffers.Binary;
using System.Text;
using Mesh.Contracts.Texts;
using NSec.Cryptography;
using RandomNumberGenerator = System.Security.Cryptography.RandomNumberGenerator;

namespace Mesh.Hosting.Backups;

/// <summary>The encryption of a backup: libsodium's Argon2id, and its ChaCha20-Poly1305 in the STREAM construction.</summary>
/// <remarks>
/// The header is a line of text, the format as one byte, and a salt. Chunks of 64 KiB follow, and the last one is always shorter.
/// A chunk's nonce has its number and whether it is the last. So chunks cannot be swapped, dropped or added.
/// </remarks>
public sealed class BackupCipher : IDisposable
{
    public const int ChunkBytes = 64 << 10, TagBytes = 16, HeaderBytes = 29;

    private const int Format = 14, SaltBytes = 16;

    /// <summary>The format fixes the cost, so that a file cannot ask for more. The memory is in KiB.</summary>
    private static readonly Argon2Parameters Cost = new() { MemorySize = 128 << 10, NumberOfPasses = 3, DegreeOfParallelism = 1 };

    private readonly byte[] _header;
    private readonly Key _key;

    public BackupCipher(byte[] header, string passphrase)
    {
        _header = header;
        _key = PasswordBasedKeyDerivationAlgorithm.Argon2id(Cost).DeriveKey(Encoding.UTF8.GetBytes(passphrase), header.AsSpan(^SaltBytes), Aead);
    }

    private static ChaCha20Poly1305 Aead => AeadAlgorithm.ChaCha20Poly1305;

    private static ReadOnlySpan<byte> Magic => "mesh backup\n"u8;

    /// <summary>For one file only, because nonces start at 0.</summary>
    public static byte[] NewHeader() => [.. Magic, Format, .. RandomNumberGenerator.GetBytes(SaltBytes)];

    /// <exception cref="ToolException">It is no backup.</exception>
    /// <exception cref="NewerFormatException">A newer release wrote it.</exception>
    public static byte[] ReadHeader(Stream file)
    {
        var header = new byte[HeaderBytes];
        if (file.ReadAtLeast(header, HeaderBytes, throwOnEndOfStream: false) < HeaderBytes || !header.AsSpan().StartsWith(Magic))
            throw ToolException.Usage("This file is not a backup of a mesh. Nothing was changed.");
        return header[Magic.Length] is > Format and var format ? throw new NewerFormatException("The backup", $"format {format}") : header;
    }

    public void Encrypt(Stream plain, Stream file, CancellationToken cancellationToken)
    {
        file.Write(_header);
        var chunk = new byte[ChunkBytes];
        for (var (number, isLast) = (0L, false); !isLast; number++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var length = plain.ReadAtLeast(chunk, chunk.Length, throwOnEndOfStream: false);
            isLast = length < chunk.Length;
            file.Write(Aead.Encrypt(_key, NonceOf(number, isLast), _header, chunk.AsSpan(0, length)));
        }
    }

    /// <exception cref="ToolException">The passphrase is wrong, or the file is damaged.</exception>
    public void Decrypt(Stream file, Stream plain, CancellationToken cancellationToken)
    {
        file.Position = HeaderBytes;
        var chunk = new byte[ChunkBytes + TagBytes];
        for (var (number, isLast) = (0L, false); !isLast; number++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var length = file.ReadAtLeast(chunk, chunk.Length, throwOnEndOfStream: false);
            isLast = length < chunk.Length;
            plain.Write(Aead.Decrypt(_key, NonceOf(number, isLast), _header, chunk.AsSpan(0, length)) ?? throw ToolException.Unverified(
                $"{(number == 0 ? "The passphrase is wrong, or the" : "The")} backup is damaged or incomplete. Nothing was changed."));
        }
    }

    public void Dispose() => _key.Dispose();

    private static byte[] NonceOf(long number, bool isLast)
    {
        var nonce = new byte[Aead.NonceSize];
        BinaryPrimitives.WriteInt64BigEndian(nonce.AsSpan(3), number);
        nonce[^1] = isLast ? (byte)1 : (byte)0;
        return nonce;
    }
}
