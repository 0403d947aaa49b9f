using System.Collections.Concurrent;
using Mesh.Governance.Members;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Playwright;
using Router.Api.Tests.Console.Governance;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class SubPathTests(Browser browser) : GovernanceTest(browser)
{
    [SkippableTheory]
    [InlineData("/llm", null)]   // as the docs have it
    [InlineData("/llm", "location /llm { proxy_pass http://127.0.0.1:8080/; }")]
    [InlineData("/mesh", "location /mesh { proxy_pass http://127.0.0.1:8080; proxy_set_header X-Forwarded-Prefix /mesh; }")]
    public async Task The_console_chats_and_votes_under_a_sub_path_behind_nginx(string prefix, string? location)
    {
        location ??= File.ReadAllText(Path.Combine(Checkout.Root, "docs", "guides", "deployment.md")).Split("```nginx")[1].Split("```")[0];
        await using var nginx = Nginx.Start(location.Replace("127.0.0.1:8080", Router.Address.Authority));
        await nginx.ListeningAsync();
        if (!location.Contains("X-Forwarded-Prefix", StringComparison.Ordinal))
            Forget("404");   // Chromium preloads styles and scripts before the page has added the slash, and then loads them again
        Forget("401");   // through a proxy, the page cannot ask whether it is the owner's
        var key = new ApiKeyFile(Path.Combine(Data, "api-keys")).Add("lead", ApiKeyRole.Admin);
        var page = await OpenAsync(height: 900, address: new(nginx.Address, $"{prefix}#key={key}"));   // without its last slash
        var home = $"{nginx.Address.GetLeftPart(UriPartial.Authority)}{prefix}/";
        await Expect(page).ToHaveURLAsync(home);
        var asked = new ConcurrentQueue<string>();
        page.Request += (_, request) => asked.Enqueue(request.Url);
        Assert.True(await page.EvaluateAsync<bool>("() => [...document.querySelectorAll('link[rel=stylesheet]')].every(link => link.sheet.cssRules.length > 0)"));

        // The answer never ends, so a token shows only if nginx hands it on at once.
        NeverEnd();
        await SendAsync(page, "Hi");
        await page.Locator(".answer .token").First.WaitForAsync();
        await Button(page, "Stop").ClickAsync();
        await Expect(page.Locator(".finish")).ToHaveTextAsync("Stopped");

        await page.GetByRole(AriaRole.Link, new() { Name = "Governance", Exact = true }).ClickAsync();
        await EnrollAsync(page, "bob", Role.Approver);
        Governance.Propose("alice", new { kind = "set_ensemble", ensemble = new { k = 2 } }, "Less work a token.");
        await page.Locator("#waiting .card").GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();
        await Expect(page.Locator("#open .card")).ToContainTextAsync("You voted: approve.");

        Assert.All(asked, url => Assert.StartsWith(home, url));
        var stored = await page.EvaluateAsync<string[]>("async () => [...Object.keys(localStorage), ...(await indexedDB.databases()).map(base => base.name)]");
        Assert.All(stored, name => Assert.StartsWith($"mesh{prefix}/", name));
        await Button(page, "Settings").ClickAsync();
        var document = await page.GetByRole(AriaRole.Link, new() { Name = "OpenAPI" }).EvaluateAsync<string>("link => link.href");
        var server = await page.EvaluateAsync<string>(
            "async ([url, key]) => new URL((await (await fetch(url, { headers: { 'x-api-key': key } })).json()).servers[0].url, url).href", new[] { document, key });
        Assert.Equal(home.TrimEnd('/'), server.TrimEnd('/'));
        await page.Context.CloseAsync();   // before nginx, which it would go on asking
    }
}
