using System.Net;
using System.Text.Json;
using Mesh.Governance.Http.Doors;
using Mesh.Ledger.Signing;
using Mesh.Platform.Keys;
using Mesh.Testing.Governance;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Router.Api.Tests.Doors;

public sealed class DoorAccessTests
{
    [Fact]
    public async Task A_door_reaches_only_a_users_routes_of_a_router_without_keys()
    {
        await using var router = await RouterHost.StartAsync();
        await using var line = await DoorLine.StartAsync(router);
        foreach (var path in (string[])["/metrics", "/GOVERNANCE/status", "/mesh/observations", Mesh.Contracts.Experts.NeedsContract.Needs, "/v1/%2e%2e/mesh/machines"])
            Assert.Equal("not_through_door", await CodeAsync(GetAsync(path)));
        foreach (var path in (string[])["/%252e%252e/genesis", "/..%2Fgenesis", "/..%5Cgenesis"])
            Assert.Equal("invalid_url", await CodeAsync(GetAsync(path), 400));
        foreach (var path in (string[])["//metrics", "/door/metrics"])
            Assert.Equal("unknown_url", await CodeAsync(GetAsync(path), 404));
        Assert.Equal("admin_required", await CodeAsync(line.Client.DeleteAsync("/mesh/experts/alpha")));
        Assert.Equal("admin_required", await CodeAsync(GetAsync("/mesh/learning/feedback?all=true")));

        Task<HttpResponseMessage> GetAsync(string path) => line.Client.GetAsync(
            new Uri($"http://{line.Client.BaseAddress!.Authority}{path}", new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }));
    }

    [Fact]
    public async Task A_door_needs_no_key_and_shares_nothing_with_a_key_of_its_name()
    {
        using var keys = new TemporaryKeys();
        var key = new ApiKeyFile(keys.File).Add("sam");
        await using var router = await RouterHost.StartAsync(settings: $"--Mesh:ApiKeysFile={keys.File}");
        await using var line = await DoorLine.StartAsync(router);
        using var made = await line.Client.PostAsJsonAsync("/v1/responses", new { model = "mesh", input = "Hi" });
        var stored = $"/v1/responses/{(await made.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id")}";
        Assert.Contains("Hello there", await line.Client.GetStringAsync(stored));
        router.Client.DefaultRequestHeaders.Add("x-api-key", key);
        await CodeAsync(router.Client.GetAsync(stored), 404);
        line.Client.DefaultRequestHeaders.Add("x-api-key", keys.Key);
        Assert.Equal("admin_required", await CodeAsync(line.Client.DeleteAsync("/mesh/experts/alpha")));
    }

    [Fact]
    public async Task The_router_takes_only_a_fresh_proof_of_one_of_its_workers()
    {
        await using var router = await RouterHost.StartAsync();
        await using var line = await DoorLine.StartAsync(router);
        using var otherKey = SigningKey.Create(line.Node.Name);
        var (sam, now) = (line.Node.Configuration!.Machines![0], DateTimeOffset.UtcNow);
        var other = new FakeNode { Key = otherKey, Configuration = line.Node.Configuration };
        foreach (var proof in (string[])["", "sam", DoorProof.Sign(other, sam, now), DoorProof.Sign(line.Node, sam, now.AddHours(-1))])
            Assert.Equal("invalid_door_proof", await CodeAsync(GetAsync(router.Client, "/door/v1/models", DoorProof.Header, proof)));
        Assert.Equal("machine_revoked", await CodeAsync(GetAsync(router.Client, "/door/v1/models", DoorProof.Header, DoorProof.Sign(line.Node, sam with { Key = "old" }, now))));
        Assert.Equal("not_through_door", await CodeAsync(GetAsync(router.Client, "/metrics", DoorProof.Header, DoorProof.Sign(line.Node, sam, now))));
        router.Node.Configuration = line.Node.Configuration with { Machines = [sam with { MayAsk = false }] };
        Assert.Equal("machine_may_not_ask", await CodeAsync(line.Client.GetAsync("/v1/models")));
    }

    [Fact]
    public async Task A_door_checks_host_and_origin_as_the_router_does()
    {
        await using var router = await RouterHost.StartAsync();
        await using var line = await DoorLine.StartAsync(router, settings: "--Mesh:Router:AllowedOrigins:0=app://notes");
        Assert.Equal("foreign_host", await CodeAsync(GetAsync(line.Client, "/v1/models", "Host", "other.example")));
        Assert.Equal("foreign_origin", await CodeAsync(GetAsync(line.Client, "/v1/models", "Origin", "https://other.example")));
        using var allowed = await GetAsync(line.Client, "/v1/models", "Origin", "app://notes");
        Assert.Equal(["app://notes"], allowed.EnsureSuccessStatusCode().Headers.GetValues("Access-Control-Allow-Origin"));

        await using var named = await DoorLine.StartAsync(router, settings: "--AllowedHosts=laptop.example");
        Assert.Equal(HttpStatusCode.OK, (await GetAsync(named.Client, "/v1/models", "Host", "laptop.example")).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await GetAsync(named.Client, "/v1/models", "Host", "other.example")).StatusCode);
    }

    [Fact]
    public async Task The_meshs_own_headers_pass_and_foreign_credentials_do_not()
    {
        using var keys = new TemporaryKeys();
        await using var router = await RouterHost.StartAsync(null, null, app => app.MapGet("/v1/echo", (HttpContext context) =>
        {
            context.Response.Headers["x-any"] = "a, b";
            return string.Join(' ', context.Request.Headers.Where(header => header.Value == "given").Select(header => header.Key));
        }), $"--Mesh:ApiKeysFile={keys.File}");
        await using var line = await DoorLine.StartAsync(router);
        line.Client.DefaultRequestHeaders.Add("api-key", keys.Key);
        foreach (var name in
            "x-mesh-via x-mesh-door x-mesh-caller Authorization x-api-key Cookie dapr-api-token dapr-app-id Forwarded X-Forwarded-Prefix X-Forwarded-Host".Split(' '))
            line.Client.DefaultRequestHeaders.TryAddWithoutValidation(name, "given");
        using var response = await line.Client.GetAsync("/v1/echo");
        Assert.Equal("x-mesh-via", await response.Content.ReadAsStringAsync());
        Assert.Equal(["a, b"], response.Headers.GetValues("x-any"));
    }

    [Fact]
    public async Task A_door_that_cannot_be_used_takes_no_port_and_says_why()
    {
        await using var router = await RouterHost.StartAsync();
        await using var line = await DoorLine.StartAsync(router, mayAsk: false);
        Assert.False(line.Door.IsOpen);
        Assert.Contains("--may-ask", Assert.Single(line.Said));
    }

    internal static async Task<string?> CodeAsync(Task<HttpResponseMessage> response, int status = 403) =>
        (await RouterHost.ErrorAsync(await response, status)).GetProperty("code").GetString();

    private static Task<HttpResponseMessage> GetAsync(HttpClient client, string path, string header, string value) =>
        client.SendAsync(new(HttpMethod.Get, path) { Headers = { { header, value } } });
}
