using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Text;

[Trait("Suite", "CI")]
public sealed class FormulaTests(Browser browser) : TextTest(browser)
{
    [SkippableFact]
    public async Task Formulas_are_set_in_every_form_and_place()
    {
        (string Text, string Tex)[] cases =
        [
            (@"So \(#\).", "a^2"), (@"So \[#\] holds", "a=b"), ("So $$#$$.", "x"), ("It is $#$.", "5"), ("Let $ # $ be", "x"),
            ("设$#$为", "x_1"), ("For $5 you get $#$", "2n"), ("the $#$th", "n"), (@"*a \(#\) b*", "x*y"), ("**$#$**", "f'(x)"),
            ("Then:\n$$\n#\n$$\nholds", "a\n=\nb\n- c"), ("1. One\n   \\[\n   #\n   \\]", @"- \vec v"), ("> $#$", @"\ce{H2O}"),
            ("| a | b |\n|-|-|\n| $#$ | $5 |", "|x|"), ("#", @"\begin{align}a&=1\\b&<2\end{align}"), ("$$\n\n#\n\n$$", "a^2"),
        ];
        var page = await OpenWithLibrariesAsync();
        foreach (var (text, tex) in cases)
        {
            var set = await (await ShowAsync(page, text.Replace("#", tex))).Locator(".katex annotation").AllTextContentsAsync();
            Assert.Equal((text, tex), (text, string.Join(" and ", set).Trim()));
        }
        await Expect((await ShowAsync(page, @"\(5% + 1\)")).Locator(".katex-html")).ToHaveTextAsync("5%+1");
    }

    [SkippableFact]
    public async Task Prices_shell_variables_and_unfinished_wrong_or_explosive_formulas_stay_text()
    {
        string[] texts =
        [
            "$5 and $10", "$5-$10", "5$ or 6$", "5 $ + 6 $ each", "$ 5 or $ 6", "US$5, CA$ 7", "$5 (in US$)", "from $ to $$ or $$$",
            "$HOME/$USER:$PATH", "${A}_${B}", "$(pwd)/$(date)", "\"$a\" \"$@\"", "echo $$ and kill $$", "$?, $# and $!", "file_$i.$$",
            @"So \(a^", "$$\nx = 1", @"$\wrong{x}$", @"\(\frac{1\)", @"$\def\a#1{\a{#1#1}}\a x$", @"$\rule{9999em}{9999em}$",
            @"$$\begin{alignat}{999999999}a\end{alignat}$$", @"$\href{javascript:1}{x}$", @"$\htmlStyle{position:fixed}{x}$",
        ];
        var page = await OpenWithLibrariesAsync();
        foreach (var text in texts)
            Assert.Equal(text, await (await ShowAsync(page, text)).TextContentAsync());
        await Expect((await ShowAsync(page, "$5 `$x$`\n```\n$$y$$\n```")).Locator("code")).ToHaveTextAsync(["$x$", "$$y$$"]);
    }

    [SkippableFact]
    public async Task A_library_is_loaded_when_it_is_first_needed()
    {
        var page = await OpenWithLibrariesAsync();
        await ShowAsync(page, "Only *words* for $5.");
        Assert.Empty(page.Workers);
        Assert.DoesNotMatch("katex|highlight|pdf", await page.EvaluateAsync<string>("performance.getEntries().map(e => e.name).join()"));
        await Expect((await ShowAsync(page, "```js\nlet a\n```")).Locator(".hljs-keyword")).ToHaveTextAsync("let");
        Assert.EndsWith("code-worker.js", Assert.Single(page.Workers).Url);
    }

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData(ColorScheme.Light, 390), InlineData(ColorScheme.Dark, 390)]
    [InlineData(ColorScheme.Light, 1400), InlineData(ColorScheme.Dark, 1400)]
    public async Task Wide_parts_scroll_by_themselves_and_are_accessible(ColorScheme scheme, int width)
    {
        var wide = new string('m', 60);
        var page = await OpenWithLibrariesAsync(scheme, width);
        Loop.Answer = $"$${wide}$$\n\n${wide}$\n\n|a|\n|-|\n|{wide}|\n\n```js\nlet a='b'//c\n```";
        await page.Locator("#max_tokens").EvaluateAsync("field => field.value = 400");
        await AskAsync(page, "Hi");
        await Expect(page.Locator(".katex, .hljs-comment")).ToHaveCountAsync(3);
        Assert.Equal(1, await page.EvaluateAsync<int>("async () => (await document.fonts.load('italic 1em KaTeX_Math')).length"));
        var scrolls = await page.Locator("#log, .formula").EvaluateAllAsync<bool[]>("all => all.map(e => e.scrollWidth > e.clientWidth)");
        Assert.Equal([false, true, true], scrolls);
        await CheckAsync(page, "formulas");
    }
}
