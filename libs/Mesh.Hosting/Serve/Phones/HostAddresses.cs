using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Mesh.Hosting.Starting;
using Mesh.Platform.Discovery;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;

namespace Mesh.Hosting.Serve.Phones;

/// <summary>Turns the value of <c>--host</c> into addresses of this computer.</summary>
internal static class HostAddresses
{
    private const int MaxLength = 253;
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(10);

    /// <returns>None for localhost, where the router listens anyway.</returns>
    /// <exception cref="StartException">It is no address or name of this computer.</exception>
    public static async Task<IPAddress[]> ResolveAsync(string host, TimeProvider time, CancellationToken cancellationToken)
    {
        if (host.Length > MaxLength || Secrets.AreIn(host))
            throw new StartException($"--host takes an IP address or a host name. {Advice()}");
        if (host.Equals("localhost", StringComparison.OrdinalIgnoreCase))
            return [];
        if (Parse(host) is { } address)
            return address.Equals(IPAddress.Loopback) ? [] : [Checked(host, address)];
        if (host.AsSpan().ContainsAny(':', '/'))
            throw Wrong(host, "must be only an address or a name. The port goes in --port");
        if (Uri.CheckHostName(host) != UriHostNameType.Dns || host.All(c => c == '.' || char.IsAsciiDigit(c)))
            throw Wrong(host, "is not an IP address or a host name");
        var found = await LookUpAsync(host, time, cancellationToken);
        IPAddress[] own = [.. found.Distinct().Where(one => !IPAddress.IsLoopback(one) && !one.IsIPv6LinkLocal && IsOwn(one))];
        return own.Length > 0 ? own : throw Wrong(host, $"resolves to {found[0]}, where other devices cannot reach this computer");
    }

    /// <summary>.NET alone would also take <c>8080</c> and <c>192.168.1</c>, and drop the port of <c>[::]:80</c>.</summary>
    private static IPAddress? Parse(string host) =>
        !IPAddress.TryParse(host, out var address) || host.Contains("]:", StringComparison.Ordinal) ? null
        : address.AddressFamily == AddressFamily.InterNetwork && address.ToString() != host ? null
        : address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private static IPAddress Checked(string host, IPAddress address) =>
        address.Equals(IPAddress.IPv6Loopback) ? throw Wrong(host, "reaches only this computer, which is always served on 127.0.0.1")
        : address.IsIPv6LinkLocal ? throw Wrong(host, "is a link-local address, which browsers cannot open")
        : NetworkEndpoint.IsAny(address) || IPAddress.IsLoopback(address) || IsOwn(address) ? address
        : throw Wrong(host, "is not an address of this computer");

    private static async Task<IPAddress[]> LookUpAsync(string name, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            var found = await Dns.GetHostAddressesAsync(name, cancellationToken).WaitAsync(LookupTimeout, time, cancellationToken);
            return found.Length > 0 ? found : throw Wrong(name, "has no address");
        }
        catch (Exception fault) when (fault is SocketException or TimeoutException or ArgumentException)
        {
            throw Wrong(name, "is not a known host name");
        }
    }

    /// <summary>Binding would not tell: Linux also binds broadcast and multicast addresses.</summary>
    private static bool IsOwn(IPAddress address) =>
        NetworkInterface.GetAllNetworkInterfaces().Any(card => card.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address)));

    private static StartException Wrong(string host, string why) => new($"--host '{host}' {why}. {Advice()}");

    private static string Advice() =>
        $"Use {string.Concat(LanInterface.All().Take(4).Select(card => $"{card.Address}, or "))}0.0.0.0 for all IPv4 addresses.";
}
