using System.Net;
using System.Text.Json.Nodes;
using Mesh.Features.Requests.Observing;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Doors;
using Router.Api.Tests.Features.Owner;

namespace Router.Api.Tests.Http.Security;

/// <summary>The one rule for who is asking, at a router and at a door.</summary>
public sealed class CallerTests : IDisposable
{
    private const string Owner = "local admin";

    private readonly TemporaryFolder _data = new();

    private ApiKeyFile Keys => new(Path.Combine(_data.Path, "api-keys"));

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task A_key_means_its_user_and_its_limits_on_localhost_of_a_plain_mesh()
    {
        await using var router = await StartAsync();
        Assert.Equal(Owner, await WhoAsync(router.Client, "Authorization: Bearer ollama"));
        var key = Keys.Add("kid", limits: KeyLimits.None with { TokensPerDay = 1 });
        var old = Keys.Add("old", limits: KeyLimits.None with { Expires = DateTimeOffset.UnixEpoch });
        Assert.Equal("kid user", await WhoAsync(router.Client, $"Authorization: Bearer {key}"));
        Assert.Equal("kid user", await WhoAsync(router.Client, "Authorization: Bearer ollama", $"x-api-key: {key}"));
        Assert.Equal("401", await WhoAsync(router.Client, $"api-key: {old}"));
        Assert.Equal("401", await WhoAsync(router.Client, $"Authorization: Bearer {key[..^1]}"));
        router.Client.DefaultRequestHeaders.Add("x-api-key", key);
        Assert.Equal([HttpStatusCode.OK, HttpStatusCode.TooManyRequests], [await AskAsync(router.Client), await AskAsync(router.Client)]);
    }

    [Theory]
    [InlineData("X-Forwarded-Host: mesh.example.org"), InlineData("Forwarded: for=192.0.2.7"), InlineData("X-Real-IP: 192.0.2.7"), InlineData("Via: 1.1 proxy")]
    [InlineData("CF-Connecting-IP: 192.0.2.7"), InlineData("Tailscale-User-Login: ann"), InlineData("Origin: https://mesh.example.org", "Sec-Fetch-Site: same-origin")]
    [InlineData("Host: mesh.example.org", "X-Forwarded-For: 127.0.0.1")]
    public async Task A_request_through_a_proxy_needs_a_key(params string[] headers)
    {
        var key = Keys.Add("ann");
        await using var router = await StartAsync();
        await using var line = await DoorLine.StartAsync(router);
        foreach (var client in (HttpClient[])[router.Client, line.Client])
        {
            Assert.Equal("401", await WhoAsync(client, headers));
            Assert.Equal("401", await WhoAsync(client, [.. headers, "x-api-key: ollama"]));
            Assert.Equal("ann user", await WhoAsync(client, [.. headers, $"x-api-key: {key}"]));
            Assert.Equal(HttpStatusCode.OK, (await SendAsync(client, "/console/start.js", headers)).StatusCode);
        }
    }

    [Fact]
    public async Task A_bare_nginx_needs_a_key_and_another_host_name_is_a_guests()
    {
        await using var router = await StartAsync("--AllowedHosts=127.0.0.1;host.docker.internal");
        using var bare = await router.Client.SendAsync(new(HttpMethod.Get, "/v1/models") { Version = HttpVersion.Version10 });
        Assert.Equal(HttpStatusCode.Unauthorized, bare.StatusCode);
        Assert.EndsWith(" guest", await WhoAsync(router.Client, "Host: host.docker.internal"));
    }

    [SkippableFact]
    public async Task Another_account_is_a_guest_who_gets_nobodys_responses()
    {
        await using var router = await StartAsync();
        using HttpClient guest = OtherAccount.ClientOf(router.Address, 1001), other = OtherAccount.ClientOf(router.Address, 1002);
        Assert.Equal("guest 1001 guest", await WhoAsync(guest, "x-api-key: ollama"));
        HttpClient[] all = [router.Client, guest, other];
        foreach (var asker in all)
        {
            using var made = await asker.PostAsJsonAsync("/v1/responses", new { model = "mesh", input = "Hi" });
            var stored = $"/v1/responses/{(await made.Content.ReadFromJsonAsync<JsonNode>())!["id"]}";
            foreach (var reader in all)
                Assert.Equal(reader == asker ? HttpStatusCode.OK : HttpStatusCode.NotFound, (await reader.GetAsync(stored)).StatusCode);
        }
        using var joined = await router.Client.PostAsJsonAsync("/mesh/users/guest 1001/join", new { into = "local" });
        Assert.Equal("guest_not_joinable", await DoorAccessTests.CodeAsync(Task.FromResult(joined), 400));
    }

