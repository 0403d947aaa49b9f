using System.Text;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class AttachedTextTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task A_file_reaches_the_model_in_every_turn_and_stays_text()
    {
        const string Text = "BMW <svg onload=alert(1)>\n```\nmore";
        var page = await OpenAsync();
        await AttachAsync(page, "<b>.md", Encoding.UTF8.GetBytes(Text));
        await AskAsync(page, "Read it");
        await page.ReloadAsync();
        var first = (await AskAsync(page, "And?")).GetProperty("messages")[0].GetProperty("content").GetString();
        Assert.Equal($"File: <b>.md\n````\n{Text}\n````\n\nRead it", first);
        await page.GetByText("<b>.md").ClickAsync();
        await Expect(page.Locator("#preview-text")).ToHaveTextAsync(Text);
    }

    [SkippableTheory, InlineData(1000), InlineData(1_000_000)]
    public async Task A_file_that_does_not_fit_says_so_and_the_question_waits(int words)
    {
        var page = await OpenAsync();
        await Expect(page.Locator("#meter")).ToBeVisibleAsync();
        await AttachAsync(page, "short.txt", [.. "A word."u8]);
        await AttachAsync(page, "long.txt", Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("word ", words))));
        await Question(page).FillAsync("Sum it up");
        await Question(page).PressAsync("Enter");
        await Expect(page.Locator("#too-long")).ToContainTextAsync("long.txt does not fit the context");
        await Expect(page.Locator("#failure")).ToContainTextAsync("not sent");
        Assert.Empty(Loop.Requests);

        await Button(page, "Remove long.txt").ClickAsync();
        await Expect(page.Locator("#too-long")).ToBeEmptyAsync();
        await Button(page, "Send").ClickAsync();
        await Expect(page.Locator(".you")).ToContainTextAsync("short.txt1 lineSum it up");
    }

    [SkippableFact]
    public async Task A_pasted_text_that_the_box_would_cut_becomes_a_file()
    {
        var page = await OpenAsync();
        await page.EvaluateAsync("navigator.clipboard.writeText('A line.\\n'.repeat(20000))");
        await Question(page).PressAsync("ControlOrMeta+V");
        await Expect(page.Locator("#attached")).ToHaveTextAsync("Pasted text20,000 lines");
    }
}
