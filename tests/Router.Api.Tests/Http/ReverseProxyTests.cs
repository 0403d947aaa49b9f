using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Router.Api.Tests.Http;

public sealed partial class ReverseProxyTests : IDisposable
{
    private readonly TemporaryKeys _keys = new();

    public void Dispose() => _keys.Dispose();

    [Theory]
    [InlineData(null, "/", "/llm/", "/llm/"), InlineData(null, "//", "/llm/", "/llm/"), InlineData("/llm", "/", "/llm", "/llm/"), InlineData("llm/", "/llm", "/llm", "/llm/")]
    [InlineData("/user/a@b/my%20mesh", "/user/a@b/my%20mesh/", "/user/a@b/my%20mesh/", "/user/a@b/my%20mesh/")]
    public async Task Every_link_of_the_page_stays_under_the_sub_path(string? prefix, string path, string typed, string home)
    {
        await using var router = await StartAsync(prefix);
        router.Client.DefaultRequestHeaders.Accept.ParseAdd("text/html");
        var page = await router.Client.GetStringAsync($"http://{router.Address.Authority}{path}");
        var links = Link().Matches(page).Select(link => new Uri(new($"https://example.org{typed}"), link.Groups[1].Value).AbsoluteUri).ToArray();
        Assert.NotEmpty(links);
        Assert.All(links, link => Assert.Matches($"^https://example.org{home}(console|openapi)/", link));
    }

    [Theory]
    [InlineData("/llm", "/v1/models"), InlineData("/llm", "/llm/v1/models"), InlineData("/llm", "/llm/models"), InlineData("/llm", "/llm/console/start.js")]
    [InlineData("/mesh", "/mesh/status"), InlineData("/mesh", "/mesh/mesh/status"), InlineData("/mesh", "/mesh/v1/models"), InlineData("/mesh", "/mesh")]
    public async Task A_path_is_found_whether_the_proxy_has_stripped_the_prefix_or_not(string prefix, string path)
    {
        await using var router = await StartAsync(prefix);
        Assert.NotEmpty(await router.Client.GetStringAsync(path));
    }

    [Fact]
    public async Task A_prefix_that_is_no_plain_path_is_ignored()
    {
        await using var router = await StartAsync(null);
        router.Client.DefaultRequestHeaders.Accept.ParseAdd("text/html");
        var plain = await router.Client.GetStringAsync("/");
        string[] prefixes = ["/", "//example.org", "https://example.org", "/a\"><b", "/a/../b", "/%2e%2e", "/%2Fa", "/\\a", "/a?b", "/a,/b", "/a%0A", "/" + new string('a', 256)];
        foreach (var prefix in prefixes)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/") { Headers = { { "X-Forwarded-Prefix", prefix } } };
            using var response = await router.Client.SendAsync(request);
            Assert.Equal(plain, await response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task A_prefix_opens_nothing_that_needs_a_key()
    {
        await using var router = await StartAsync("/console/x");
        router.Client.DefaultRequestHeaders.Remove("x-api-key");
        await RouterHost.ErrorAsync(await router.Client.GetAsync("/console/x/v1/models"), 401);
        router.Client.DefaultRequestHeaders.Accept.ParseAdd("text/html");
        Assert.Contains("Mesh console", await router.Client.GetStringAsync("/console/x/"));
    }

    [Theory, InlineData(null, ".."), InlineData("/llm", "/llm")]
    public async Task The_server_of_the_API_document_is_the_sub_path(string? prefix, string server)
    {
        await using var router = await StartAsync(prefix);
        var document = await router.Client.GetFromJsonAsync<JsonElement>("/openapi/v1.json");
        Assert.Equal(server, Assert.Single(document.GetProperty("servers").EnumerateArray()).GetProperty("url").GetString());
    }

    [Fact]
    public async Task Addresses_in_answers_are_those_of_the_proxy()
    {
        await using var router = await StartAsync(null, app => app.MapPost("/made", () => Results.Accepted("/selfprompt/runs/1")));
        foreach (var (name, value) in new[] { ("Prefix", "/llm"), ("Proto", "https"), ("Host", "example.org, inner:81") })
            router.Client.DefaultRequestHeaders.Add($"X-Forwarded-{name}", value);
        var error = await RouterHost.ErrorAsync(await router.Client.GetAsync("/nothing"), 404);
        Assert.EndsWith("The base address for clients is https://example.org/llm/v1.", error.GetProperty("message").GetString());
        using var made = await router.PostAsync("/made", "{}");
        Assert.Equal("/llm/selfprompt/runs/1", made.Headers.Location?.OriginalString);
    }

    [Fact]
    public async Task The_page_s_file_name_leads_to_the_page()
    {
        await using var router = await RouterHost.SharedAsync();
        router.Client.DefaultRequestHeaders.Accept.ParseAdd("text/html");
        using var page = await router.Client.GetAsync("/console/index.html");
        Assert.Equal(router.Address, page.RequestMessage?.RequestUri);
    }

    private async Task<RouterHost> StartAsync(string? prefix, Action<WebApplication>? map = null)
    {
        var router = await RouterHost.StartAsync(null, null, map ?? (_ => { }), $"--Mesh:ApiKeysFile={_keys.File}");
        router.Client.DefaultRequestHeaders.Add("x-api-key", _keys.Key);
        if (prefix is not null)
            router.Client.DefaultRequestHeaders.Add("X-Forwarded-Prefix", prefix);
        return router;
    }

    [GeneratedRegex("(?:src|href)=\"(?!#|data:)([^\"]+)\"")]
    private static partial Regex Link();
}
