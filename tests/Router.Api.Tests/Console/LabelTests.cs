using Mesh.Features.Labels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class LabelTests(Browser browser) : ConsoleTest(browser)
{
    private static ILocator Label(IPage page) => page.Locator(".turn .label").First;

    [SkippableFact]
    public async Task An_answer_says_where_it_comes_from_where_that_matters()
    {
        var page = await OpenAsync();
        var request = await AskAsync(page, "How are you?");
        Assert.True(request.GetProperty("mesh").GetProperty("labels").GetBoolean());
        await Expect(Label(page)).ToBeHiddenAsync();

        await page.RouteAsync("**/v1/chat/completions", route =>
        {
            var body = route.Request.PostData!.Replace("\"labels\":true", "\"labels\":true,\"label\":\"external\"");
            return route.ContinueAsync(new() { PostData = System.Text.Encoding.UTF8.GetBytes(body) });
        });
        await AskAsync(page, "What does the page say?");
        await Expect(page.Locator(".turn:last-child .label")).ToContainTextAsync("Untrusted");
        await CheckAsync(page, "an answer from outside");
    }

    /// <summary>In red, with the reason as text; also after a reload, before anything is asked.</summary>
    [SkippableFact]
    public async Task What_was_quarantined_since_is_marked()
    {
        var page = await OpenAsync();
        await AskAsync(page, "How are you?");
        var id = await page.EvaluateAsync<string>("async () => (await import('/console/chat/session.js')).conversation().messages[1].id");
        Assert.True(Router.Services.GetRequiredService<AnswerLabels>().Quarantine(id, "<b>It cheated.</b>"));
        await SendAsync(page, "Go on.");
        await Expect(Label(page)).ToHaveTextAsync("Blocked, do not use: <b>It cheated.</b>");
        await Expect(page.GetByText("contains the blocked text")).ToBeVisibleAsync();
        await CheckAsync(page, "a quarantined answer");
        await page.ReloadAsync();
        await Expect(Label(page)).ToContainTextAsync("It cheated.");
        Forget("400");
    }
}
