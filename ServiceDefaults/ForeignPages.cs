using Microsoft.AspNetCore.Http;

namespace ServiceDefaults;

/// <summary>Tells what a page of somebody else's makes a browser send: it comes with that page's origin, or by a name that was pointed at this machine (DNS rebinding).</summary>
public static class ForeignPages
{
    public static bool IsLocalName(HostString host) => host.Host is "localhost" or "127.0.0.1" or "[::1]";

    /// <summary>True when the page is neither the service's own nor an allowed one; programs send no Origin.</summary>
    public static bool AreBehind(HttpRequest request, IReadOnlyCollection<string> allowed) =>
        request.Headers.Origin.ToString() is { Length: > 0 } origin
        && !allowed.Contains(origin, StringComparer.OrdinalIgnoreCase)
        && !(Uri.TryCreate(origin, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            && string.Equals(uri.Authority, request.Host.Value, StringComparison.OrdinalIgnoreCase));
}
