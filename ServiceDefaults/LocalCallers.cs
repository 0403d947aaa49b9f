using Mesh.Platform.Network;
using Microsoft.AspNetCore.Http;

namespace ServiceDefaults;

/// <summary>Who has sent a request to localhost, at the router and at a machine's door.</summary>
public static class LocalCallers
{
    /// <summary>The starts of the headers that proxies, tunnels and content networks add.</summary>
    private static readonly string[] ProxyHeaders =
        ["Forwarded", "X-Forwarded", "X-Original-", "X-Real-IP", "Via", "CDN-Loop", "CF-Connecting-", "True-Client-IP", "X-Client-IP", "X-Envoy-", "Tailscale-"];

    /// <summary>A proxy connects from this computer, often as the owner's account, but its callers may be anybody.</summary>
    public static bool IsForwarded(this HttpRequest request)
    {
        foreach (var (name, _) in request.Headers)
            foreach (var start in ProxyHeaders)
                if (name.StartsWith(start, StringComparison.OrdinalIgnoreCase))
                    return true;
        // nginx speaks HTTP/1.0 without any settings. And a browser may have called another address than the one that the request names.
        return HttpProtocol.IsHttp10(request.Protocol) || (request.Headers["Sec-Fetch-Site"] == "same-origin" && ForeignPages.AreBehind(request, []));
    }

    /// <returns>Null: the system cannot tell.</returns>
    public static uint? Of(this LocalAccounts accounts, ConnectionInfo connection) =>
        connection is { LocalIpAddress: { } server, RemoteIpAddress: { } client }
            ? accounts.Of(new(server, connection.LocalPort), new(client, connection.RemotePort))
            : null;

    /// <summary>Whoever calls by another host name comes through something that forwards, such as a container's network.</summary>
    public static bool IsOwn(this LocalAccounts accounts, uint? account, HttpRequest request) =>
        account is not null && account == accounts.Own && ForeignPages.IsLocalName(request.Host);
}
