using Router.Api.Tests.Protocols.Thoughts;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Tier", "Full")]
public sealed class ThoughtTests(Browser browser, ThinkingModel model) : ConsoleTest(browser), IClassFixture<ThinkingModel>
{
    internal override ScriptedWorkers? Experts => model.Experts;

    [SkippableFact]
    public async Task A_thought_is_folded_above_its_answer_and_is_no_part_of_the_next_question()
    {
        Loop.Answer = "<think>They greet me.</think>Hello.";
        var page = await OpenAsync();
        await AskAsync(page, "Hi");
        await Expect(page.Locator(".answer .text")).ToHaveTextAsync("Hello.");
        await Expect(page.Locator(".thoughts p")).ToBeHiddenAsync();
        await page.Locator(".thoughts summary").ClickAsync();
        await Expect(page.Locator(".thoughts p")).ToHaveTextAsync("They greet me.");
        var request = await AskAsync(page, "And?");
        Assert.Equal("Hello.", request.GetProperty("messages")[1].GetProperty("content").GetString());
        await page.ReloadAsync();
        await Expect(page.Locator(".thoughts").First).ToBeVisibleAsync();
    }
}
