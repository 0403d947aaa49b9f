using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Mesh.Contracts.Settings;
using Mesh.Platform.Files;

namespace Mesh.Platform.Network;

/// <summary>A TLS certificate with its key and chain, from PEM files or a PFX file. Safe for concurrent use.</summary>
public sealed class ServerCertificate
{
    private const int MaxBytes = 1 << 20;
    private const string ServerUse = "1.3.6.1.5.5.7.3.1", PemKey = "PRIVATE KEY-----", PasswordSetting = "Mesh__CertificatePassword";

    private readonly Lock _gate = new();
    private readonly string _file;
    private readonly string? _keyFile, _password;
    private readonly TimeProvider _time;
    private (FileVersion, FileVersion) _versions;

    /// <param name="keyFile">Null: the key is in the same file, or beside it with the extension <c>.key</c>.</param>
    /// <param name="password">Of a PFX file or an encrypted key.</param>
    /// <exception cref="SettingException">A file cannot be read, the key does not fit, or the certificate is not valid now.</exception>
    public ServerCertificate(string file, string? keyFile, string? password, TimeProvider time)
    {
        (_file, _keyFile, _password, _time) = (file, keyFile, password, time);
        _versions = (FileVersion.Of(_file), FileVersion.Of(KeyFile));
        Context = Load();
    }

    public SslStreamCertificateContext Context { get; private set; }

    private string KeyFile => _keyFile ?? Path.ChangeExtension(_file, ".key");

    /// <summary>Reads the files again if they have changed, so that a renewal needs no restart.</summary>
    /// <exception cref="SettingException">They cannot be used, and the old certificate stays. Thrown once for each change.</exception>
    public void Refresh()
    {
        lock (_gate)
        {
            var versions = (FileVersion.Of(_file), FileVersion.Of(KeyFile));
            if (versions == _versions)
                return;
            _versions = versions;
            Context = Load();
        }
    }

    private SslStreamCertificateContext Load()
    {
        var bytes = Read(_file);
        var (own, chain) = bytes.AsSpan().IndexOf("-----BEGIN "u8) >= 0 ? ReadPem(Encoding.UTF8.GetString(bytes)) : ReadPfx(bytes);
        var (now, from, until) = (_time.GetUtcNow().UtcDateTime, own.NotBefore.ToUniversalTime(), own.NotAfter.ToUniversalTime());
        if (now > until)
            throw new SettingException($"The certificate in {_file} expired at {until:u}. Renew it.");
        if (now < from)
            throw new SettingException($"The certificate in {_file} is not valid before {from:u}. Check this computer's clock.");
        if (own.Extensions.OfType<X509EnhancedKeyUsageExtension>().Any(uses => uses.EnhancedKeyUsages[ServerUse] is null))
            throw new SettingException($"The certificate in {_file} is not for servers: it lacks the key usage serverAuth.");
        return SslStreamCertificateContext.Create(own, chain, offline: true);
    }

    private (X509Certificate2, X509Certificate2Collection) ReadPem(string text)
    {
        var chain = new X509Certificate2Collection();
        try
        {
            chain.ImportFromPem(text);
        }
        catch (CryptographicException fault)
        {
            throw new SettingException($"The certificate in {_file} is damaged.", fault);
        }
        if (chain.Count == 0)
            throw new SettingException($"{_file} contains no certificate. --cert names the certificate, and --cert-key its key.");
        var keyFile = _keyFile ?? (text.Contains(PemKey, StringComparison.Ordinal) || !File.Exists(KeyFile) ? _file : KeyFile);
        var key = Encoding.UTF8.GetString(Read(keyFile));
        if (!key.Contains(PemKey, StringComparison.Ordinal))
            throw new SettingException($"{keyFile} contains no private key. Name the key's PEM file with --cert-key.");
        var isEncrypted = key.Contains($"ENCRYPTED {PemKey}", StringComparison.Ordinal);
        try
        {
            var own = isEncrypted ? X509Certificate2.CreateFromEncryptedPem(text, key, _password) : X509Certificate2.CreateFromPem(text, key);
            // Windows cannot serve TLS with a key that is only in memory.
            return (OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pfx), null) : own, chain);
        }
        catch (Exception fault) when (fault is CryptographicException or ArgumentException)
        {
            var other = isEncrypted ? $", or {PasswordSetting} is not its password" : "";
            throw new SettingException($"The key in {keyFile} is not the RSA or ECDSA key of the certificate in {_file}{other}.", fault);
        }
    }

    private (X509Certificate2, X509Certificate2Collection) ReadPfx(byte[] bytes)
    {
        try
        {
            var all = X509CertificateLoader.LoadPkcs12Collection(bytes, _password);
            return (all.FirstOrDefault(one => one.HasPrivateKey) ?? throw new SettingException($"{_file} contains no private key."), all);
        }
        catch (CryptographicException fault)
        {
            throw new SettingException($"{_file} is not a PEM or PFX certificate, or {PasswordSetting} is not its password.", fault);
        }
    }

    private static byte[] Read(string file)
    {
        if (!File.Exists(file))
            throw new SettingException($"The file {file} does not exist, or this user cannot open its folder.");
        try
        {
            using var reader = new BinaryReader(File.OpenRead(file));
            return reader.ReadBytes(MaxBytes + 1) is { Length: <= MaxBytes } bytes ? bytes
                : throw new SettingException($"{file} is too large for a certificate or key.");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new SettingException($"Cannot read {file}: {fault.Message}", fault);
        }
    }
}
