using System.Net;

namespace Mesh.Platform.Network;

/// <summary>Where the router serves other devices, each with an API key. A router does so only if its host registers one as a service.</summary>
/// <param name="Addresses">Of this computer, or one wildcard.</param>
/// <param name="Port">The same as on 127.0.0.1.</param>
/// <param name="KeysFile">The file of API keys. It may be empty or missing; then nobody is served.</param>
/// <param name="Certificate">Null: plain HTTP.</param>
public sealed record NetworkEndpoint(IReadOnlyList<IPAddress> Addresses, int Port, string KeysFile, ServerCertificate? Certificate = null)
{
    /// <summary>The address that other devices most likely reach, without a last slash.</summary>
    public string? Url { get; init; }

    /// <summary>A wildcard includes 127.0.0.1.</summary>
    public bool IsWildcard => Addresses is [var only] && IsAny(only);

    public static bool IsAny(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
}
