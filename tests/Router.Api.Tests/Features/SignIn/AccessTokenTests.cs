using System.Buffers.Text;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Router.Api.Tests.Features.SignIn;

[Trait("Suite", "Full")]
public sealed class AccessTokenTests(TestProvider provider) : IClassFixture<TestProvider>, IDisposable
{
    private readonly TemporaryFolder _data = new();

    public void Dispose() => _data.Dispose();

    [SkippableFact]
    public async Task A_token_works_as_a_key_does_and_only_the_claim_gives_the_role()
    {
        await using var router = await provider.StartRouterAsync(_data.Path);
        var (ann, admin) = (await provider.TokenAsync("ann"), await provider.TokenAsync("admin"));
        Assert.Equal(401, (int)(await router.Client.GetAsync("/v1/models")).StatusCode);
        Assert.Matches("""^200 {"id":"sign-in .*"role":"user","credential":"ann@example.org"}""", await AskAsync(router, ann));
        Assert.Contains("\"role\":\"admin\"", await AskAsync(router, admin));
        Assert.Matches("^403 .*Mesh.Admin.* in the claim .*roles", await AskAsync(router, ann, "/mesh/requests/running"));
        Assert.StartsWith("200", await AskAsync(router, admin, "/mesh/requests/running"));
        foreach (var claims in (object[])[new { roles = "mesh.user" }, new { roles = (string?)null, groups = "Mesh.Admin", role = "admin" }])
            Assert.Matches("^403 .*may not use this mesh.*not_admitted", await AskAsync(router, await provider.TokenAsync("ann", claims: claims)));

        router.Client.DefaultRequestHeaders.Add("x-api-key", ann);
        using var answer = await router.Client.PostAsJsonAsync("/v1/messages", JsonElement.Parse(
            """{ "model": "mesh", "max_tokens": 9, "messages": [{ "role": "user", "content": "Hi" }] }"""));
        Assert.Equal(200, (int)answer.StatusCode);
    }

    [SkippableFact]
    public async Task A_token_that_is_expired_foreign_unsigned_or_changed_is_refused_and_never_logged()
    {
        await using var router = await provider.StartRouterAsync(_data.Path, configure: builder => builder.Services.PostConfigure<LoggerFilterOptions>(filters =>
        {
            filters.Rules.Clear();
            filters.MinLevel = LogLevel.Trace;
        }));
        var log = new FakeLogCollector();
        router.Services.GetRequiredService<ILoggerFactory>().AddProvider(new FakeLoggerProvider(log));
        var (ann, admin) = ((await provider.TokenAsync("ann")).Split('.'), (await provider.TokenAsync("admin")).Split('.'));
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        (string Token, string Reason)[] wrong =
        [
            (await provider.TokenAsync("ann", claims: new { exp = now - 120 }), "has expired"),
            (await provider.TokenAsync("ann", claims: new { nbf = now + 600 }), "not valid yet"),
            (await provider.TokenAsync("ann", "api://other"), "another audience"),
            (await provider.TokenAsync("ann", issuer: "https://other.example"), "another issuer"),
            ($"{Base64Url.EncodeToString("""{"alg":"none"}"""u8)}.{admin[1]}.", "not signed"),
            ($"{ann[0]}.{admin[1]}.{ann[2]}", "not signed"),
            ("eyJ.!.x", "malformed"), ($"{ann[0]}.e30.{ann[2]}", "malformed"),
        ];
        foreach (var (token, reason) in wrong)
            Assert.Matches($"^401 .*{reason}.*invalid_api_key", await AskAsync(router, token));
        Assert.StartsWith("200", await AskAsync(router, string.Join('.', ann)));
        Assert.NotEmpty(log.GetSnapshot());
        Assert.DoesNotContain(log.GetSnapshot(), record => $"{record.Message}{record.Exception}".Contains("eyJ"));
    }

    [SkippableFact]
    public async Task A_person_keeps_their_id_under_another_name_and_a_vote_revokes_them_by_name()
    {
        await using var router = await provider.StartRouterAsync(_data.Path);
        var ann = await provider.TokenAsync("ann");
        var renamed = await provider.TokenAsync("ann", claims: new { sub = "other", preferred_username = "machine sam\n" + new string('x', 500) });
        var (before, after) = (JsonElement.Parse((await AskAsync(router, ann))[4..]), JsonElement.Parse((await AskAsync(router, renamed))[4..]));
        Assert.Equal($"{before.GetProperty("id")}", $"{after.GetProperty("id")}");
        Assert.Matches("^machine-sam-x{52}$", $"{after.GetProperty("credential")}");

        router.Node.Configuration = new() { Mesh = "lab", Version = 1, Security = new() { RevokedKeys = ["Ann@example.org"] } };
        Assert.Matches("^401 .*A vote has revoked", await AskAsync(router, ann));
        Assert.StartsWith("200", await AskAsync(router, await provider.TokenAsync("ben")));
    }

    [SkippableFact]
    public async Task The_first_token_of_a_new_key_works_and_the_withdrawn_key_does_not()
    {
        await using var router = await provider.StartRouterAsync(_data.Path);
        var old = await provider.TokenAsync("ann");
        Assert.StartsWith("200", await AskAsync(router, old));
        await provider.RotateAsync();
        Assert.StartsWith("200", await AskAsync(router, await provider.TokenAsync("ann")));
        Assert.StartsWith("401", await AskAsync(router, old));
    }

    [SkippableFact]
    public async Task A_provider_that_is_down_stops_neither_keys_nor_known_signing_keys_nor_a_halt()
    {
        var key = new ApiKeyFile(Path.Combine(_data.Path, "api-keys")).Add("script");
        await using var warm = await provider.StartRouterAsync(_data.Path);
        var ann = await provider.TokenAsync("ann");
        Assert.StartsWith("200", await AskAsync(warm, ann));
        await provider.SetDownAsync(true);
        try
        {
            await using var cold = await RouterHost.StartAsync(
                null, null, app => app.MapPost("/governance/halt", () => "halted").WithOrder(-1), [$"--Mesh:Data={_data.Path}/cold", .. provider.Settings,
                    $"--Mesh:ApiKeysFile={_data.Path}/api-keys", RunningClock.Setting]);
            Assert.Matches("^503 .*provider_unavailable", await AskAsync(cold, ann));
            Assert.StartsWith("200", await AskAsync(cold, key));
            Assert.StartsWith("200", await AskAsync(warm, key));
            Assert.StartsWith("200", await AskAsync(warm, ann));
            Assert.Equal("200 halted", await AskAsync(cold, ann, "/governance/halt", HttpMethod.Post));
            Assert.StartsWith("503", await AskAsync(cold, ann, "/governance/halt"));

            await provider.SetDownAsync(false);
            await Eventually.HoldsAsync(async () => (await AskAsync(cold, ann)).StartsWith("200"), "the provider is read again");
        }
        finally
        {
            await provider.SetDownAsync(false);
        }
    }

    /// <returns>The status, a space and the body.</returns>
    internal static async Task<string> AskAsync(RouterHost router, string credential, string path = "/mesh/me", HttpMethod? method = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, path) { Headers = { Authorization = new("Bearer", credential) } };
        using var response = await router.Client.SendAsync(request);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }
}
