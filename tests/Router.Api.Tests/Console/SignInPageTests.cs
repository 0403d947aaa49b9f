using System.Collections.Concurrent;
using Microsoft.Playwright;
using Router.Api.Tests.Features.Owner;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class SignInPageTests(Browser browser, OwnedRouter owned) : ConsoleTest(browser), IClassFixture<OwnedRouter>
{
    private const string UserId = "async () => (await (await import('./console/page/user.js')).user).id";

    [SkippableTheory, InlineData(390, ColorScheme.Light), InlineData(1400, ColorScheme.Dark)]
    public async Task Without_a_key_there_is_only_the_sign_in_and_a_pasted_link_is_remembered(int width, ColorScheme scheme)
    {
        var page = await VisitAsync("", width, scheme);
        await Expect(page.Locator("body > :visible")).ToHaveIdAsync("sign-in");
        await Expect(page.Locator("#sign-in-company")).ToBeHiddenAsync();
        await SignInAsync(page, "sk-mesh-wrong");
        await Expect(page.Locator("#sign-in-failure")).ToContainTextAsync("This key is not valid");
        await SignInAsync(page, "not a key ü");
        await Expect(page.Locator("#sign-in-failure")).ToContainTextAsync("neither a key nor");
        await CheckAsync(page, "sign-in");

        await SignInAsync(page, $" {owned.Router.Address}#key={owned.UserKey} ");
        await Expect(page.Locator("#pages a:visible")).ToHaveTextAsync(["Chat", "Documents", "Requests", "Memories"]);
        await AskAsync(page, "Hi");
        var tab = await OpenTabAsync(page);
        await Button(tab, "Settings").ClickAsync();
        await Expect(tab.Locator("#account")).ToContainTextAsync("phone Signed in as a user.");
        await CheckAsync(tab, "settings");
        await Button(tab, "Sign out").ClickAsync();
        foreach (var each in (IPage[])[tab, page])
            await Expect(each.Locator("#sign-in")).ToBeVisibleAsync();
        Assert.DoesNotContain(owned.UserKey, await page.EvaluateAsync<string>("JSON.stringify([localStorage, sessionStorage])"));
    }

    [SkippableFact]
    public async Task A_key_that_is_not_remembered_stays_in_its_tab_until_another_user_signs_in()
    {
        var page = await VisitAsync("");
        await page.GetByLabel("Remember on this device").UncheckAsync();
        await SignInAsync(page, owned.UserKey);
        await Expect(Question(page)).ToBeVisibleAsync();
        await page.ReloadAsync();
        Assert.StartsWith("phone:", await page.EvaluateAsync<string>(UserId));
        Assert.DoesNotContain(owned.UserKey, await page.EvaluateAsync<string>("JSON.stringify(localStorage)"));

        var tab = await OpenTabAsync(page);
        await SignInAsync(tab, owned.AdminKey);
        await Expect(page.Locator("#account-name")).ToHaveTextAsync("admin");
        Assert.StartsWith("admin:", await page.EvaluateAsync<string>(UserId));
        await Expect(page.Locator("#pages a:visible")).ToHaveCountAsync(10);
    }

    [SkippableFact]
    public async Task An_expired_key_is_not_sent_again_and_the_draft_is_there_after_it_was_extended()
    {
        var key = $"{(await owned.SendAsync("POST /mesh/owner/keys", new { name = "dan" }, owned.NewSession())).Body.GetProperty("key")}";
        var page = await VisitAsync($"#key={key}");
        await Question(page).FillAsync("Half a thought");
        await Button(page, "Settings").ClickAsync();
        await owned.SendAsync("PUT /mesh/owner/keys/limits?name=dan", new { expires = "1s" }, owned.NewSession());
        await Expect(page.Locator("#sign-in-failure")).ToContainTextAsync("The API key 'dan' expired");

        var asked = new ConcurrentQueue<string>();
        page.Request += (_, request) => asked.Enqueue(new Uri(request.Url).AbsolutePath);
        await page.EvaluateAsync("async () => { (await import('./console/page/client.js')).get('/v1/models'); }");
        await owned.SendAsync("PUT /mesh/owner/keys/limits?name=dan", new { expires = "1d" }, owned.NewSession());
        await SignInAsync(page, key);
        await Expect(Question(page)).ToHaveValueAsync("Half a thought");
        await Expect(Question(page)).ToBeVisibleAsync();
        Assert.Equal("/mesh/me", asked.First());
    }

    [SkippableFact]
    public async Task A_user_is_offered_only_what_they_may_do_but_links_reach_their_usage_and_a_proposal()
    {
        var page = await VisitAsync($"#key={owned.UserKey}");
        await Button(page, "Instruments").ClickAsync();
        await Expect(page.Locator("#experts li")).ToHaveCountAsync(3);
        await Expect(page.Locator(":is(#experts li > button, a[href='#models']):visible")).ToHaveCountAsync(0);
        await page.GotoAsync($"{owned.Router.Address}#selfprompt");
        await page.ReloadAsync();
        await Expect(Question(page)).ToBeVisibleAsync();

        await page.Locator("#pages [href='#requests']").ClickAsync();
        await page.GetByText("Your usage by model").ClickAsync();
        await Expect(page.Locator("#keys > :visible:not(h2)")).ToHaveIdAsync("usage");
        await page.Locator("#pages [href='#memories']").ClickAsync();
        await page.GetByText("Download or delete your ratings").ClickAsync();
        await Expect(page.Locator("#learning h3:visible")).ToHaveTextAsync(["Your feedback"]);
        await page.GotoAsync($"{owned.Router.Address}#governance/abc");
        await Expect(page.Locator("#key-form")).ToBeVisibleAsync();
        await Expect(page.Locator(":is(#halt, #propose):visible")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task Without_the_router_the_last_user_counts_only_for_the_same_key()
    {
        var page = await VisitAsync($"#key={owned.UserKey}");
        var id = await page.EvaluateAsync<string>(UserId);
        await page.RouteAsync("**/mesh/me", route => route.AbortAsync());
        await page.ReloadAsync();
        Assert.Equal(id, await page.EvaluateAsync<string>(UserId));

        await page.EvaluateAsync("key => localStorage['mesh.sign-in'] = JSON.stringify(key)", owned.AdminKey);
        await page.ReloadAsync();
        await Expect(page.Locator("#sign-in-failure")).ToHaveTextAsync("The router cannot be reached.");
        await page.UnrouteAllAsync();
        Assert.StartsWith("admin:", await page.EvaluateAsync<string>(UserId));
        await Expect(Question(page)).ToBeVisibleAsync();
    }

    [SkippableFact]
    public async Task The_owners_link_signs_in_beside_a_revoked_key()
    {
        var page = await VisitAsync("#key=sk-mesh-revoked");
        await Expect(page.Locator("#sign-in-failure")).ToContainTextAsync("no longer valid");
        await page.GotoAsync($"{owned.Router.Address}#owner={owned.NewLink()}");
        await Expect(page.Locator("#pages a:visible")).ToHaveCountAsync(10);
        await page.ReloadAsync();
        await Button(page, "Settings").ClickAsync();
        await Expect(page.Locator("#account-name")).ToHaveTextAsync("Owner");
    }

    private static async Task SignInAsync(IPage page, string key)
    {
        await page.GetByLabel("Key or sign-in link").FillAsync(key);
        await Button(page, "Sign in").ClickAsync();
    }

    private Task<IPage> VisitAsync(string fragment, int width = 1400, ColorScheme scheme = ColorScheme.Light)
    {
        Forget("Failed to load resource");
        return OpenAsync(scheme, width, 800, new($"{owned.Router.Address}{fragment}"));
    }
}
