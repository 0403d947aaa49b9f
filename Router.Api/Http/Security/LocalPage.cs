using System.Net;
using ServiceDefaults;

namespace Router.Api.Http.Security;

/// <summary>The router's own page, in a browser on the router's computer or behind a forwarded port.</summary>
internal static class LocalPage
{
    /// <summary>
    /// Doors and proxies also connect from loopback. Pages of other origins do not count, even if they may use the API.
    /// Any local program can pass for the page, so this proves no identity.
    /// </summary>
    public static bool Sent(HttpContext context)
    {
        var (request, origin) = (context.Request, context.Request.Headers.Origin);
        return DoorRequests.MachineOf(context) is null && !NetworkListener.Accepted(context)
            && context.Connection.RemoteIpAddress is { } address && IPAddress.IsLoopback(address) && ForeignPages.IsLocalName(request.Host)
            && !request.IsForwarded() && (origin.Count == 0 ? HttpMethods.IsGet(request.Method) : origin == $"{request.Scheme}://{request.Host}");
    }
}
