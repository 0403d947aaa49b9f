using Mesh.Contracts.Labels;
using Mesh.Features.Labels;
using Microsoft.Extensions.DependencyInjection;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

/// <summary>Nothing that a user has typed is lost, and the page says what the model does not get.</summary>
[Trait("Suite", "Full")]
public sealed class LossTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task A_double_click_deletes_one_chat_and_Undo_brings_each_back_with_its_draft()
    {
        var page = await OpenAsync();
        foreach (var title in new[] { "One", "Two", "Three" })
        {
            await Button(page, "New chat").ClickAsync();
            await AskAsync(page, title);
        }
        await Button(page, "Two").ClickAsync();
        await Expect(page.Locator(".question")).ToHaveTextAsync("Two");
        await Question(page).FillAsync("Half a thought");
        await AttachAsync(page, "notes.txt", [.. "Buy milk"u8]);
        await Expect(page.Locator("#attached li")).ToHaveCountAsync(1);

        var (bin, tools) = ((await Button(page, "Delete Two").BoundingBoxAsync())!, await page.Context.NewCDPSessionAsync(page));
        var start = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000.0;
        await ClickAsync(start);
        await Expect(Titles(page)).ToHaveTextAsync(["Three", "One"]);
        await Expect(Button(page, "Undo")).ToBeVisibleAsync();
        await ClickAsync(start + 0.3);
        await Button(page, "Three").HoverAsync();
        await Button(page, "Delete Three").ClickAsync();
        await Expect(page.Locator("#chats-deleted")).ToContainTextAsync("Three");
        await Expect(Titles(page)).ToHaveTextAsync(["One"]);

        await Button(page, "Undo").ClickAsync();
        await Button(page, "Undo").ClickAsync();
        await Expect(Titles(page)).ToHaveTextAsync(["Three", "Two", "One"]);
        await Expect(Question(page)).ToHaveValueAsync("Half a thought");
        await Expect(page.Locator("#attached li")).ToContainTextAsync("notes.txt");

        // The events have their own times, so a busy machine does not widen the gap.
        async Task ClickAsync(double timestamp)
        {
            foreach (var type in new[] { "mouseMoved", "mousePressed", "mouseReleased" })
                await tools.SendAsync("Input.dispatchMouseEvent", new()
                {
                    ["type"] = type,
                    ["x"] = bin.X + bin.Width / 2,
                    ["y"] = bin.Y + bin.Height / 2,
                    ["button"] = type == "mouseMoved" ? "none" : "left",
                    ["clickCount"] = 1,
                    ["timestamp"] = timestamp,
                });
        }
    }

    [SkippableFact]
    public async Task A_file_whose_question_was_stopped_before_the_first_word_reaches_the_model_with_the_next()
    {
        Loop.Before = (_, stop) => Task.Delay(Timeout.Infinite, stop);
        var page = await OpenAsync();
        await AttachAsync(page, "notes.txt", [.. "Buy milk"u8]);
        await SendAsync(page, "Read this.");
        await Button(page, "Stop").ClickAsync();
        Loop.Before = null;
        await AskAsync(page, "What does it say?");
        await Expect(Answers(page).Last).ToHaveTextAsync(Loop.Answer);
        Assert.Contains(Loop.Requests, request => ScriptedWorkers.Tokenizer.Decode(request.Prompt.Span) is var prompt
            && prompt.Contains("Buy milk", StringComparison.Ordinal) && prompt.Contains("What does it say?", StringComparison.Ordinal));
    }

    [SkippableFact]
    public async Task A_refusal_says_that_an_unanswered_question_was_sent_too()
    {
        Forget("400");
        var page = await OpenAsync();
        Router.Services.GetRequiredService<AnswerLabels>().Quarantine(ValueHash.Of("What is this?"), "It is blocked.");
        await AskAsync(page, "What is this?");
        await Expect(Button(page, "Try again")).ToBeVisibleAsync();
        await AskAsync(page, "Then tell me a joke.");
        await Expect(page.Locator("#failure")).ToContainTextAsync("Edit it to take it back.");
    }

    [SkippableFact]
    public async Task An_open_edit_and_a_correction_stay_across_another_chat_and_a_reload()
    {
        var page = await OpenAsync();
        await AskAsync(page, "One");
        await Button(page, "Correct this answer").ClickAsync();
        await page.GetByLabel("The right answer").FillAsync("Half a correction");
        await Button(page, "Edit the question").ClickAsync();
        await page.GetByLabel("Edited question").FillAsync("Half an edit");
        await Button(page, "New chat").ClickAsync();
        await Titles(page).ClickAsync();
        await Expect(page.GetByLabel("Edited question")).ToHaveValueAsync("Half an edit");
        await page.ReloadAsync();
        await Expect(page.GetByLabel("Edited question")).ToHaveValueAsync("Half an edit");
        await Expect(page.GetByLabel("The right answer")).ToHaveValueAsync("Half a correction");

        await Button(page, "Cancel").First.ClickAsync();
        await Expect(Button(page, "Edit the question")).ToBeFocusedAsync();
        await page.ReloadAsync();
        await Expect(page.Locator(".question")).ToBeVisibleAsync();
    }

    [SkippableFact]
    public async Task An_example_is_added_to_what_was_typed()
    {
        var page = await OpenAsync();
        await Expect(Button(page, "Define river.")).ToBeVisibleAsync();
        await Question(page).FillAsync("In French:");
        await Button(page, "Define river.").ClickAsync();
        await Expect(Question(page)).ToHaveValueAsync("In French:\nDefine river.");
    }

    [SkippableFact]
    public async Task An_answer_says_how_many_messages_did_not_fit_also_after_a_reload()
    {
        var page = await OpenAsync();
        var half = string.Concat(Enumerable.Repeat("word ", 1000));
        half = ScriptedWorkers.Tokenizer.Decode(ScriptedWorkers.Tokenizer.Encode(half).AsSpan(0, 280));
        await AskAsync(page, half);
        await AskAsync(page, half);
        for (var loads = 0; loads < 2; loads++, await page.ReloadAsync())
        {
            await Expect(page.Locator(".dropped").Last).ToContainTextAsync("2 earlier messages were left out");
            await Expect(page.Locator(".dropped").First).ToBeHiddenAsync();
        }
    }
}
