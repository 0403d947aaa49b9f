using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class PhoneTests(Browser browser, NetworkRouter network) : ConsoleTest(browser), IClassFixture<NetworkRouter>
{
    [SkippableFact]
    public async Task A_link_signs_a_phone_in_over_plain_http_until_its_key_is_revoked()
    {
        var address = $"http://{Browser.InsecureHost}:{network.Address.Port}/";
        var page = await OpenAsync(width: 390, address: new($"{address}#key={network.Key}"));
        Assert.False(await page.EvaluateAsync<bool>("isSecureContext"));
        await Expect(page).ToHaveURLAsync(address);
        await AskAsync(page, "Hi");
        await Expect(page.Locator(".answer")).ToContainTextAsync(network.Loop.Answer);
        await page.Locator(".turn button[aria-label^='Copy']").Last.ClickAsync();
        await Question(page).PressAsync("ControlOrMeta+v");
        await Expect(Question(page)).ToHaveValueAsync(network.Loop.Answer);

        await page.EvaluateAsync("sessionStorage.clear()");
        await page.ReloadAsync();
        await Expect(page.Locator("#status-text")).ToContainTextAsync("3 of 3");

        Forget("401");
        var next = network.Keys.Add("next");
        network.Keys.Revoke("phone");
        await Expect(page.Locator("#sign-in-failure")).ToContainTextAsync("no longer valid");
        await Expect(page.Locator("#sign-in")).Not.ToContainTextAsync("mesh open", new() { UseInnerText = true });
        await page.GotoAsync($"{address}#key={next}");
        await Expect(Question(page)).ToBeVisibleAsync();
        await Expect(page.Locator("#status-text")).ToContainTextAsync("3 of 3");
        await Expect(page).ToHaveURLAsync(address);
    }
}
