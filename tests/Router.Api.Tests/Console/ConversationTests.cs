using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class ConversationTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task Conversations_survive_a_reload()
    {
        var page = await OpenAsync();
        await AskAsync(page, "First question");
        await Button(page, "New chat").ClickAsync();
        await AskAsync(page, "Second question");
        await page.ReloadAsync();
        await Expect(Titles(page)).ToHaveTextAsync(["Second question", "First question"]);
        await Expect(page.Locator(".answer .text")).ToHaveTextAsync("Hello there, dear friend.");
        await Titles(page).Last.ClickAsync();
        await Expect(page.Locator(".question")).ToHaveTextAsync("First question");
        var request = await AskAsync(page, "And on");
        Assert.Equal(3, request.GetProperty("messages").GetArrayLength());
    }

    [SkippableFact]
    public async Task The_key_that_confirms_a_word_in_Safari_sends_and_closes_nothing()
    {
        const string IsLeftAlone = """
            field => ["Enter", "Escape"].every(key => field.dispatchEvent(new KeyboardEvent("keydown", { key, keyCode: 229, bubbles: true, cancelable: true })))
                && field.isConnected
            """;
        var page = await OpenAsync();
        await AskAsync(page, "A question");
        Assert.True(await Question(page).EvaluateAsync<bool>(IsLeftAlone));
        await page.GetByLabel("Rename A question").ClickAsync();
        Assert.True(await page.GetByLabel("New name").EvaluateAsync<bool>(IsLeftAlone));
        await Button(page, "Edit the question").ClickAsync();
        Assert.True(await page.GetByLabel("Edited question").EvaluateAsync<bool>(IsLeftAlone));
    }

    [SkippableFact]
    public async Task A_conversation_is_renamed_deleted_and_had_back()
    {
        var page = await OpenAsync();
        await AskAsync(page, "A question that is longer than the column of conversations is wide");
        await Expect(page.GetByLabel("Delete A question")).ToBeInViewportAsync(new() { Ratio = 1 });
        await page.GetByLabel("Rename A question").ClickAsync();
        await page.GetByLabel("New name").FillAsync("Mine");
        await page.Keyboard.PressAsync("Enter");
        await Expect(Titles(page)).ToHaveTextAsync("Mine");
        await page.GetByLabel("Delete Mine").ClickAsync();
        await Expect(Titles(page)).ToHaveCountAsync(0);
        await Expect(page.Locator("#log")).ToBeEmptyAsync();
        await Button(page, "Undo").ClickAsync();
        await Expect(page.Locator(".question")).ToContainTextAsync("A question");
        await page.ReloadAsync();
        await Expect(Titles(page)).ToHaveTextAsync("Mine");
    }

    [SkippableFact]
    public async Task A_conversation_that_is_deleted_during_its_answer_stays_deleted()
    {
        NeverEnd();
        var page = await OpenAsync();
        await SendAsync(page, "Hi");
        await page.GetByLabel("Delete Hi").ClickAsync();
        await Expect(Titles(page)).ToHaveCountAsync(0);
        await page.ReloadAsync();
        await Expect(Titles(page)).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task What_was_answered_before_a_reload_is_kept()
    {
        NeverEnd();
        var page = await OpenAsync();
        await SendAsync(page, "Hi");
        await Expect(page.Locator(".answer .text")).ToContainTextAsync("Hello");   // more than one token
        await page.ReloadAsync();
        await Expect(page.Locator(".answer .text")).ToContainTextAsync("Hello");
        await Button(page, "Stop").ClickAsync();
        await Expect(page.Locator(".finish")).ToHaveTextAsync("Stopped");
        await Expect(page.Locator(".answer .text")).ToContainTextAsync("Hello");
    }

    [SkippableFact]
    public async Task Storage_that_holds_anything_is_borne()
    {
        var page = await OpenAsync();
        await page.EvaluateAsync("""
            () => {
              localStorage.clear();
              localStorage.setItem("mesh.settings", "[1, {");
              localStorage.setItem("mesh.chat.a", "null");
              localStorage.setItem("mesh.chat.b", '{"id":"b","title":7,"at":1,"messages":[]}');
              localStorage.setItem("mesh.chat.c", '{"id":"c","title":"Half","at":1,"messages":[{"role":"user","content":"Hi"},{"role":"root","content":{}},null]}');
            }
            """);
        await page.ReloadAsync();
        await Expect(Titles(page)).ToHaveTextAsync(["Half"]);
        await Expect(page.Locator(".question")).ToHaveTextAsync("Hi");
        await AskAsync(page, "Continue");
    }

    [SkippableFact]
    public async Task A_conversation_from_before_there_were_calls_is_opened_and_goes_on()
    {
        var page = await OpenAsync();
        await page.EvaluateAsync("""
            () => localStorage.setItem("mesh.chat.a", JSON.stringify({ id: "a", title: "Old", at: 1, messages: [
              { role: "user", content: "Hi" }, { role: "assistant", content: "Hello.", model: "mesh", id: "chatcmpl-1", finish: "stop", seconds: 1 },
              { role: "user", content: "And?" }, { role: "assistant", content: "", model: "mesh", finish: "tool_calls" }] }))
            """);
        await page.ReloadAsync();
        await Expect(page.Locator(".answer .text")).ToHaveTextAsync("Hello.");
        Assert.Equal("Hello.", (await AskAsync(page, "Continue")).GetProperty("messages")[1].GetProperty("content").GetString());
    }

    [SkippableFact]
    public async Task Hundreds_of_chats_are_listed_in_parts_and_all_are_searched()
    {
        var page = await OpenAsync();
        await page.EvaluateAsync("""
            () => {
              for (let i = 0; i < 300; i++) localStorage[`mesh.chat.${i}`] = JSON.stringify({ id: String(i), title: `Old ${i}`, at: i,
                messages: [{ role: "user", content: i === 3 ? "<b>Crème</b> brûlée (a+)" : "x" }] });
            }
            """);
        await page.ReloadAsync();
        await Button(page, "New chat").ClickAsync();
        await AskAsync(page, "New");
        await Expect(Titles(page).First).ToHaveTextAsync("New");
        for (var shown = 100; shown <= 300; shown += 100)
        {
            await Expect(Titles(page)).ToHaveCountAsync(shown);
            await Button(page, "Show more").ClickAsync();
        }
        await Expect(Titles(page)).ToHaveCountAsync(301);
        await page.GetByLabel("Search chats").FillAsync("CREME old (a+");
        await Expect(Titles(page)).ToHaveTextAsync(["Old 3"]);
        await Expect(page.Locator("#conversations .hint")).ToContainTextAsync("<b>Crème</b>");
        await CheckAsync(page, "a search");
        await page.GetByLabel("Search chats").FillAsync("creme nowhere");
        await Expect(page.Locator("#no-conversations")).ToHaveTextAsync("No chat has these words.");
    }

    [SkippableFact]
    public async Task A_full_store_says_so_and_the_chat_is_saved_once_there_is_room()
    {
        // Chromium remembers a quota for a while, so it is set before the page first writes.
        var page = await OpenAsync(address: new(Router.Address, "console/page/base.css"));
        var (tools, origin) = (await page.Context.NewCDPSessionAsync(page), Router.Address.GetLeftPart(UriPartial.Authority));
        await tools.SendAsync("Storage.overrideQuotaForOrigin", new() { ["origin"] = origin, ["quotaSize"] = 1 });
        await page.GotoAsync(origin);
        await AskAsync(page, "First");
        await Button(page, "New chat").ClickAsync();
        await AskAsync(page, "Second");
        await Expect(page.GetByRole(AriaRole.Alert).GetByText("storage is full")).ToContainTextAsync("“First” and 1 more");
        await CheckAsync(page, "a full store");
        var export = await page.RunAndWaitForDownloadAsync(() => Button(page, "Export").ClickAsync());
        Assert.Matches("(?s)Second.*dear friend.*First.*dear friend", await File.ReadAllTextAsync(await export.PathAsync()));

        await tools.SendAsync("Storage.overrideQuotaForOrigin", new() { ["origin"] = origin });
        await page.GetByLabel("Delete Second").ClickAsync();
        await Expect(page.Locator("#storage-full")).ToBeHiddenAsync();
        await Expect(Titles(await OpenTabAsync(page))).ToHaveTextAsync(["First"]);
    }

    [SkippableFact]
    public async Task A_released_chat_opens_whole_and_stays_where_it_was_until_it_has_moved()
    {
        const string Store = """
            () => localStorage["mesh.chat.7-8"] = JSON.stringify({ id: "7-8", title: "Released", at: 1, messages: [
              { role: "user", content: "Time?" },
              { role: "assistant", content: "", finish: "tool_calls", calls: [{ id: "c", name: "clock", arguments: "{}", result: "12" }] },
              { role: "assistant", content: "It is", thought: "Twelve.", model: "mesh", finish: "length", limit: 200, label: "external",
                usage: { prompt_tokens: 9, completion_tokens: 200, total_tokens: 209 }, parts: [{ question: "Time?", expert: null }],
                memories: [{ id: "m1", correction: "Say noon." }],
                consensus: { outcome: "agreed", agreement: 1, members: [{ model: "a", weight: 1, status: "answered", result: "12" }] } }] })
            """;
        var page = await OpenAsync();
        await page.EvaluateAsync(Store);
        await page.AddInitScriptAsync("if (location.search) indexedDB.open = () => { throw new DOMException('', 'SecurityError'); };");
        foreach (var query in new[] { "?forbidden", "", "" })
        {
            await page.GotoAsync(Router.Address + query);
            await Expect(page.Locator("#log")).ToContainTextAsync(
                new Regex("Result of clock12.*Untrusted.*Twelve.*It is.*nobody.*Agreement.*Say noon.*Continue", RegexOptions.Singleline));
            await Expect(page.Locator(".versions button")).ToHaveCountAsync(0);
            Assert.Equal(query != "", await page.EvaluateAsync<bool>("'mesh.chat.7-8' in localStorage"));
            await page.EvaluateAsync(Store);   // as a tab of that release would
        }
    }

    [SkippableFact]
    public async Task A_long_chat_keeps_all_its_messages()
    {
        var page = await OpenAsync();
        await page.EvaluateAsync("""
            () => localStorage.setItem("mesh.chat.a", JSON.stringify({ id: "a", title: "Long", at: 1,
              messages: Array.from({ length: 402 }, (_, i) => ({ role: "user", content: "x ".repeat(i === 401 ? 60000 : 1) })) }))
            """);
        await page.ReloadAsync();
        await Expect(page.Locator(".question")).ToHaveCountAsync(402);
    }
}