    [SkippableFact]
    public async Task Only_the_owners_texts_are_observed_and_only_while_nobody_has_a_key()
    {
        await using var router = await StartAsync();
        using var guest = OtherAccount.ClientOf(router.Address);
        foreach (var (client, text, store) in new[] { (router.Client, "of the owner", true), (router.Client, "not stored", false), (guest, "of a guest", true) })
            (await client.PostAsJsonAsync("/v1/responses", new { model = "mesh", input = text, store })).EnsureSuccessStatusCode().Dispose();
        var unsure = router.Services.GetRequiredService<UnsureAnswers>();
        Assert.Contains("of the owner", Assert.Single(unsure.Read()).Prompt);
        Assert.Equal("ann user", await WhoAsync(guest, $"x-api-key: {Keys.Add("ann")}"));
        Assert.Empty(unsure.Read());
    }

    [SkippableFact]
    public async Task The_link_that_a_browser_gets_as_an_argument_works_only_for_its_account()
    {
        using var mesh = new OwnedRouter();
        await mesh.InitializeAsync();
        await using var router = mesh.Router;
        var link = OwnerSecrets.Links(mesh.Data, TimeProvider.System).Add(mesh.Ada, 1001);
        foreach (var (account, shown, status) in new[] { (1002u, link, 403), (1002u, link.Replace("-1001", "-1002"), 403), (1001u, link, 200) })
        {
            using var browser = OtherAccount.ClientOf(router.Address, account);
            browser.DefaultRequestHeaders.Add("Origin", router.Address.GetLeftPart(UriPartial.Authority));
            Assert.Equal(status, (int)(await browser.PostAsJsonAsync("/mesh/owner/session", new { link = shown })).StatusCode);
        }
    }

    [Fact]
    public async Task Where_the_system_cannot_tell_the_account_only_the_token_proves_it()
    {
        LocalTokens.Renew(_data.Path, LocalTokens.Owner);
        await using var router = await RouterHost.StartAsync(
            new ScriptedLoop(), app => app.Services.AddSingleton<LocalAccounts, UnknownAccounts>(), $"--Mesh:Data={_data.Path}");
        Assert.Equal("guest account guest", await WhoAsync(router.Client));
        Assert.Equal("guest account guest", await WhoAsync(router.Client, "x-api-key: mesh-token-of-an-earlier-start"));
        Assert.Equal(Owner, await WhoAsync(router.Client, TokenOf(LocalTokens.Owner)));
    }

    [Fact]
    public async Task A_locked_mesh_takes_the_tokens_of_its_services_but_not_the_owners()
    {
        Keys.Add("ann");
        LocalTokens.Renew(_data.Path, [.. LocalTokens.Services, LocalTokens.Owner]);
        await using var router = await StartAsync($"--Mesh:ApiKeysFile={Keys.FilePath}");
        Assert.Equal(("401", "401"), (await WhoAsync(router.Client), await WhoAsync(router.Client, TokenOf(LocalTokens.Owner))));
        Assert.Equal("mesh-governance user", await WhoAsync(router.Client, TokenOf(LocalTokens.Governance), "X-Forwarded-For: 127.0.0.1"));
        Assert.Equal("mesh-selfprompt admin", await WhoAsync(router.Client, TokenOf(LocalTokens.Agent)));
        Assert.Equal("mesh-apphost admin", await WhoAsync(router.Client, TokenOf(LocalTokens.AppHost)));
    }

