using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Router.Api.Tests.Features.Owner;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

/// <summary>Who a browser is after it has opened a link.</summary>
[Trait("Suite", "Full")]
public sealed class SignInLinkPageTests(Browser browser, OwnedRouter owned) : ConsoleTest(browser), IClassFixture<OwnedRouter>
{
    private ApiKeyFile Keys => new(Path.Combine(Data, "api-keys"));

    [SkippableFact]
    public async Task On_a_plain_mesh_a_link_makes_a_new_browser_that_user_with_their_budget()
    {
        Forget("429");
        var page = await OpenAsync(address: new($"{Router.Address}#key={Keys.Add("ann", limits: KeyLimits.None with { TokensPerDay = 1 })}"));
        await IsAsync(page, "ann");
        await Expect(page.Locator("#pages a:visible")).ToHaveTextAsync(["Chat", "Documents", "Requests", "Memories"]);
        await AskAsync(page, "Hi");
        await SendAsync(page, "Again");
        await Expect(page.Locator("#chat")).ToContainTextAsync("budget");
    }

    [SkippableFact]
    public async Task The_owner_is_asked_before_a_link_changes_the_user_and_mesh_open_brings_them_back()
    {
        Forget("Failed to load resource");
        var page = await OpenAsync(address: new($"{owned.Router.Address}#owner={owned.NewLink()}"));
        await IsAsync(page, "Owner");
        await page.GotoAsync($"{owned.Router.Address}#key={owned.UserKey}");
        await Expect(page.Locator("dialog[open]")).ToContainTextAsync("Sign in as phone?");
        await CheckAsync(page, "question");
        await Button(page, "Cancel").ClickAsync();
        await page.ReloadAsync();
        await IsAsync(page, "Owner");

        await page.GotoAsync($"{owned.Router.Address}#key={owned.UserKey}");
        await page.RunAndWaitForResponseAsync(() => Button(page, "Change user").ClickAsync(), response => response.Request.IsNavigationRequest);
        await IsAsync(page, "phone");
        Assert.DoesNotContain("mesh-owner-", await page.EvaluateAsync<string>("JSON.stringify(localStorage)"));

        await page.RunAndWaitForResponseAsync(
            () => page.GotoAsync($"{owned.Router.Address}#owner={owned.NewLink()}"), response => response.Request.IsNavigationRequest);
        await IsAsync(page, "Owner");
        await Question(page).FillAsync("Hi");
        var asked = await page.RunAndWaitForRequestAsync(() => Question(page).PressAsync("Enter"), "**/v1/chat/completions");
        Assert.Null(await asked.HeaderValueAsync("Authorization"));
    }

    [SkippableFact]
    public async Task A_link_of_mesh_open_can_be_pasted_once()
    {
        Forget("Failed to load resource");
        var link = $" {owned.Router.Address}#owner={owned.NewLink()} ";
        IPage[] pages = [await OpenAsync(address: owned.Router.Address), await OpenAsync(address: owned.Router.Address)];
        await PasteAsync(pages[0]);
        await IsAsync(pages[0], "Owner");
        await Expect(Question(pages[0])).ToBeVisibleAsync();
        Assert.DoesNotContain("owner=", pages[0].Url);
        await PasteAsync(pages[1]);
        await Expect(pages[1].Locator("#owner-notice:visible")).ToContainTextAsync("mesh open");

        async Task PasteAsync(IPage page)
        {
            await page.GetByLabel("Key or sign-in link").FillAsync(link);
            await Button(page, "Sign in").ClickAsync();
        }
    }

    [SkippableFact]
    public async Task The_link_of_a_replaced_key_is_refused_and_the_browser_keeps_its_key()
    {
        Forget("401");
        var lost = Keys.Add("ann");
        var page = await OpenAsync(address: new($"{Router.Address}#key={Keys.Replace("ann")}"));
        await IsAsync(page, "ann");
        await page.GotoAsync($"{Router.Address}#key={lost}");
        await Expect(page.Locator("#link-refused")).ToContainTextAsync("You are still signed in as ann.");
        await page.ReloadAsync();
        await IsAsync(page, "ann");
    }

    [SkippableFact]
    public async Task Two_who_scan_one_code_are_two_users_and_a_second_scan_changes_nothing()
    {
        var link = new Uri($"{Router.Address}#key={Keys.Add("phone", ApiKeyRole.Invitation)}");
        IPage[] phones = [await OpenAsync(width: 390, address: link), await OpenAsync(width: 390, address: link)];
        foreach (var phone in phones)
            await Expect(phone.Locator("#account-name")).ToContainTextAsync("phone-");
        var names = await Task.WhenAll(phones.Select(phone => phone.Locator("#account-name").TextContentAsync()));
        Assert.Equal(Keys.List().Skip(1).Select(key => key.Name).Order(), names.Distinct().Order());
        await phones[0].GotoAsync("about:blank");
        await phones[0].GotoAsync($"{link}");
        await AskAsync(phones[0], "Hi");
        await IsAsync(phones[0], names[0]!);
        Assert.Equal(3, Keys.List().Count);
    }

    [SkippableFact]
    public async Task A_members_signing_key_stays_with_its_user_also_if_it_was_stored_for_the_whole_browser()
    {
        Forget("503");   // a member's page asks governance, which this router lacks
        const string Signer = "async () => (await (await import('./console/governance/keys.js')).load())?.key.name ?? ''";
        var page = await OpenAsync(address: new($"{Router.Address}#key={Keys.Add("ann")}"));
        await IsAsync(page, "ann");
        await page.EvaluateAsync("""
            async () => {
              const { privateKey, publicKey } = await crypto.subtle.generateKey("Ed25519", false, ["sign", "verify"]);
              const kept = { name: "annie", privateKey, publicKey: new Uint8Array(await crypto.subtle.exportKey("raw", publicKey)) };
              await (await import("./console/governance/keys.js")).load();
              const base = await new Promise(done => indexedDB.open("mesh").onsuccess = event => done(event.target.result));
              await new Promise(done => base.transaction("keys", "readwrite").objectStore("keys").put(kept, "member").transaction.oncomplete = done);
            }
            """);
        await page.ReloadAsync();
        Assert.Equal("annie", await page.EvaluateAsync<string>(Signer));
        await page.GotoAsync($"{Router.Address}#key={Keys.Add("bob")}");
        await page.RunAndWaitForResponseAsync(() => Button(page, "Change user").ClickAsync(), response => response.Request.IsNavigationRequest);
        await IsAsync(page, "bob");
        Assert.Equal("", await page.EvaluateAsync<string>(Signer));
    }

    [SkippableFact]
    public async Task A_guest_can_chat_and_is_offered_nothing_else()
    {
        Forget("403");
        await using var router = await RouterHost.StartAsync(
            new ScriptedLoop(), app => app.Services.AddSingleton<LocalAccounts, UnknownAccounts>(),
            $"--Mesh:Data={Data}/shared", RunningClock.Setting);
        var page = await OpenAsync(address: router.Address);
        await IsAsync(page, "Guest");
        await AskAsync(page, "Hi");
        await Expect(page.Locator("#pages a:visible")).ToHaveTextAsync(["Chat"]);
        await Expect(page.Locator("#sync-state")).ToHaveTextAsync("Only in this browser");
        await Expect(page.Locator(":is(button.correct, #sync-switch, [aria-label='Good answer']):visible")).ToHaveCountAsync(0);
        // Before its router, which it would go on asking.
        await page.CloseAsync();
    }

    private static Task IsAsync(IPage page, string name) => Expect(page.Locator("#account:not([hidden]) #account-name")).ToHaveTextAsync(name);
}
