using System.Text;
using Mesh.Hosting.Starting;
using Mesh.Platform.Files;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Serve.Phones;

/// <summary>The link that makes each phone a user. Its key is an invitation, and is in the fragment, which a browser sends to no server.</summary>
/// <param name="Lines">What to print under the router's address.</param>
/// <param name="Code">The lines of the QR code. None where the output is a log.</param>
public sealed record SignInLink(IReadOnlyList<string> Lines, IReadOnlyList<string> Code)
{
    public const string FileName = "phone-link";

    private const string KeyFile = "phone-key";

    /// <summary>Makes the key, unless that of an earlier start is still valid, and saves the link for its owner.</summary>
    /// <param name="names">See <see cref="NetworkSettings.Names"/>.</param>
    /// <exception cref="StartException">A file cannot be read or written.</exception>
    public static SignInLink Publish(
        NetworkEndpoint endpoint, string[] names, string data, IConfiguration configuration, Func<string, string[]> drawCode)
    {
        var addresses = AddressesOf(endpoint, names);
        try
        {
            var (secret, key) = ReadKey(endpoint.KeysFile, data);
            var (link, file, isLogged) = (SignInLinks.Of(addresses[0], secret), Path.Combine(data, FileName), IsLogged(configuration));
            var code = Save(data, link, drawCode);
            var elsewhere = configuration["Mesh:ApiKeysFile"] is { Length: > 0 } ? $" --file \"{endpoint.KeysFile}\"" : "";
            return new(
            [
                NetworkLine(addresses),
                $"  Phone:     {(isLogged ? $"the sign-in link and its QR code are in {file}" : link)}",
                $"Everyone who opens the link becomes a user of their own. `mesh api-keys revoke {key.Name}{elsewhere}` ends the link.",
                $"For a phone with your own chats and memories, run `mesh api-keys add my-phone --user local{elsewhere}`.",
                .. Warnings(endpoint.Certificate, names[0]),
            ], isLogged ? [] : code);
        }
        catch (Exception fault) when (fault is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new StartException($"Cannot make the sign-in link: {fault.Message}");
        }
    }

    /// <summary>Where other devices reached this folder's mesh when it last served them. Null: it never did.</summary>
    public static string? LastAddress(string data) =>
        BestEffort.Try(() => File.ReadLines(Path.Combine(data, FileName)).FirstOrDefault()?.Split("/#")[0]) is { } address && SignInLinks.IsAddress(address)
            ? address : null;

    /// <summary>The hash of the key that the link of a start has. Null: there is none.</summary>
    public static string? HashOfKey(string data) => BestEffort.Try(() => ApiKeyFile.HashOf(File.ReadAllText(Path.Combine(data, KeyFile)).Trim()));

    /// <summary>After that key was replaced. Else the next start would make another invitation.</summary>
    public static void Renew(string data, string secret, Func<string, string[]> drawCode)
    {
        DurableFile.Write(Path.Combine(data, KeyFile), Encoding.UTF8.GetBytes($"{secret}\n"));
        if (LastAddress(data) is { } address)
            Save(data, SignInLinks.Of(address, secret), drawCode);
    }

    /// <summary>Only the addresses, for a mesh that was given its key.</summary>
    public static SignInLink None(NetworkEndpoint endpoint, string[] names) =>
        new([NetworkLine(AddressesOf(endpoint, names)), .. Warnings(endpoint.Certificate, names[0])], []);

    private static string[] Save(string data, string link, Func<string, string[]> drawCode)
    {
        var code = drawCode(link);
        DurableFile.Write(Path.Combine(data, FileName), Encoding.UTF8.GetBytes($"{link}\n{string.Join('\n', code)}\n"));
        return code;
    }

    private static string[] AddressesOf(NetworkEndpoint endpoint, string[] names)
    {
        var scheme = endpoint.Certificate is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps;
        return Array.ConvertAll(names, name => new UriBuilder(scheme, name, endpoint.Port).Uri.GetLeftPart(UriPartial.Authority));
    }

    private static string NetworkLine(string[] addresses) => $"  Network:   {string.Join(", ", addresses)} (needs an API key)";

    private static (string Secret, ApiKey Key) ReadKey(string keysFile, string data)
    {
        var (keys, name) = (new ApiKeyFile(keysFile), "phone");
        // A new key must not replace one that the user gave this name.
        var taken = keys.List().Select(key => key.Name).ToHashSet();
        for (var number = 2; taken.Contains(name); number++)
            name = $"phone-{number}";
        // A key with another role stays that of the phones that have it.
        if (HashOfKey(data) is { } hash && keys.List().Any(key => key.Hash == hash && key.Role != ApiKeyRole.Invitation))
            File.Delete(Path.Combine(data, KeyFile));
        var secret = new OwnApiKey(name, Path.Combine(data, KeyFile), keysFile, ApiKeyRole.Invitation).Read(out _);
        return (secret, keys.List().Last(key => key.Hash == ApiKeyFile.HashOf(secret)));
    }

    private static string[] Warnings(ServerCertificate? certificate, string name) =>
        certificate is null ? ["HTTP is not encrypted: others on the network can read keys, questions and answers. Use --cert or a VPN."]
        : certificate.Context.TargetCertificate.MatchesHostname(name) ? []
        : [$"The certificate is not for {name}, so browsers will warn. Give --host a name that it covers."];

    /// <summary>systemd names its journal as DEVICE:INODE. Programs inherit that variable also when their output goes elsewhere.</summary>
    private static bool IsLogged(IConfiguration configuration) => configuration["MESH_SERVICE"] == "1"
        || (configuration["JOURNAL_STREAM"]?.Split(':') is [_, var inode] && new FileInfo("/proc/self/fd/1").LinkTarget == $"socket:[{inode}]");
}