    [SkippableTheory, InlineData(false), InlineData(true)]
    public async Task At_a_door_the_account_that_joined_is_the_machines_user_and_nobody_is_an_admin(bool isLocked)
    {
        var (ann, lead) = (Keys.Add("ann"), Keys.Add("lead", ApiKeyRole.Admin));
        await using var router = await StartAsync(isLocked ? [$"--Mesh:ApiKeysFile={Keys.FilePath}"] : []);
        await using var line = await DoorLine.StartAsync(router);
        using var guest = OtherAccount.ClientOf(line.Client.BaseAddress!, 1001);
        var asGuest = isLocked ? "401" : "guest 1001 of machine sam guest";
        Assert.Equal("machine sam user", await WhoAsync(line.Client, "x-api-key: ollama", $"{DoorCaller.Header}: {ann}"));
        Assert.Equal(asGuest, await WhoAsync(guest));
        Assert.Equal(asGuest, await WhoAsync(guest, $"Connection: {DoorCaller.Header}", $"{DoorCaller.Header}: guest:7"));
        Assert.Equal("ann user", await WhoAsync(guest, $"x-api-key: {ann}"));
        Assert.Equal("lead user", await WhoAsync(line.Client, $"x-api-key: {lead}"));
        Assert.Equal("401", await WhoAsync(line.Client, $"x-api-key: {ann}x"));
        Assert.Equal("machine sam user", await WhoAsync(guest, $"x-api-key: {LocalTokens.Read(Path.Combine(line.Data, "joined"), LocalTokens.Owner)}"));
        Assert.Equal(isLocked ? HttpStatusCode.Unauthorized : HttpStatusCode.Forbidden, (await guest.GetAsync("/mesh/chats")).StatusCode);
        Assert.Equal(isLocked ? HttpStatusCode.Unauthorized : HttpStatusCode.OK, await AskAsync(guest));
    }

    [Fact]
    public async Task Each_who_accepts_an_invitation_becomes_a_user_with_its_limits()
    {
        var limits = new KeyLimits(null, 500, DateTimeOffset.FromUnixTimeSeconds(4_000_000_000));
        var invitation = Keys.Add("phone", ApiKeyRole.Invitation, limits);
        await using var router = await StartAsync();
        Assert.Equal("invitation_required", await DoorAccessTests.CodeAsync(router.Client.PostAsync("/mesh/me/key", null)));
        router.Client.DefaultRequestHeaders.Add("x-api-key", invitation);
        Assert.Equal("key_required", await DoorAccessTests.CodeAsync(router.Client.GetAsync("/mesh/memories")));
        Assert.Equal(HttpStatusCode.OK, await AskAsync(router.Client));
        var made = await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
            (await (await router.Client.PostAsync("/mesh/me/key", null)).EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!));
        Assert.Equal(8, Keys.List().Where(key => (key.Role, key.Limits) == (ApiKeyRole.User, limits)).DistinctBy(key => key.UserId).Count());
        router.Client.DefaultRequestHeaders.Remove("x-api-key");
        Keys.Revoke("phone");
        foreach (var one in made)
            Assert.Equal($"{one["name"]} user", await WhoAsync(router.Client, $"x-api-key: {one["key"]}"));
    }

    private Task<RouterHost> StartAsync(params string[] settings) => RouterHost.StartAsync(settings: [$"--Mesh:Data={_data.Path}", .. settings]);

    private string TokenOf(string holder) => $"Authorization: Bearer {LocalTokens.Read(_data.Path, holder)}";

    /// <returns>The name and the role, or the status of a refusal.</returns>
    private static async Task<string> WhoAsync(HttpClient client, params string[] headers)
    {
        using var response = await SendAsync(client, "/mesh/me", headers);
        return response.IsSuccessStatusCode && await response.Content.ReadFromJsonAsync<JsonNode>() is { } me ? $"{me["name"]} {me["role"]}" : $"{(int)response.StatusCode}";
    }

    private static Task<HttpResponseMessage> SendAsync(HttpClient client, string path, string[] headers)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, path);
        foreach (var header in headers.Select(line => line.Split(": ")))
            request.Headers.Add(header[0], header[1]);
        return client.SendAsync(request);
    }

    private static async Task<HttpStatusCode> AskAsync(HttpClient client)
    {
        using var response = await client.PostAsJsonAsync("/v1/chat/completions", new { messages = new[] { new { role = "user", content = "Hi" } } });
        return response.StatusCode;
    }
}
