using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "CI")]
public sealed class OutageTests(Browser browser) : ConsoleTest(browser)
{
    private const string Unreachable = "The router cannot be reached.";

    [SkippableFact]
    public async Task No_row_is_green_while_the_router_is_away_and_no_message_says_so_when_it_is_back()
    {
        Forget("Failed to load resource");
        await using var network = new Network(Router.Address);
        var page = await OpenAsync(width: 1400, address: network.Address);
        await Button(page, "Instruments").ClickAsync();
        var state = page.Locator("#experts .state.ready").First;
        var green = await state.EvaluateAsync<string>("row => getComputedStyle(row).color");

        network.Cut(isSilent: false);
        await Expect(page.Locator("#status-text")).ToHaveTextAsync(Unreachable);
        await Expect(state).Not.ToHaveCSSAsync("color", green);
        await page.Locator("#experts button").First.ClickAsync();
        await Expect(page.Locator("#experts-failure")).ToHaveTextAsync(Unreachable);
        await Question(page).FillAsync("Hello?");
        await Question(page).PressAsync("Enter");
        await Expect(page.Locator("#failure")).ToContainTextAsync(Unreachable);
        await page.EvaluateAsync("location.hash = 'models'");
        await Screenshots.TakeAsync(page, "outage-models");
        await page.EvaluateAsync("location.hash = 'chat'");

        network.Mend(Router.Address);
        await Expect(state).ToHaveCSSAsync("color", green);
        await Expect(page.Locator("#experts-failure")).ToBeEmptyAsync();
        await Expect(page.Locator("#failure")).Not.ToContainTextAsync(Unreachable);
    }
}
