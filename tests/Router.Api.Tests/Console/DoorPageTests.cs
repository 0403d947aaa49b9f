using Router.Api.Tests.Doors;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Tier", "Full")]
public sealed class DoorPageTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task A_door_shows_the_chat_without_the_parts_for_admins()
    {
        await using var line = await DoorLine.StartAsync(Router);
        var page = await OpenAsync(address: new(line.Client.BaseAddress!, "#governance"));
        await AskAsync(page, "Hi");
        await Expect(page.Locator(".answer")).ToContainTextAsync(Loop.Answer);
        await Button(page, "Good answer").ClickAsync();
        await Expect(Button(page, "Good answer")).ToHaveAttributeAsync("aria-pressed", "true");
        Assert.Contains("machine sam", await line.Client.GetStringAsync("/mesh/feedback"));
        await Expect(page.Locator("#experts li")).ToHaveCountAsync(3);
        await Button(page, "Instruments").ClickAsync();
        await Button(page, "Settings").ClickAsync();
        await Expect(page.Locator(":is(#pages, #halt, #key, #experts li > button, a[href='#models']):visible")).ToHaveCountAsync(0);
        await page.Context.CloseAsync();   // before the door, which it would go on asking
    }
}
