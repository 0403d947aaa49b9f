using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Router.Api.Tests.Admin;
using Router.Api.Tests.Features.Requests;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class RequestPageTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableTheory, InlineData(1400, ColorScheme.Light), InlineData(390, ColorScheme.Dark)]
    public async Task The_page_shows_causes_bars_and_days_and_follows_new_requests(int width, ColorScheme scheme)
    {
        const string Model = "<img src=x onerror=alert(1)>";
        WhyTests.AddSlow(Router, Model);
        var page = await OpenAsync(scheme, width, 800);
        await AskAsync(page, "A private question");
        await page.GetByRole(AriaRole.Link, new() { Name = "Requests", Exact = true }).ClickAsync();
        var names = page.Locator("#request-list summary strong");
        await Expect(names).ToHaveTextAsync(["mesh", Model]);
        await Expect(page.Locator("#causes")).ToContainTextAsync($"27 s lostThe start of the prompts for '{Model}'");
        await Expect(page.Locator("#days tr", new() { HasText = "other" })).ToContainTextAsync("10,000");
        await Expect(page.Locator("#requests")).Not.ToContainTextAsync("private");
        await Expect(page.Locator("#running-title")).ToBeVisibleAsync();
        Assert.True((await page.Locator("#request-list").BoundingBoxAsync())!.Width > width / 2, "The list is in the narrow column.");

        await page.Locator("#requests").GetByLabel("Order").SelectOptionAsync("slowest");
        await Expect(names).ToHaveTextAsync([Model, "mesh"]);
        var reading = page.Locator(".time-bar [data-phase=read]").First;
        Assert.Equal(0.75, await reading.EvaluateAsync<double>("part => part.offsetWidth / part.parentNode.offsetWidth"), 0.02);
        await names.First.ClickAsync();
        WhyTests.AddSlow(Router);
        await Expect(names).ToHaveCountAsync(3);
        await Expect(page.Locator("#request-list [open]")).ToContainTextAsync("Cure: In the client");
        Assert.True(await page.Locator("#requests").EvaluateAsync<bool>("sheet => sheet.scrollWidth <= sheet.clientWidth"));
        await CheckAsync(page, "requests");
    }

    [SkippableFact]
    public async Task A_takeover_is_named_and_its_wait_is_no_reading()
    {
        WhyTests.AddTakenOver(Router);
        var page = await OpenAsync(width: 390, height: 800);
        await page.GetByRole(AriaRole.Link, new() { Name = "Requests", Exact = true }).ClickAsync();
        await Expect(page.Locator("#causes")).ToContainTextAsync("Taken over'laptop' stopped answering, and 'desktop' took over 1 answer.");
        await Expect(page.Locator("#request-list .hint")).ToContainTextAsync("· desktop · 30 in, 10 out · taken over from laptop");
        await Expect(page.Locator(".time-bar")).ToHaveAttributeAsync("title", new Regex(@"^Machine away 3.0\ss, .* Reading 250\sms"));
        Assert.True(await page.Locator("#requests").EvaluateAsync<bool>("sheet => sheet.scrollWidth <= sheet.clientWidth"));
        await CheckAsync(page, "requests-takeover");
    }

    [SkippableFact]
    public async Task A_running_request_is_shown_and_its_button_ends_it()
    {
        Loop.Stall();
        var asked = Router.Client.BeginAsync();
        var page = await OpenAsync(width: 390, height: 800);
        await page.GetByRole(AriaRole.Link, new() { Name = "Requests", Exact = true }).ClickAsync();
        var id = (await Router.Client.ListedAsync()).Id;
        await Expect(page.Locator("#running-list li")).ToContainTextAsync(new Regex($"alpha.*running.*3 out.*{id}"));
        await Expect(page.Locator("#requests")).Not.ToContainTextAsync("private");
        await CheckAsync(page, "running-requests");

        await Button(page, $"End request {id[..12]} for alpha").PressAsync("Enter");

        await RouterHost.ErrorAsync(await asked, 499);
        await Expect(page.Locator("#requests")).ToContainTextAsync("No request runs or waits.");
        await Expect(page.Locator("#running-title")).ToBeFocusedAsync();
        await Expect(page.Locator("#request-list")).ToContainTextAsync("cancelled by an admin");
    }
}
