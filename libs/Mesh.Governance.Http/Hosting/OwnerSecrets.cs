using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Mesh.Ledger.Signing;
using Mesh.Platform.Files;
using Mesh.Platform.Keys;

namespace Mesh.Governance.Http.Hosting;

/// <summary>
/// The links of <c>mesh open</c>, or the sessions that browsers got for them. Each is a file with a secret's hash and expiry.
/// The development admin signs it, so nobody without that key can add one, and a new key ends them all. No backup takes these files.
/// </summary>
public sealed class OwnerSecrets
{
    /// <summary>Beyond this many, the oldest end early.</summary>
    public const int MaxCount = 64;

    public static readonly TimeSpan LinkLifetime = TimeSpan.FromMinutes(5), SessionLifetime = TimeSpan.FromDays(7);

    private const int MaxFileBytes = 1024;
    private const string AccountMark = "-for-";

    private readonly string _folder, _header;
    private readonly TimeSpan _lifetime;
    private readonly TimeProvider _time;

    private OwnerSecrets(string data, string kind, TimeSpan lifetime, TimeProvider time) =>
        (_folder, _header, _lifetime, _time) = (Path.Combine(data, "sign-ins", $"{kind}s"), $"mesh-owner-{kind}/v1", lifetime, time);

    public static OwnerSecrets Links(string data, TimeProvider time) => new(data, "link", LinkLifetime, time);

    public static OwnerSecrets Sessions(string data, TimeProvider time) => new(data, "session", SessionLifetime, time);

    /// <summary>The only account of the computer that may use a link. Null: any.</summary>
    public static uint? AccountOf(string secret) =>
        secret.Split(AccountMark) is [_, var account] && uint.TryParse(account, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <param name="account">See <see cref="AccountOf"/>. It is part of the secret, so nobody can change it.</param>
    /// <returns>A secret of 256 random bits, which is stored nowhere.</returns>
    /// <exception cref="IOException">The data folder cannot be written.</exception>
    public string Add(SigningKey admin, uint? account = null)
    {
        foreach (var old in Directory.CreateDirectory(_folder).GetFiles().OrderByDescending(file => file.LastWriteTimeUtc).Skip(MaxCount - 1))
            old.Delete();
        var (secret, note) = Create(admin, account);
        DurableFile.Write(FileOf(secret), Encoding.UTF8.GetBytes(note));
        return secret;
    }

    /// <summary>A secret and the signed note that proves it, for a caller with another store.</summary>
    public (string Secret, string Note) Create(SigningKey admin, uint? account = null)
    {
        var secret = $"mesh-owner-{RandomNumberGenerator.GetHexString(64, lowercase: true)}{(account is null ? "" : $"{AccountMark}{account}")}";
        var text = $"{_header}\n{ApiKeyFile.HashOf(secret)}\n{(_time.GetUtcNow() + _lifetime).ToUnixTimeSeconds()}\n";
        return (secret, SignedNote.Sign(text, admin).ToString());
    }

    /// <summary>False if it is unknown, expired, damaged or signed by another key.</summary>
    public bool IsValid(string secret, VerifierKey admin)
    {
        if (!File.Exists(FileOf(secret)))
            return false;
        try
        {
            return IsValid(secret, TextFile.Read(FileOf(secret), MaxFileBytes), admin);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return false;
        }
    }

    /// <param name="signed">The note of <see cref="Create"/>.</param>
    public bool IsValid(string secret, string signed, VerifierKey admin)
    {
        try
        {
            var note = SignedNote.Parse(signed);
            return note.Text.Split('\n') is [var header, var hash, var end, ""] && header == _header && hash == ApiKeyFile.HashOf(secret)
                && long.TryParse(end, CultureInfo.InvariantCulture, out var expires) && _time.GetUtcNow().ToUnixTimeSeconds() < expires
                && note.IsSignedBy(admin);
        }
        catch (Exception fault) when (fault is InvalidDataException or FormatException)
        {
            return false;
        }
    }

    /// <returns>True for only one of several callers.</returns>
    /// <exception cref="IOException">The data folder cannot be written.</exception>
    public bool Remove(string secret)
    {
        // A deletion does not tell whether the file was still there. A rename does.
        var used = $"{FileOf(secret)}.used";
        try
        {
            File.Move(FileOf(secret), used, overwrite: true);
        }
        catch (IOException fault) when (fault is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
        File.Delete(used);
        DurableFile.FlushFolder(_folder);
        return true;
    }

    private string FileOf(string secret) => Path.Combine(_folder, ApiKeyFile.HashOf(secret));
}
