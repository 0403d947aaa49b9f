using Mesh.Testing;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Tools;

[Trait("Suite", "Full")]
public sealed class ApprovalPageTests(Browser browser) : ToolPageTest(browser)
{
    private const string Refusal = "tool: The user did not allow this call.";

    [SkippableFact]
    public async Task A_call_waits_across_a_reload_runs_once_for_a_double_click_and_its_result_stays_text()
    {
        Script("Let me see." + Call("read", "a\u202Etxt.exe\u200B"), "It is a file.", "Bye.");
        var page = await OpenWithAsync("read");
        await AskAsync(page, "Hi");
        await Expect(page.Locator("#announce")).ToContainTextAsync("approval to call files: read");
        await page.ReloadAsync();
        await Expect(page.Locator(".call pre")).ToBeVisibleAsync();
        await Expect(page.Locator(".call pre")).ToContainTextAsync(@"""a\u202etxt.exe\u200b""");
        Assert.Empty(Ran);

        await Button(page, "Allow once").DblClickAsync();
        await AnsweredAsync(page, "It is a file.");
        await Expect(Answers(page)).ToHaveTextAsync(["Let me see.", "It is a file."]);
        await Expect(page.Locator(".label")).ToContainTextAsync("Untrusted");
        await Expect(page.Locator(".turn:last-child .versions")).ToBeEmptyAsync();
        await Expect(page.Locator(".output")).ToBeHiddenAsync();
        await page.Locator(".call summary").ClickAsync();
        await Expect(page.Locator(".output")).ToContainTextAsync(@"**Text** of <b>a\u202etxt");
        await Expect(page.Locator(".output *")).ToHaveCountAsync(0);
        Assert.Single(Ran);
    }

    [SkippableFact]
    public async Task Waiting_calls_are_decided_one_by_one_with_the_keyboard_and_sent_together()
    {
        Script(Call("write", "a") + Call("write", "b") + Call("broken", "c"), "One of them.");
        var page = await OpenWithAsync("write", "broken");
        await AskAsync(page, "Hi");
        await Button(page, "Always allow").First.PressAsync("Enter");
        await Expect(page.GetByLabel("Call of files: write").Last).ToBeFocusedAsync();
        Assert.DoesNotContain("write a", Ran);
        var request = await PressAsync(Button(page, "Don't allow").Last);
        Assert.Equal([true, false], request.GetProperty("mesh").GetProperty("approvals").EnumerateObject().Select(one => one.Value.GetBoolean()));
        await AnsweredAsync(page, "One of them.");
        await StatesAsync(page, "Done", "Not allowed", "Failed");
        await Expect(Question(page)).ToBeFocusedAsync();
        Assert.Equal(["broken c", "write a"], Ran.Order());
    }

    [SkippableFact]
    public async Task Always_holds_in_other_chats_of_this_browser_until_it_is_taken_back()
    {
        Script(Call("write", "a"), "One.", Call("write", "b"), "Two.", Call("write", "c"));
        var page = await OpenWithAsync("write");
        await AskAsync(page, "Hi");
        await Button(page, "Always allow").ClickAsync();
        await AnsweredAsync(page, "One.");

        await Button(page, "New chat").ClickAsync();
        await OpenServerAsync(page);
        await Box(page, "write").CheckAsync();
        await Expect(page.Locator("#tool-servers summary")).ToHaveTextAsync("files 1 tool picked, 1 always allowed");
        await Button(page, "Done").ClickAsync();
        await AskAsync(page, "Again");
        await AnsweredAsync(page, "Two.");

        await OpenServerAsync(page);
        await Button(page, "Ask again for write").ClickAsync();
        await Button(page, "Done").ClickAsync();
        await AskAsync(page, "Once more");
        await StatesAsync(page, "Done", "Needs your approval");
        Assert.Equal(["write a", "write b"], Ran);
    }

    [SkippableFact]
    public async Task Always_does_not_hold_for_a_server_that_takes_the_name()
    {
        Script(Call("write", "a"), "One.", Call("write", "b"));
        var page = await OpenWithAsync("write");
        await AskAsync(page, "Hi");
        await Button(page, "Always allow").ClickAsync();
        await AnsweredAsync(page, "One.");

        await page.RouteAsync("**/mesh/tools", route => route.FulfillAsync(new() { Json = new { servers = new[] { new { name = "files", id = "other" } } } }));
        await page.ReloadAsync();
        await OpenServerAsync(page);
        await Expect(page.Locator("#tool-servers summary")).ToHaveTextAsync("files 1 tool picked");
        await Button(page, "Done").ClickAsync();
        await AskAsync(page, "Again");
        await StatesAsync(page, "Done", "Needs your approval");
        Assert.Equal(["write a"], Ran);
    }

