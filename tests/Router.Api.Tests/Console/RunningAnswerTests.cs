using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

/// <summary>Only a person who means it stops an answer.</summary>
[Trait("Suite", "Full")]
public sealed class RunningAnswerTests(Browser browser) : ConsoleTest(browser)
{
    private readonly TaskCompletionSource _goOn = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [SkippableFact]
    public async Task A_double_click_on_Send_and_Escape_elsewhere_stop_nothing()
    {
        Hold();
        var page = await OpenAsync();
        await Question(page).FillAsync("Hi");
        await Button(page, "Send").DblClickAsync(new() { Delay = 100 });
        await Expect(Answers(page)).ToContainTextAsync("One");
        await page.GetByLabel("Search chats").FillAsync("Hi");
        await page.Keyboard.PressAsync("Escape");
        await page.GetByRole(AriaRole.Link, new() { Name = "Memories", Exact = true }).ClickAsync();
        await Expect(page.Locator("#chat")).ToBeHiddenAsync();
        await page.Keyboard.PressAsync("Escape");
        _goOn.SetResult();
        await IsCompleteAsync(page);
    }

    [SkippableFact]
    public async Task An_answer_goes_on_behind_another_version_a_search_hit_and_a_reload()
    {
        var page = await OpenAsync();
        Loop.Answer = "Walrus.";
        await AskAsync(page, "Hi");
        Hold();
        await Button(page, "Answer again").ClickAsync();
        await Expect(Answers(page)).ToContainTextAsync("One");
        await Button(page, "Previous version").ClickAsync();
        await Expect(Answers(page)).ToHaveTextAsync("Walrus.");
        await Button(page, "Next version").ClickAsync();
        await Expect(Answers(page)).ToContainTextAsync("One");
        await page.GetByLabel("Search chats").FillAsync("walrus");
        await page.Locator("#conversations .hint").ClickAsync();
        await Expect(Answers(page)).ToHaveTextAsync("Walrus.");
        await Question(page).FillAsync("Next");
        await Question(page).PressAsync("Enter");
        await Expect(page.Locator("#outcome:visible")).ToContainTextAsync("An answer is running.");
        await Button(page, "Next version").ClickAsync();
        await Button(page, "Previous version").ClickAsync();
        await page.ReloadAsync();
        await Expect(Answers(page)).ToHaveTextAsync("Walrus.");
        await Expect(Button(page, "Stop")).ToBeVisibleAsync();
        _goOn.SetResult();
        await Expect(Button(page, "Send")).ToBeVisibleAsync();
        await Button(page, "Next version").ClickAsync();
        await IsCompleteAsync(page);
    }

    private void Hold() => (Loop.Answer, Loop.Before) = ("One two three four five.", (i, stop) => i < 3 ? Task.CompletedTask : _goOn.Task.WaitAsync(stop));

    private async Task IsCompleteAsync(IPage page)
    {
        await Expect(page.Locator(".finish")).ToHaveTextAsync("Complete");
        await Expect(Answers(page)).ToHaveTextAsync(Loop.Answer);
    }
}
