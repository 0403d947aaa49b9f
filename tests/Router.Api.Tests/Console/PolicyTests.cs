using Mesh.Pages;
using Mesh.Testing;
using Router.Api.Console;

namespace Router.Api.Tests.Console;

public sealed class PolicyTests
{
    [Fact]
    public async Task The_page_comes_with_a_strict_policy_and_a_tag()
    {
        await using var router = await RouterHost.SharedAsync();
        router.Client.DefaultRequestHeaders.Accept.ParseAdd("text/html");
        using var page = await router.Client.GetAsync("/");
        Assert.Equal("text/html", page.Content.Headers.ContentType?.MediaType);
        var policy = Assert.Single(page.Headers.GetValues("Content-Security-Policy"));
        Assert.Contains("default-src 'none'", policy);
        Assert.Contains("require-trusted-types-for 'script'", policy);
        Assert.EndsWith("trusted-types console", policy);
        Assert.DoesNotContain("unsafe", policy);
        using var again = new HttpRequestMessage(HttpMethod.Get, "/");
        again.Headers.IfNoneMatch.Add(page.Headers.ETag!);
        Assert.Equal(304, (int)(await router.Client.SendAsync(again)).StatusCode);
        await RouterHost.ErrorAsync(await router.Client.GetAsync("/console/none.js"), 404);
    }

    [Theory]
    [InlineData(null, false), InlineData("*/*", false), InlineData("application/json, text/plain, */*", false), InlineData("text/html;q=0", false)]
    [InlineData("text/html, image/gif, image/jpeg, */*; q=0.2", false), InlineData("text/html,application/xhtml+xml,*/*;q=0.8", true)]
    public async Task A_browser_gets_the_page_and_a_program_what_Ollama_says(string? accept, bool isBrowser)
    {
        await using var router = await RouterHost.SharedAsync();
        if (accept is not null)
            router.Client.DefaultRequestHeaders.Accept.ParseAdd(accept);
        using var root = await router.Client.GetAsync("/");
        Assert.Contains("Accept", root.Headers.Vary);
        Assert.Matches(isBrowser ? "<title>Mesh console" : @"\AOllama is running\z", await root.Content.ReadAsStringAsync());
        using var head = await router.Client.SendAsync(new(HttpMethod.Head, "/"));
        Assert.Equal(isBrowser ? "text/html" : "text/plain", head.Content.Headers.ContentType?.MediaType);
    }

    [Fact]
    public async Task Behind_a_proxy_s_prefix_every_client_gets_the_page()
    {
        await using var router = await RouterHost.SharedAsync();
        router.Client.DefaultRequestHeaders.Add("X-Forwarded-Prefix", "/llm");
        Assert.Contains("\"/llm/console/", await router.Client.GetStringAsync("/"));
    }

    [Fact]
    public void An_asset_is_not_read_before_it_is_asked_for_and_is_hashed_once()
    {
        var reads = 0;
        var asset = new ConsoleAsset("a.woff2", () => new MemoryStream(new byte[++reads]));
        Assert.Equal(("font/woff2", 0), (asset.Type, reads));
        var tag = asset.Tag;
        Assert.Equal((tag, 1), (asset.Tag, reads));
    }

    [Fact]
    public void The_package_lock_names_no_registry() =>
        Assert.DoesNotContain("\"resolved\"", File.ReadAllText(Path.Combine(Checkout.Root, "libs/Mesh.Console/Markdown/package-lock.json")));

    [Fact]
    public void What_was_built_on_Windows_has_the_same_addresses() => Assert.Equal("governance/card.js", ConsoleEndpoints.NameOf(@"Console/governance\card.js"));
}
