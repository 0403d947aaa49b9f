using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.DataProtection;
using Router.Api.State;

namespace Router.Api.Features.SignIn;

/// <summary>
/// Encrypts what a browser carries to the provider and back, so that any router can finish a sign-in. The key is in the state store.
/// ASP.NET's key ring can read its store only by blocking a thread.
/// </summary>
internal sealed class StateProtector(byte[] key) : IDataProtector
{
    private const string Name = "sign-in-key";
    private const int KeyBytes = 32, SaltBytes = 32, TagBytes = 16;

    /// <summary>Each message has a key of its own.</summary>
    private static readonly byte[] Nonce = new byte[12];

    public static async Task<StateProtector> ReadAsync(IStateStore store, TimeProvider time, CancellationToken cancellationToken)
    {
        Stored? kept = null;
        await store.UpdateAsync<Stored>(
            Name, found => (kept = found ?? new(RandomNumberGenerator.GetBytes(KeyBytes))) == found ? null : kept, time, cancellationToken);
        return new(kept!.Key);
    }

    public IDataProtector CreateProtector(string purpose) => new StateProtector(Derive([], Encoding.UTF8.GetBytes(purpose)));

    public byte[] Protect(byte[] plaintext)
    {
        var (salt, tag, text) = (RandomNumberGenerator.GetBytes(SaltBytes), new byte[TagBytes], new byte[plaintext.Length]);
        using var cipher = new AesGcm(Derive(salt, []), TagBytes);
        cipher.Encrypt(Nonce, plaintext, text, tag);
        return [.. salt, .. tag, .. text];
    }

    public byte[] Unprotect(byte[] protectedData)
    {
        if (protectedData.Length < SaltBytes + TagBytes)
            throw new CryptographicException("The message is too short.");
        var text = new byte[protectedData.Length - SaltBytes - TagBytes];
        using var cipher = new AesGcm(Derive(protectedData[..SaltBytes], []), TagBytes);
        cipher.Decrypt(Nonce, protectedData.AsSpan(SaltBytes + TagBytes), protectedData.AsSpan(SaltBytes, TagBytes), text);
        return text;
    }

    private byte[] Derive(byte[] salt, byte[] purpose) => HKDF.DeriveKey(HashAlgorithmName.SHA256, key, KeyBytes, salt, purpose);

    private sealed record Stored(byte[] Key);
}
