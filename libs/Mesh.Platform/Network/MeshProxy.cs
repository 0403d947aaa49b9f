using System.Net;
using System.Net.NetworkInformation;

namespace Mesh.Platform.Network;

/// <summary>
/// The proxy of the environment (<c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c>, <c>ALL_PROXY</c>) or of the system, for the outside world alone.
/// This machine and the mesh's own parts are reached directly, whatever <c>NO_PROXY</c> says.
/// </summary>
/// <param name="outside">Decides about every other host.</param>
/// <param name="parts">The addresses of the mesh's parts. Only their hosts count.</param>
public sealed class MeshProxy(IWebProxy outside, IEnumerable<Uri> parts) : IWebProxy
{
    private static readonly Lazy<IPAddress[]> OwnAddresses = new(ReadOwnAddresses);
    private readonly IWebProxy _outside = outside is MeshProxy earlier ? earlier._outside : outside;
    private readonly HashSet<string> _hosts = new([Dns.GetHostName(), .. parts.Select(part => part.IdnHost)], StringComparer.OrdinalIgnoreCase);

    public ICredentials? Credentials
    {
        get => _outside.Credentials;
        set => _outside.Credentials = value;
    }

    /// <summary>For every client of this process, also those inside packages. Call it before the first request: a client keeps the proxy that it found then.</summary>
    public static void Install(params IEnumerable<Uri> parts) => HttpClient.DefaultProxy = new MeshProxy(HttpClient.DefaultProxy, parts);

    public Uri? GetProxy(Uri destination) => IsBypassed(destination) ? null : _outside.GetProxy(destination);

    public bool IsBypassed(Uri host) => host.IsLoopback || _hosts.Contains(host.IdnHost) || _outside.IsBypassed(host) || IsThisMachine(host.IdnHost);

    private static bool IsThisMachine(string host) => IPAddress.TryParse(host, out var address)
        ? OwnAddresses.Value.Contains(address)
        : host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);

    private static IPAddress[] ReadOwnAddresses()
    {
        try
        {
            return [.. NetworkInterface.GetAllNetworkInterfaces().SelectMany(card => card.GetIPProperties().UnicastAddresses).Select(own => own.Address)];
        }
        catch (NetworkInformationException)
        {
            return []; // a sandbox may hide them
        }
    }
}
