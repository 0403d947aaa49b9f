using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace Mesh.Platform.Discovery;

/// <summary>What one gateway announces.</summary>
/// <param name="Authority">Fingerprint of the mesh's certificate authority, 64 hex digits.</param>
/// <param name="Gateway">The node's name.</param>
public sealed record Announcement(string Mesh, string Authority, string Gateway, int Port)
{
    internal const string Service = "_mesh-llm._tcp.local";
    internal const int ValidSeconds = 120;
    private const int MaxNameCharacters = 64;

    /// <summary>The hash makes it unique, so meshes of the same name need not probe for conflicts.</summary>
    private string Label => string.Concat(Mesh.Take(32).Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-'))
        + $"-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Authority + Gateway)))[..12]}";

    internal DnsMessage ToMessage(IEnumerable<IPAddress> addresses, int seconds = ValidSeconds)
    {
        var (instance, host) = ($"{Label}.{Service}", $"{Label}.local");
        return new(IsAnswer: true, [],
        [
            new(Service, DnsType.Ptr, seconds) { Target = instance },
            new(instance, DnsType.Srv, seconds) { Target = host, Port = Port },
            new(instance, DnsType.Txt, seconds) { Texts = [$"name={string.Concat(Mesh.Take(MaxNameCharacters))}", $"authority={Authority}"] },
            .. addresses.Select(address => new DnsRecord(host, DnsType.A, seconds) { Address = address }),
            // A goodbye leaves the type listed, because other meshes may have it too.
            .. seconds == 0 ? [] : new DnsRecord[] { new("_services._dns-sd._udp.local", DnsType.Ptr, seconds) { Target = Service } },
        ]);
    }

    /// <summary>The gateways that a message announces. Nothing of it is proved.</summary>
    internal static IEnumerable<(string Mesh, string Authority, IPEndPoint Address)> In(DnsMessage message) =>
        from service in message.Records
        where message.IsAnswer && service is { Type: DnsType.Srv, Seconds: > 0, Port: > 0 } && service.Name.EndsWith($".{Service}", StringComparison.OrdinalIgnoreCase)
        let texts = Array.Find(message.Records, record => record.Is(service.Name, DnsType.Txt))?.Texts ?? []
        let mesh = ValueOf(texts, "name=")
        let authority = ValueOf(texts, "authority=")
        where mesh.Length is > 0 and <= MaxNameCharacters && authority.Length == 64 && authority.All(char.IsAsciiHexDigitLower)
        from host in message.Records
        where host.Type == DnsType.A && host.Is(service.Target, DnsType.A)
        select (mesh, authority, new IPEndPoint(host.Address, service.Port));

    private static string ValueOf(string[] texts, string key) => Array.Find(texts, text => text.StartsWith(key, StringComparison.Ordinal))?[key.Length..] ?? "";
}
