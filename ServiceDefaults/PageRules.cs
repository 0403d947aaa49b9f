using System.Text.RegularExpressions;
using Mesh.Platform.Network;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;

namespace ServiceDefaults;

/// <summary>The host names and web pages that may use the mesh's API without a key, at the router and at a machine's door.</summary>
/// <param name="server">What a refusal calls the server.</param>
/// <param name="origins">Those of <c>Mesh:Router:AllowedOrigins</c>.</param>
public sealed partial class PageRules(string server, IReadOnlyList<string> origins, IConfiguration configuration)
{
    public const string ForeignHost = "foreign_host", ForeignOrigin = "foreign_origin";
    private const int MaxHeaderLength = 256;
    private static readonly TimeSpan PreflightAge = TimeSpan.FromHours(1);

    private readonly HashSet<string> _allowed = new(origins.Select(OriginName.Normalize).OfType<string>(), StringComparer.OrdinalIgnoreCase);

    /// <summary>A name that someone else controls may point here (DNS rebinding). Where names are set, ASP.NET's host filter checks them.</summary>
    private readonly bool _localNamesOnly = configuration["AllowedHosts"] is null or "*";

    /// <summary>The host and port that the first proxy was called by; null if it names none.</summary>
    public static string? ForwardedHostOf(HttpRequest request) =>
        request.Headers["X-Forwarded-Host"].ToString() is { Length: <= MaxHeaderLength } all && all.Split(',')[0].Trim() is var host && Host().IsMatch(host) ? host : null;

    public void AddPolicy(CorsOptions cors) => cors.AddDefaultPolicy(policy => policy
        .SetIsOriginAllowed(_allowed.Contains).AllowAnyHeader().AllowAnyMethod()
        .WithExposedHeaders("x-request-id", "request-id", "Retry-After", "x-mesh-label", "x-mesh-override", "x-mesh-value", "x-mesh-learned", "x-mesh-lease")
        .WithExposedHeaders("x-mesh-memory", "x-mesh-memories", "x-mesh-fallback", "x-mesh-suggested-embedder", "x-mesh-alone", "x-mesh-warning")
        .WithExposedHeaders("x-mesh-dropped-messages", "x-mesh-truncated-inputs", "x-mesh-budget-waiting")
        .WithExposedHeaders([.. from unit in (string[])["requests", "tokens"]
                                from part in (string[])["limit", "remaining", "reset"]
                                from name in (string[])[$"x-ratelimit-{part}-{unit}", $"anthropic-ratelimit-{unit}-{part}"]
                                select name, "x-should-retry"])
        .WithExposedHeaders("x-mesh-error").SetPreflightMaxAge(PreflightAge));

    /// <summary>Why the request gets status 403; null if it may pass.</summary>
    public (string Code, string Message)? RefusalOf(HttpRequest request)
    {
        if (_localNamesOnly && !ForeignPages.IsLocalName(request.Host))
            return (ForeignHost, $"Without an API key, this {server} accepts only the host names localhost, 127.0.0.1 and [::1]. Set 'AllowedHosts' to allow other names.");
        var origin = request.Headers.Origin.ToString();
        if (!ForeignPages.AreBehind(request, _allowed))
            return null;
        var advice = OriginName.Normalize(origin) is { } name
            ? $"To allow this one, set Mesh__Router__AllowedOrigins__{origins.Count}={name}"
            : "A page without an origin of its own, such as a file or a sandboxed frame, cannot be allowed.";
        return (ForeignOrigin, $"Cross-origin requests to this {server} are not allowed. {advice}");
    }

    [GeneratedRegex(@"^([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?\z")]
    private static partial Regex Host();
}
