using System.Text;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class AttachedTextTests(Browser browser) : ConsoleTest(browser)
{
    private string Prompt => ScriptedWorkers.Tokenizer.DecodeWhole(Loop.Requests[^1].Prompt.Span);

    [SkippableFact]
    public async Task A_file_reaches_the_model_in_every_turn_and_stays_text()
    {
        const string Text = "BMW <svg onload=alert(1)>\n```\nmore";
        var page = await OpenAsync();
        await AttachAsync(page, "<b>.md", Encoding.UTF8.GetBytes(Text));
        await AskAsync(page, "Read it");
        await page.ReloadAsync();
        await AskAsync(page, "And?");
        Assert.Contains(Text, Prompt);
        Assert.Contains("<b>.md", Prompt);
        await page.GetByText("<b>.md").ClickAsync();
        await Expect(page.Locator("#preview-text")).ToHaveTextAsync(Text);
    }

    [SkippableTheory, InlineData(1000), InlineData(200_000)]
    public async Task A_file_that_does_not_fit_is_searched_and_the_page_says_so_before_and_after(int lines)
    {
        var page = await OpenAsync();
        var filler = string.Concat(Enumerable.Repeat("A plain line.\n\n", lines / 2));
        await Expect(page.Locator("#meter")).ToBeVisibleAsync();
        await AttachAsync(page, "short.txt", [.. "A word."u8]);
        await AttachAsync(page, "long.csv", Encoding.UTF8.GetBytes($"{filler}The vault opens with 4711.\n\n{filler}"));
        await Expect(page.Locator("#too-long")).ToContainTextAsync("long.csv will not fit the model's context. The mesh will search it");
        await AskAsync(page, "What opens the vault?");
        await Expect(Answers(page)).ToHaveTextAsync(Loop.Answer);
        Assert.Contains("A word.", Prompt);
        Assert.Contains("4711", Prompt);
        await Expect(page.Locator("#too-long")).ToBeEmptyAsync();
        await page.ReloadAsync();
        await Expect(page.Locator(".dropped")).ToContainTextAsync("long.csv did not fit the model's context");
    }

    [SkippableFact]
    public async Task A_pasted_text_that_the_box_would_cut_becomes_a_file()
    {
        var page = await OpenAsync();
        await page.EvaluateAsync("navigator.clipboard.writeText('A line.\\n'.repeat(20000))");
        await Question(page).PressAsync("ControlOrMeta+V");
        await Expect(page.Locator("#attached")).ToHaveTextAsync("Pasted text.txt20,000 lines");
    }
}
