using Mesh.Contracts.Requests;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using ServiceDefaults;

namespace Router.Api.Http.Security;

/// <summary>The pages that may use the router from a browser: its own, also behind a proxy, and those that <see cref="RouterOptions.AllowedOrigins"/> names.</summary>
internal sealed class Origins(IOptions<RouterOptions> options)
{
    private static readonly TimeSpan PreflightAge = TimeSpan.FromHours(1);

    private readonly HashSet<string> _allowed = new(options.Value.AllowedOrigins.Select(OriginName.Normalize).OfType<string>(), StringComparer.OrdinalIgnoreCase);

    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<Origins>().AddCors();
        services.AddOptions<CorsOptions>().Configure<Origins>((cors, origins) => cors.AddDefaultPolicy(policy => policy
            .SetIsOriginAllowed(origins._allowed.Contains).AllowAnyHeader().AllowAnyMethod()
            .WithExposedHeaders("x-request-id", "request-id", "Retry-After", "x-mesh-label", "x-mesh-override", "x-mesh-value", "x-mesh-learned", LeaseHeader.Name)
            .SetPreflightMaxAge(PreflightAge)));
    }

    /// <exception cref="ApiException">403: the request comes from another page.</exception>
    public void Check(HttpRequest request)
    {
        var origin = request.Headers.Origin.ToString();
        if (!ForeignPages.AreBehind(request, _allowed) || IsOwnBehindProxy(request, origin))
            return;
        var advice = OriginName.Normalize(origin) is { } name
            ? $"To allow this one, set Mesh__Router__AllowedOrigins__{options.Value.AllowedOrigins.Count}={name}"
            : "A page without an origin of its own, such as a file or a sandboxed frame, cannot be allowed.";
        throw new HttpException(
            StatusCodes.Status403Forbidden, $"Cross-origin requests to this router are not allowed. {advice}", code: Authentication.ForeignOrigin);
    }

    /// <summary>
    /// A proxy may change the Host, which then hides DNS rebinding too. So only origins count that cannot be rebound: HTTPS, addresses and this machine's names.
    /// Browsers send <c>Sec-Fetch-Site</c> to no others, and no page can set it. A foreign page needs a preflight to set <c>X-Forwarded-Host</c>, and that fails.
    /// </summary>
    private static bool IsOwnBehindProxy(HttpRequest request, string origin) =>
        Uri.TryCreate(origin, UriKind.Absolute, out var uri)
        && (uri.Scheme == "https" || uri.Scheme == "http" && (uri.HostNameType is UriHostNameType.IPv4 or UriHostNameType.IPv6 || IsLocalhost(uri.Host)))
        && (request.Headers["Sec-Fetch-Site"] == "same-origin" || ReverseProxy.HostOf(request) is { } host && OriginName.Normalize($"{uri.Scheme}://{host}") == origin);

    private static bool IsLocalhost(string name) => name == "localhost" || name.EndsWith(".localhost", StringComparison.Ordinal);
}
