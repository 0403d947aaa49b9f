using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Router.Api.Tests.Doors;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class DoorPageTests(Browser browser) : ConsoleTest(browser)
{
    private volatile bool _isAlone;

    [SkippableFact]
    public async Task A_door_shows_a_users_pages_without_the_parts_for_admins()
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
        await Expect(page.Locator(":is(#halt, #sign-out, #experts li > button, a[href='#models']):visible")).ToHaveCountAsync(0);
        await Expect(page.Locator("#account")).ToContainTextAsync("machine sam");
        await page.Keyboard.PressAsync("Escape");
        await Expect(page.Locator("#pages a:visible")).ToHaveTextAsync(["Chat", "Documents", "Requests", "Memories"]);
        await page.Locator("#pages [href='#requests']").ClickAsync();
        await Expect(page.Locator("#request-list li")).ToHaveCountAsync(1);
        await page.Locator("#pages [href='#memories']").ClickAsync();
        await Expect(page.Locator("#memories")).ToContainTextAsync("None yet.");
        await page.Context.CloseAsync();   // before the door, which it would go on asking
    }

    [SkippableFact]
    public async Task A_first_visit_without_the_home_is_anybodys_until_the_home_is_back()
    {
        const string UserId = "async () => (await (await import('./console/page/user.js')).user).id";
        Forget("503");
        _isAlone = true;
        await using var line = await DoorLine.StartAsync(Router);
        var page = await OpenAsync(address: new(line.Client.BaseAddress!, "#memories"));
        Assert.Equal("anybody:", await page.EvaluateAsync<string>(UserId));
        await Expect(page.Locator("#memories")).ToContainTextAsync("Only its home has memories.");
        _isAlone = false;
        await Expect(page.Locator("#account-name")).ToHaveTextAsync("machine sam");
        Assert.StartsWith("machine sam:", await page.EvaluateAsync<string>(UserId));
        await page.Context.CloseAsync();
    }

    protected override void Map(WebApplication app) => app.Use((context, next) => _isAlone && context.Request.Path.Value is "/mesh/me" or "/mesh/memories"
        ? Results.Json(new { error = new { message = "Only its home has memories." } }, statusCode: 503).ExecuteAsync(context) : next(context));
}
