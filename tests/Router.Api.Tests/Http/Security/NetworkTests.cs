using System.Net;
using System.Text.RegularExpressions;
using Mesh.Features.Requests.Observing;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Http.Security;

public sealed class NetworkTests(NetworkRouter network) : IClassFixture<NetworkRouter>
{
    private string WithKey => $"Authorization: Bearer {network.Key}";

    [SkippableFact]
    public async Task Without_a_key_only_the_page_and_the_probes_answer_whatever_the_headers_claim()
    {
        var routes = from endpoint in network.Router.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
                     from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["GET"]
                     select $"{method} /{Regex.Replace(endpoint.RoutePattern.RawText!.TrimStart('/'), "{[^}]*}", "x")}";
        string[] forged = ["Host: localhost", "X-Forwarded-For: 127.0.0.1", "X-Forwarded-Host: localhost", "X-Forwarded-Prefix: /health"];
        var open = new List<string>();
        foreach (var route in routes)
            if (await network.SendAsync(route, forged) is not (401 or 403, _))
                open.Add(route);
        Assert.Equal(["GET /", "GET /alive", "GET /console/x", "GET /health"], open.Order(StringComparer.Ordinal));
    }

    [SkippableTheory]
    [InlineData("GET /dapr/needs"), InlineData("GET //DAPR/needs"), InlineData("GET /console/dapr/needs", "X-Forwarded-Prefix: /console")]
    [InlineData("GET /door/v1/models"), InlineData("GET /v1/models", "x-mesh-door: proof")]
    [InlineData("POST /worldcompute.v1.MeshLlmService/HaltMesh")]
    public async Task No_key_opens_the_routes_of_the_services(string route, params string[] headers) =>
        Assert.Contains("not_on_network", (await network.SendAsync(route, [WithKey, .. headers])).Body);

    [SkippableTheory]
    [InlineData("GET /v1/models", 200), InlineData("GET /models", 200), InlineData("GET /api/tags", 200), InlineData("GET /props", 200)]
    [InlineData("GET /mesh/observations", 403), InlineData("DELETE /mesh/experts/alpha", 403)]
    public async Task The_key_is_a_users(string route, int status) => Assert.Equal(status, (await network.SendAsync(route, WithKey)).Status);

    [SkippableFact]
    public async Task Localhost_is_an_admin_without_a_key_and_still_refuses_foreign_names()
    {
        await network.Router.Client.GetStringAsync("/mesh/observations");
        using var rebound = new HttpRequestMessage(HttpMethod.Get, "/v1/models") { Headers = { Host = "other.test" } };
        await RouterHost.ErrorAsync(await network.Router.Client.SendAsync(rebound), 403);
    }

    [SkippableFact]
    public void Nobodys_texts_are_observed() => Assert.False(network.Router.Services.GetRequiredService<UnsureAnswers>().KeepsTexts);

    [Theory, InlineData("/console"), InlineData("/console/")]
    public async Task The_folder_of_the_console_is_not_found(string path)
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Equal(HttpStatusCode.NotFound, (await router.Client.GetAsync(path)).StatusCode);
    }
}
