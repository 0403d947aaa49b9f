using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Text;

[Trait("Suite", "CI")]
public sealed class StreamingTests(Browser browser) : TextTest(browser)
{
    private static readonly int[] Seeds = [0, 80];

    [SkippableFact]
    public async Task A_streamed_text_equals_the_same_text_shown_at_once()
    {
        var page = await OpenWithLibrariesAsync();
        var script = await File.ReadAllTextAsync(PathOf("streaming.js"));
        var fault = await page.EvaluateAsync<string?>(script, Seeds).WaitAsync(TimeSpan.FromMinutes(3));
        Assert.True(fault is null, fault);
    }

    [SkippableFact]
    public async Task A_huge_block_keeps_all_its_text_and_its_elements_while_it_grows()
    {
        (string Head, string Part, string Word)[] shapes =
        [
            ("", "An **old. word** here. ", "strong"), ("", "- **old. word**\n", "li"), ("|a|\n|-|\n", "|old. word|\n", "td"),
            ("```js\n", "'old. word'\n", ".hljs-string"),
        ];
        var page = await OpenWithLibrariesAsync();
        foreach (var (head, part, word) in shapes)
        {
            var text = head + string.Concat(Enumerable.Repeat(part, 600));
            var words = (await ShowAsync(page, text)).Locator(word, new() { HasText = "old. word" });
            await words.EvaluateAllAsync<int>("all => (window.before = all).length");
            await ShowAsync(page, text + part);
            Assert.Equal(601, await words.CountAsync());
            Assert.Equal(600, await page.EvaluateAsync<int>("before.filter(e => e.isConnected).length"));
        }
    }

    [SkippableFact]
    public async Task Numbers_entities_late_definitions_and_html_are_shown_as_they_were_meant()
    {
        const string Start = "[See][r] &lt;&#65;&notes; <code><em class=x\n\n7. seven\n\nEnd\n\n";
        var page = await OpenWithLibrariesAsync();
        await ShowAsync(page, Start);
        var shown = await ShowAsync(page, Start + "[r]: https://a.example/?a&amp;b");
        await Expect(shown.Locator("p").First).ToHaveTextAsync("See <A&notes; <code><em class=x");
        await Expect(shown.Locator("a")).ToHaveAttributeAsync("href", "https://a.example/?a&b");
        await Expect(shown.Locator("ol")).ToHaveAttributeAsync("start", "7");
    }
}
