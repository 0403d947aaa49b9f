using System.Text.RegularExpressions;
using ServiceDefaults;

namespace Router.Api.Http;

/// <summary>
/// Reads what a reverse proxy says about the address that people use. <c>X-Forwarded-Prefix</c> becomes the request's path base, whether the proxy has stripped it or not.
/// Anybody can send these headers, so a value that is too long or malformed is ignored.
/// </summary>
internal sealed partial class ReverseProxy(EndpointDataSource endpoints)
{
    public const string PrefixHeader = "X-Forwarded-Prefix";
    private const int MaxLength = 256;

    /// <summary>The first two segments of the routes, such as <c>/mesh/status</c>. Under the prefix <c>/mesh</c> such a path has been stripped already.</summary>
    private readonly Lazy<PathString[]> _routes = new(() =>
    [
        .. endpoints.Endpoints.OfType<RouteEndpoint>().Select(e => e.RoutePattern.RawText?.Split('/', StringSplitOptions.RemoveEmptyEntries))
            .Where(segments => segments?.Length > 1).Select(segments => new PathString($"/{segments![0]}/{segments[1]}")).Distinct(),
    ]);

    public void Apply(HttpContext context)
    {
        var request = context.Request;
        // A proxy that replaces /llm with / makes //v1 of /llm/v1.
        if (request.Path.Value is ['/', '/', ..] doubled)
            request.Path = new(doubled[1..]);
        if (PrefixOf(request) is not { HasValue: true } prefix)
            return;
        request.PathBase = prefix;
        if (request.Path.StartsWithSegments(prefix, out var rest) && !_routes.Value.Any(route => request.Path.StartsWithSegments(route)))
            request.Path = rest.HasValue ? rest : "/";
        context.Response.OnStarting(() =>
        {
            // Governance and the agent name their paths from the root.
            if (context.Response.Headers.Location.ToString() is ['/', not '/', ..] location)
                context.Response.Headers.Location = prefix.ToUriComponent() + location;
            return Task.CompletedTask;
        });
    }

    /// <summary>The router's address as the caller knows it, without a last slash. It is for messages only.</summary>
    public static string AddressOf(HttpRequest request) =>
        $"{(First(request, "X-Forwarded-Proto") is "https" ? "https" : request.Scheme)}://{PageRules.ForwardedHostOf(request) ?? request.Host.Value}{request.PathBase}";

    private static PathString PrefixOf(HttpRequest request)
    {
        if (request.Headers[PrefixHeader].ToString() is not { Length: > 0 and <= MaxLength } header)
            return default;
        var prefix = Uri.UnescapeDataString("/" + header[(header[0] == '/' ? 1 : 0)..]).TrimEnd('/');
        return Prefix().IsMatch(prefix) ? new PathString(prefix) : default;
    }

    /// <summary>In a chain of proxies, the first value is from the one that the caller reached.</summary>
    private static string First(HttpRequest request, string header) =>
        request.Headers[header].ToString() is { Length: <= MaxLength } values ? values.Split(',')[0].Trim() : "";

    /// <summary>No segment is empty, <c>.</c> or <c>..</c>, and no character means anything in HTML. So a link that begins with it stays on this host.</summary>
    [GeneratedRegex(@"^(/(?!\.\.?(/|\z))[\w.~@:+= -]+)+\z")]
    private static partial Regex Prefix();
}
