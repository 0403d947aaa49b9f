using Mesh.Contracts.Experts;
using Router.Api.Tests.Protocols.Thoughts;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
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

    [SkippableFact]
    public async Task The_switch_shows_each_model_s_default_and_keeps_the_choice()
    {
        await Router.PutAsync("qwen3-5-4b", ExpertState.Ready);
        foreach (var name in new[] { "beta", "qwen3-5-4b" })
            Router.Experts.Change(name, card => card with { Details = new(0, 0, 0, 0, null) { Reasons = true } });
        await Router.ApplyAsync();
        var page = await OpenAsync(width: 390);
        var (picker, think) = (page.Locator("#model"), page.Locator("#think"));
        await picker.SelectOptionAsync("gamma");
        await Expect(think).ToBeHiddenAsync();
        await picker.SelectOptionAsync("qwen3-5-4b");
        await Expect(think).Not.ToBeCheckedAsync();
        await think.CheckAsync();
        await AskAsync(page, "Hi");
        Assert.DoesNotContain("</think>", ThinkingModel.Prompt(Router));
        await CheckAsync(page, "the switch");

        await picker.SelectOptionAsync("beta");
        await Expect(think).ToBeCheckedAsync();
        await think.UncheckAsync();
        await page.ReloadAsync();
        await AskAsync(page, "Hi");
        Assert.EndsWith("<think></think>", ThinkingModel.Prompt(Router));
    }

    [SkippableFact]
    public async Task Reasoning_that_was_cut_off_is_continued_with_the_answer()
    {
        Loop.Answer = "<think>" + string.Concat(Enumerable.Repeat("Hm. ", 40));
        var page = await OpenAsync();
        await SetAsync(page, "Max tokens", "20");
        await AskAsync(page, "Hi");
        Loop.Answer = "Hello.";
        await Button(page, "Continue").ClickAsync();
        await Expect(Answers(page)).ToHaveTextAsync("Hello.");
        Assert.Matches("<think>Hm. .*</think>$", ThinkingModel.Prompt(Router));
    }
}
