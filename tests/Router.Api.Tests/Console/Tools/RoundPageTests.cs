using System.Text.Json;
using Mesh.Testing;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Tools;

/// <summary>Whatever happens to an answer, its calls stay and do not run again.</summary>
[Trait("Suite", "Full")]
public sealed class RoundPageTests(Browser browser) : ToolPageTest(browser)
{
    [SkippableFact]
    public async Task Each_prompt_begins_with_the_one_before_and_the_meter_shows_the_last_round()
    {
        Slow.SetResult("Late.");
        Script("First." + Call("slow", "a"), "Second." + Call("slow", "c") + Call("write", "b"), "Third.", "Bye.");
        var page = await OpenWithAsync("slow", "write");
        await AskAsync(page, "Hi");
        await Button(page, "Allow once").ClickAsync();
        await AnsweredAsync(page, "Third.");
        await page.ReloadAsync();
        var request = await AskAsync(page, "Thanks");
        Assert.Equal(
            ["user: Hi", "assistant: First.", "tool: Late.", "assistant: Second.", "tool: Late.", "tool: Written.", "assistant: Third.", "user: Thanks"],
            MessagesOf(request));
        var prompts = Loop.Requests.Select(one => one.Prompt.ToArray()).ToList();
        Assert.Equal(4, prompts.Count);
        Assert.All(prompts.Zip(prompts.Skip(1)), pair => Assert.Equal(pair.First, pair.Second[..pair.First.Length]));

        Script(Call("slow", "d"), "Bye.");
        await AskAsync(page, "More");
        await page.ReloadAsync();
        var context = Loop.Requests[^1].Prompt.Length + ScriptedWorkers.Tokenizer.Encode("Bye.").Length;
        await Expect(page.Locator("#meter-text")).ToHaveTextAsync($"{context} of 512 tokens");
    }

    [SkippableFact]
    public async Task A_reload_and_a_second_tab_catch_up_with_a_running_call()
    {
        Script(Call("write", "a"), "Wait." + Call("slow", "b"), "Ready.");
        var page = await OpenWithAsync("slow", "write");
        await AskAsync(page, "Hi");
        await Button(page, "Allow once").ClickAsync();
        await StatesAsync(page, "Done", "Running…");
        await page.ReloadAsync();
        var tab = await OpenTabAsync(page);
        await StatesAsync(tab, "Done", "Running…");
        Slow.SetResult("Late.");
        foreach (var one in new[] { page, tab })
        {
            await AnsweredAsync(one, "Ready.");
            await Expect(Answers(one)).ToHaveTextAsync(["", "Wait.", "Ready."]);
            await StatesAsync(one, "Done", "Done");
        }
        Assert.Equal(["write a", "slow b"], Ran);
    }

    [SkippableFact]
    public async Task After_a_failure_another_answer_or_an_edit_the_chat_goes_on_from_the_result()
    {
        string[] sent = ["user: Hi", "assistant: ", "tool: Late."];
        Slow.SetResult("Late.");
        Script(Call("slow", "a"), Fails, "One.", "Two.");
        var page = await OpenWithAsync("slow");
        await AskAsync(page, "Hi");
        await StatesAsync(page, "Done");
        Assert.Equal(sent, MessagesOf(await PressAsync(Button(page, "Try again"))));
        await AnsweredAsync(page, "One.");
        Assert.Equal(sent, MessagesOf(await PressAsync(Button(page, "Answer again"))));
        await AnsweredAsync(page, "Two.");
        await Button(page, "Previous version").ClickAsync();
        await Button(page, "Edit the answer").ClickAsync();
        await page.GetByLabel("Edited answer").FillAsync("Mine. ");
        await Button(page, "Save").ClickAsync();
        var continued = await PressAsync(Button(page, "Continue"));
        Assert.Equal([.. sent, "assistant: Mine."], MessagesOf(continued));
        await AnsweredAsync(page, "Mine.Two.");
        await StatesAsync(page, "Done");
        Assert.Single(Ran);
    }

    [SkippableFact]
    public async Task A_call_that_was_stopped_is_not_run_again()
    {
        Script(Call("slow", "a"), "Perhaps.");
        var page = await OpenWithAsync("slow");
        await SendAsync(page, "Hi");
        await Eventually.AnswersAsync(() => Task.FromResult(Ran.Length == 1), "the call runs");
        await StatesAsync(page, "Running…");
        await Button(page, "Stop").ClickAsync();
        await StatesAsync(page, "Interrupted");
        Assert.StartsWith("tool: The call was interrupted.", MessagesOf(await PressAsync(Button(page, "Continue")))[^1]);
        await AnsweredAsync(page, "Perhaps.");
        Assert.Single(Ran);
    }

    [SkippableFact]
    public async Task A_refusal_of_log_probabilities_after_a_call_does_not_repeat_the_question()
    {
        var call = new { id = "c", round = 1, name = "files__slow", server = "files", tool = "slow", arguments = "{}", status = "completed", output = "" };
        object[] events =
        [
            new { choices = new[] { new { delta = new { } } }, mesh = new { call } },
            new { error = new { message = "No logprobs.", code = "unsupported_value", param = "logprobs" } },
        ];
        var (page, asked) = (await OpenWithAsync("slow"), 0);
        await page.RouteAsync("**/v1/chat/completions", route =>
        {
            asked++;
            return route.FulfillAsync(new() { Body = string.Concat(events.Select(one => $"data: {JsonSerializer.Serialize(one)}\n\n")) });
        });
        await AskAsync(page, "Hi");
        await Expect(page.Locator("#failure")).ToContainTextAsync("No logprobs.");
        await StatesAsync(page, "Done");
        Assert.Equal(1, asked);
    }

    [SkippableFact]
    public async Task Another_browser_gets_the_choice_and_the_calls_by_sync_but_not_the_always()
    {
        Script(Call("write", "a"), "Saved.", Call("write", "b"));
        var desk = await OpenWithAsync("write");
        await AskAsync(desk, "Hi");
        await Button(desk, "Always allow").ClickAsync();
        await AnsweredAsync(desk, "Saved.");
        await Button(desk, "Turn on sync").ClickAsync();
        await Button(desk, "Turn on").ClickAsync();

        var laptop = await OpenAsync();
        await Titles(laptop).ClickAsync();
        await AnsweredAsync(laptop, "Saved.");
        await Expect(Picker(laptop)).ToHaveTextAsync("Tools: 1");
        await AskAsync(laptop, "Again");
        foreach (var one in new[] { laptop, desk })
            await StatesAsync(one, "Done", "Needs your approval");
        Assert.Single(Ran);
    }
}
