using Mesh.Testing;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "CI")]
public sealed class VersionTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task An_edited_question_keeps_the_earlier_version_with_all_that_followed()
    {
        var page = await OpenAsync();
        await AskAsync(page, "One");
        await AskAsync(page, "Two");
        await EditQuestionAsync(page, "Uno");
        await page.ReloadAsync();
        await Expect(page.Locator(".you .versions")).ToHaveTextAsync("2 / 2");
        await Button(page, "Previous version").ClickAsync();
        await Expect(Button(page, "Previous version")).ToBeFocusedAsync();
        await page.ReloadAsync();
        await Expect(page.Locator(".question")).ToHaveTextAsync(["One", "Two"]);
        Assert.DoesNotContain("Uno", (await AskAsync(page, "Three")).GetRawText());

        await page.GetByLabel("Search chats").FillAsync("uno");
        await page.Locator("#conversations .hint").ClickAsync();
        await Expect(page.Locator(".question")).ToHaveTextAsync(["Uno"]);
    }

    [SkippableFact]
    public async Task An_edited_answer_is_continued_and_a_failed_continuation_loses_nothing()
    {
        var page = await OpenAsync();
        await AskAsync(page, "Hi");
        await Button(page, "Edit the answer").ClickAsync();
        await page.GetByLabel("Edited answer").FillAsync("Good");
        await Button(page, "Save").ClickAsync();
        Forget("Failed to load resource");
        await page.RouteAsync("**/v1/chat/completions", route => route.AbortAsync(), new() { Times = 1 });
        await Button(page, "Continue").ClickAsync();
        Loop.Answer = " morning.";
        await Button(page, "Try again").ClickAsync();
        await Expect(Answers(page)).ToHaveTextAsync("Good morning.");
        Assert.EndsWith("Good", ScriptedWorkers.Tokenizer.Decode(Loop.Requests[^1].Prompt.Span));
        await Expect(page.Locator(".versions").Last).ToHaveTextAsync("2 / 2");
        await Button(page, "Previous version").ClickAsync();
        await Expect(Answers(page)).ToHaveTextAsync("Hello there, dear friend.");
    }

    [SkippableFact]
    public async Task A_tab_shows_what_another_adds_and_deletes()
    {
        var page = await OpenAsync();
        await AskAsync(page, "One");
        await Titles(page).WaitForAsync();
        var other = await OpenTabAsync(page);
        await AskAsync(other, "Two");
        await Expect(Answers(page)).ToHaveTextAsync([Loop.Answer, Loop.Answer]);
        await other.GetByLabel("Delete One").ClickAsync();
        await Expect(page.Locator("#log")).ToBeEmptyAsync();
    }

    [SkippableFact]
    public async Task Two_tabs_that_know_nothing_of_each_other_keep_both_their_turns_and_the_new_title()
    {
        var page = await OpenAsync();
        await AskAsync(page, "One");
        await page.Context.AddInitScriptAsync("BroadcastChannel.prototype.postMessage = () => {};");
        await page.ReloadAsync();
        var other = await OpenTabAsync(page);
        await Expect(Answers(other)).ToHaveTextAsync(Loop.Answer);
        await AskAsync(page, "Left");
        await page.GetByLabel("Rename One").ClickAsync();
        await page.GetByLabel("New name").FillAsync("Mine");
        await page.Keyboard.PressAsync("Enter");
        await Expect(Titles(page)).ToHaveTextAsync("Mine");
        await AskAsync(other, "Right");

        await other.ReloadAsync();
        await Expect(Titles(other)).ToHaveTextAsync("Mine");
        await Expect(other.Locator(".question")).ToHaveTextAsync(["One", "Right"]);
        await Button(other, "Previous version").ClickAsync();
        await Expect(other.Locator(".question")).ToHaveTextAsync(["One", "Left"]);
    }

    [SkippableFact]
    public async Task A_running_answer_is_on_disk_and_a_draft_survives_a_reload()
    {
        NeverEnd();
        var page = await OpenAsync();
        await SendAsync(page, "Hi");
        var other = await OpenTabAsync(page);
        await Eventually.HoldsAsync(() => other.EvaluateAsync<bool>("""
            async () => {
              const { list, load } = await import("/console/conversations/store.js"), [head] = await list();
              return Boolean(head && (await load(head.id)).messages[1]?.content.startsWith("Hello"));
            }
            """), "the start of the answer is stored");
        await Question(other).FillAsync("Half a thou");
        await other.ReloadAsync();
        await Expect(Button(other, "Stop")).ToBeVisibleAsync();
        await Expect(Question(other)).ToHaveValueAsync("Half a thou");
    }
}
