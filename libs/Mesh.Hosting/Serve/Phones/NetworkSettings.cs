using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Mesh.Contracts.Settings;
using Mesh.Hosting.Starting;
using Mesh.Platform.Discovery;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Serve.Phones;

/// <summary>What <c>--host</c> and <c>--cert</c> ask for.</summary>
/// <param name="Names">What other devices call this computer, the likeliest first. At least one.</param>
internal sealed record NetworkSettings(IPAddress[] Addresses, string[] Names, ServerCertificate? Certificate)
{
    private const int MaxNames = 6;

    /// <returns>Null: only this computer is served.</returns>
    /// <exception cref="StartException">The address or the certificate cannot be used.</exception>
    public static async Task<NetworkSettings?> ReadAsync(IConfiguration configuration, TimeProvider time, CancellationToken cancellationToken)
    {
        var (file, key) = (PathOf(configuration["Mesh:CertificateFile"]), PathOf(configuration["Mesh:CertificateKeyFile"]));
        if (file is null && key is not null)
            throw new StartException("--cert-key needs --cert, which names the certificate.");
        if (configuration[StartArguments.Host] is not { Length: > 0 } host
            || await HostAddresses.ResolveAsync(host, time, cancellationToken) is not [var first, ..] addresses)
            return file is null ? null : throw new StartException("--cert needs --host with a network address. 127.0.0.1 stays plain HTTP.");
        string[] names = !IPAddress.TryParse(host, out _) ? [host]
            : !NetworkEndpoint.IsAny(first) ? [$"{first}"]
            : [.. LanInterface.All().Select(card => $"{card.Address}").Take(MaxNames).DefaultIfEmpty(Dns.GetHostName())];
        if (file is null)
            return new(addresses, names, null);
        try
        {
            var certificate = new ServerCertificate(file, key, configuration["Mesh:CertificatePassword"], time);
            return new(addresses, Certified(names, certificate.Context.TargetCertificate), certificate);
        }
        catch (SettingException fault)
        {
            throw new StartException(fault.Message);
        }
    }

    /// <exception cref="StartException">The port is not free on one of the addresses.</exception>
    public NetworkEndpoint EndpointOf(MeshSettings mesh, IConfiguration configuration)
    {
        var hasGateways = configuration["Mesh:Gateway:Address"] is { Length: > 0 }
            || (bool.TryParse(configuration["Mesh:Lan"], out var lan) && lan);
        if (hasGateways && (mesh.Port == mesh.GatewayPort || mesh.Port == mesh.GatewayPort + 1))
            throw new StartException($"Port {mesh.Port} is where machines join the mesh. Choose another with --port.");
        // The IPv6 wildcard takes the IPv4 addresses too.
        foreach (var address in Addresses.Contains(IPAddress.IPv6Any) ? [IPAddress.Any, IPAddress.IPv6Any] : Addresses)
            if (MeshPorts.Try(address, mesh.Port) is not SocketError.Success and var fault)
                throw new StartException(fault == SocketError.AddressAlreadyInUse
                    ? $"Port {mesh.Port} on {address} is taken. Stop the program that uses it, or choose another with --port."
                    : $"Cannot listen on port {mesh.Port} of {address}: {new SocketException((int)fault).Message}.");
        return new(Addresses, mesh.Port, PathOf(configuration["Mesh:ApiKeysFile"]) ?? Path.Combine(mesh.Data, "api-keys"), Certificate)
        {
            Url = new UriBuilder(Certificate is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps, Names[0], mesh.Port).Uri.GetLeftPart(UriPartial.Authority),
        };
    }

    /// <summary>A browser accepts only a name that the certificate has, and that is seldom an address.</summary>
    private static string[] Certified(string[] names, X509Certificate2 certificate)
    {
        var own = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(all => all.EnumerateDnsNames())
            .Where(name => name != "localhost" && Uri.CheckHostName(name) == UriHostNameType.Dns);
        return [.. names.Where(name => certificate.MatchesHostname(name)).DefaultIfEmpty(own.FirstOrDefault() ?? names[0])];
    }

    private static string? PathOf(string? given) => string.IsNullOrWhiteSpace(given) ? null : GivenPath.Here.Resolve(given);
}
