using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Http.Security;
using Router.Api.Tests.Doors;

namespace Router.Api.Tests.Http.Security;

/// <summary>It takes the routes from the router. A new one is closed to guests and strangers, or it must be named here.</summary>
public sealed class RoutePolicyTests : IDisposable
{
    private static readonly string[] Public = ["/", "/console/*", "/health", "/alive"];

    private static readonly string[] OfServices = ["/chorus/*", "/dapr/*"];

    private static readonly string[] OfGuests =
    [
        "/v1/*", "/api/*", "/completion", "/completions", "/infill", "/embedding", "/embeddings", "/tokenize", "/detokenize", "/apply-template", "/props", "/slots",
        "/openapi/*", "/metrics", "/mesh/answers/*", "/mesh/status", "/mesh/pool", "/mesh/experts", "/mesh/suggestions", "/mesh/select", "/mesh/aggregate",
        "/mesh/labels", "/mesh/me", "/mesh/me/key", "POST /governance/halt", "GET /mesh/owner", "POST /mesh/owner/session", "/worldcompute.*",
        "/mesh/documents/extract", "/mesh/read-only",
    ];

    private static readonly string[] OfAdmins =
    [
        "POST /mesh/experts", "/mesh/experts/*", "/api/delete", "/mesh/users*", "/mesh/observations", "/mesh/learning/evaluation", "/mesh/requests/running",
        "/mesh/requests/x/cancel", "/selfprompt/questions/*", "POST /selfprompt/*", "PUT /selfprompt/*", "DELETE /selfprompt/*", "/governance/notifications/*",
        "*/RegisterExpert", "*/SubmitSelfTask", "/mesh/search", "/api/create", "/api/copy", "POST /api/blobs/*",
    ];

    private static readonly string[] OfOwnersBrowser = ["/mesh/owner/keys*", "/mesh/owner/signatures", "DELETE /mesh/owner/session"];

    private readonly TemporaryFolder _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Every_route_has_a_policy_and_one_without_is_served_to_nobody()
    {
        await using var plain = await StartGovernedAsync();
        Assert.DoesNotContain(RoutesOf(plain), route =>
            route.Metadata.GetMetadata<AccessAttribute>() is null || route.Metadata.GetMetadata<IAllowAnonymous>() is not null);
        await using var router = await RouterHost.StartAsync(null, null, (WebApplication app) => app.MapGet(TestRoutes.WithoutPolicy, () => "secret"));
        Assert.Equal("no_policy", await DoorAccessTests.CodeAsync(router.Client.GetAsync(TestRoutes.WithoutPolicy)));
    }

    [SkippableFact, Trait("Suite", "CI")]
    public async Task Every_route_tells_the_owner_a_user_a_guest_and_a_forwarded_stranger_apart()
    {
        var key = new ApiKeyFile(Path.Combine(_data.Path, "api-keys")).Add("ann");
        await using var router = await StartGovernedAsync();
        using HttpClient user = OtherAccount.ClientOf(router.Address), guest = OtherAccount.ClientOf(router.Address), stranger = new() { BaseAddress = router.Address };
        user.DefaultRequestHeaders.Authorization = new("Bearer", key);
        stranger.DefaultRequestHeaders.Add("X-Forwarded-For", "192.0.2.7");
        // The test's node takes any text for a halt, and a halted router refuses much. So those come last.
        var requests = RoutesOf(router).SelectMany(route => MethodsOf(route).Select(method => (Method: method, Path: PathOf(route))))
            .Where(one => !one.Path.StartsWith("/x/", StringComparison.Ordinal)).OrderBy(one => one.Path.EndsWith("/halt", StringComparison.Ordinal)).ToList();
        Assert.True(requests.Count > 100, $"Only {requests.Count} routes were found.");
        Assert.Contains(("POST", "/chorus/halt"), requests);

        var wrong = new List<string>();
        foreach (var (method, path) in requests)
        {
            var expected = Is(Public) ? "in in in in"
                : Is(["/dapr/*", "/chorus/topics/*"]) ? "401 401 401 401"
                : Is(OfServices) && !Is(["GET /chorus/halt"]) ? "in in in in"
                : Is(OfOwnersBrowser) ? "403 403 403 401"
                : Is(OfAdmins) ? "in 403 403 401"
                : Is([.. OfGuests, "GET /chorus/halt"]) && !Is(["/v1/files*", "/v1/vector_stores*", "/v1/batches*"]) ? "in in in 401"
                : "in in 403 401";
            var came = new List<string>();
            foreach (var client in (HttpClient[])[router.Client, user, guest, stranger])
                came.Add(await OutcomeAsync(client, method, path));
            if (string.Join(' ', came) != expected)
                wrong.Add($"{method} {path}: {string.Join(' ', came)} instead of {expected}");

            bool Is(string[] patterns) => patterns.Any(pattern =>
                System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(pattern, pattern.Contains(' ') ? $"{method} {path}" : path));
        }
        Assert.True(wrong is [], string.Join('\n', wrong));
    }

    /// <summary>Only a governed router has the routes of a node.</summary>
    private Task<RouterHost> StartGovernedAsync() =>
        RouterHost.StartAsync(settings: [$"--Mesh:Data={_data.Path}", "--Mesh:Governance:Enabled=true", "--APP_API_TOKEN=of-the-sidecar"]);

    /// <returns>The status of a refusal by the policy, or "in" where the request has reached its handler.</returns>
    private static async Task<string> OutcomeAsync(HttpClient client, string method, string path)
    {
        using var request = new HttpRequestMessage(new(method), path) { Content = method is "POST" or "PUT" ? JsonContent.Create(new JsonObject()) : null };
        if (path == "/mesh/documents/extract" || (method == "PUT" && path.StartsWith("/mesh/chats/images", StringComparison.Ordinal)))
            request.Content = new ByteArrayContent([]) { Headers = { ContentType = new("application/octet-stream") } };
        using var response = await client.SendAsync(request);
        var (status, body) = ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        string[] refusals = ["A guest may only", "admin role", "Run `mesh open` on the mesh's computer"];
        return status == 401 || (status == 403 && refusals.Any(body.Replace("\\u0060", "`").Replace("\\u0027", "'").Contains)) ? $"{status}" : "in";
    }

    private static IEnumerable<RouteEndpoint> RoutesOf(RouterHost router) => router.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>();

    /// <summary>HEAD is answered as GET is, but without a body.</summary>
    private static IEnumerable<string> MethodsOf(RouteEndpoint route) => (route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["GET"]).Except(["HEAD"]);

    private static string PathOf(RouteEndpoint route) => "/" + string.Join('/', route.RoutePattern.PathSegments.Select(segment =>
        string.Concat(segment.Parts.Select(part => part switch
        {
            RoutePatternLiteralPart literal => literal.Content,
            RoutePatternSeparatorPart separator => separator.Content,
            _ => "x",
        }))));
}