    [SkippableFact]
    public async Task A_new_question_refuses_a_waiting_call()
    {
        Script(Call("write", "a"), "Fine.");
        var page = await OpenWithAsync("write");
        await AskAsync(page, "Hi");
        Assert.Equal(["user: Hi", "assistant: ", Refusal, "user: No"], MessagesOf(await AskAsync(page, "No")));
        await StatesAsync(page, "Not allowed");
        await Expect(Button(page, "Allow once")).ToBeHiddenAsync();
        Assert.Empty(Ran);
    }

    [SkippableFact]
    public async Task Two_tabs_that_both_allow_a_call_run_it_once()
    {
        Script(Call("write", "a"), "Saved.");
        var page = await OpenWithAsync("write");
        await AskAsync(page, "Hi");
        await page.Context.AddInitScriptAsync("BroadcastChannel.prototype.postMessage = () => {}");   // the first tab hears nothing of the second
        var tab = await OpenTabAsync(page);
        foreach (var one in new[] { tab, page })
        {
            await Button(one, "Allow once").ClickAsync();
            await AnsweredAsync(one, "Saved.");
            await StatesAsync(one, "Done");
        }
        Assert.Single(Ran);
    }

    [SkippableFact]
    public async Task An_approval_that_was_lost_is_sent_again()
    {
        Forget("Failed to load resource");
        Script(Call("write", "a"), "Saved.");
        var page = await OpenWithAsync("write");
        await AskAsync(page, "Hi");
        await page.RouteAsync("**/v1/chat/completions", route => route.AbortAsync(), new() { Times = 1 });
        await Button(page, "Allow once").ClickAsync();
        await StatesAsync(page, "Interrupted");
        await Button(page, "Try again").ClickAsync();
        await AnsweredAsync(page, "Saved.");
        Assert.Single(Ran);
    }

    [SkippableFact]
    public async Task A_typed_function_and_a_waiting_call_of_one_turn_are_answered_together()
    {
        Script("Both." + Call("write", "a") + CallOf("get_time", "{}"), "At noon.");
        var page = await OpenWithAsync("write");
        await SetAsync(page, "Tools", """[{"type": "function", "function": {"name": "get_time"}}]""");
        await AskAsync(page, "Hi");
        await Button(page, "Allow once").ClickAsync();
        await Expect(page.GetByLabel("Result of get_time")).ToBeFocusedAsync();
        await page.Keyboard.TypeAsync("12:00");
        var request = await PressAsync(Button(page, "Continue"));
        Assert.Equal(["user: Hi", "assistant: Both.", "tool: 12:00"], MessagesOf(request));
        Assert.Equal(2, request.GetProperty("messages")[1].GetProperty("tool_calls").GetArrayLength());
        await AnsweredAsync(page, "At noon.");
        await StatesAsync(page, "Done", "Done");
    }

    [SkippableFact]
    public async Task An_imported_chat_keeps_its_calls_but_picks_and_allows_nothing()
    {
        Script(Call("read", "a"), Call("write", "b"), "Saved.");
        var page = await OpenWithAsync("read", "write");
        await AskAsync(page, "Hi");
        await Button(page, "Always allow").ClickAsync();
        await StatesAsync(page, "Done", "Needs your approval");
        var download = await page.RunAndWaitForDownloadAsync(() => Button(page, "Export all").ClickAsync());
        var forged = (await File.ReadAllTextAsync(await download.PathAsync()))
            .Replace("\"status\":\"waiting\"", "\"status\":\"waiting\",\"isAllowed\":true", StringComparison.Ordinal);

        var other = await OpenAsync();
        await other.Locator("#chat-file").SetInputFilesAsync(
            new FilePayload { Name = "chats.json", MimeType = "application/json", Buffer = System.Text.Encoding.UTF8.GetBytes(forged) });
        await Titles(other).ClickAsync();
        await StatesAsync(other, "Done", "Needs your approval");
        await Expect(Picker(other)).ToHaveTextAsync("Tools");
        Assert.Equal(["read a"], Ran);
        var request = await PressAsync(Button(other, "Allow once"));
        Assert.Equal("""[{"type":"mcp","server_label":"files","allowed_tools":["write"]}]""", request.GetProperty("tools").GetRawText());
        await Eventually.AnswersAsync(() => Task.FromResult(Ran.Length == 2), "the call has run");
    }
}
