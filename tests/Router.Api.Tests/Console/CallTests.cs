using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class CallTests(Browser browser) : ConsoleTest(browser)
{
    private const string Tools = """
        [{"type": "function", "function": {"name": "get_weather", "parameters": {"type": "object", "properties": {"city": {"type": "string"}}}}}]
        """;
    private const string Call = "Let me see.<tool_call>\n{\"name\": \"get_weather\", \"arguments\": {\"city\": \"<b>Rome</b>\"}}\n</tool_call>";

    private static ILocator Result(IPage page) => page.GetByLabel("Result of get_weather");

    [SkippableFact]
    public async Task A_call_is_shown_as_text_while_it_is_written()
    {
        var rest = new TaskCompletionSource();
        var half = ScriptedWorkers.Tokenizer.Encode(Call[..Call.IndexOf("me</b>", StringComparison.Ordinal)]).Length;
        Loop.Answer = Call;
        Loop.Before = (i, ct) => i < half ? Task.CompletedTask : rest.Task.WaitAsync(ct);
        var page = await OpenWithToolsAsync();
        var request = await SendAsync(page, "How is the weather?");
        Assert.Equal("get_weather", request.GetProperty("tools")[0].GetProperty("function").GetProperty("name").GetString());
        await Expect(page.Locator(".calls pre")).ToBeHiddenAsync();
        await page.GetByText("Calls get_weather").ClickAsync();
        await Expect(page.Locator(".calls pre")).ToContainTextAsync("\"city\": \"<b>");
        await Expect(Result(page)).ToHaveCountAsync(0);
        rest.SetResult();
        await EndAsync(page);
        Assert.Equal("{\n  \"city\": \"<b>Rome</b>\"\n}", await page.Locator(".calls pre").TextContentAsync());
        await Expect(page.Locator(".answer .text")).ToHaveTextAsync("Let me see.");
        await Expect(page.Locator(".finish")).ToHaveTextAsync("1 call");
    }

    [SkippableFact]
    public async Task The_model_answers_on_with_the_result_of_its_call()
    {
        Loop.Answer = Call;
        var page = await OpenWithToolsAsync();
        await AskAsync(page, "How is the weather?");
        Loop.Answer = "It is sunny.";
        await Result(page).FillAsync("<i>sun</i>");
        var request = await page.RunAndWaitForRequestAsync(
            () => Result(page).PressAsync("Enter"), r => r.Url.EndsWith("/v1/chat/completions", StringComparison.Ordinal));
        var messages = JsonDocument.Parse(request.PostData!).RootElement.GetProperty("messages").EnumerateArray().ToArray();
        Assert.Equal(["user", "assistant", "tool"], messages.Select(m => m.GetProperty("role").GetString()));
        var call = Assert.Single(messages[1].GetProperty("tool_calls").EnumerateArray());
        Assert.Equal("get_weather", call.GetProperty("function").GetProperty("name").GetString());
        Assert.Equal(call.GetProperty("id").GetString(), messages[2].GetProperty("tool_call_id").GetString());
        Assert.Equal("<i>sun</i>", messages[2].GetProperty("content").GetString());
        await Expect(page.Locator(".answer .text")).ToHaveTextAsync(["Let me see.", "It is sunny."]);

        await page.ReloadAsync();
        await page.GetByText("Result of get_weather").ClickAsync();
        await Expect(page.Locator(".calls pre").Last).ToHaveTextAsync("<i>sun</i>");
        await Button(page, "Answer again").ClickAsync();
        await EndAsync(page);
        await Expect(page.Locator(".answer .text")).ToHaveTextAsync(["Let me see.", "It is sunny."]);
        Assert.Equal(5, (await AskAsync(page, "And tomorrow?")).GetProperty("messages").GetArrayLength());
    }

    [SkippableFact]
    public async Task Enter_goes_to_the_next_call_until_all_have_their_results()
    {
        Loop.Answer = string.Concat(Enumerable.Repeat(Call[Call.IndexOf('<')..], 2));
        var page = await OpenWithToolsAsync();
        await AskAsync(page, "How is the weather?");
        await Result(page).First.FillAsync("sun");
        await Result(page).First.PressAsync("Enter");
        await Expect(Result(page).Last).ToBeFocusedAsync();
        Loop.Answer = "It is sunny.";
        await Result(page).Last.FillAsync("rain");
        await Result(page).Last.PressAsync("Enter");
        await Expect(page.Locator(".answer .text").Last).ToHaveTextAsync("It is sunny.");
        await Expect(page.Locator(".calls pre")).ToHaveCountAsync(4);
        await Expect(Question(page)).ToBeFocusedAsync();
    }

    [SkippableFact]
    public async Task A_call_that_was_cut_off_takes_no_result_and_is_not_sent()
    {
        Loop.Answer = Call;
        var half = ScriptedWorkers.Tokenizer.Encode(Call[..Call.IndexOf("me</b>", StringComparison.Ordinal)]).Length;
        Loop.Before = (i, ct) => i < half ? Task.CompletedTask : Task.Delay(Timeout.Infinite, ct);
        var page = await OpenWithToolsAsync();
        await SendAsync(page, "How is the weather?");
        await page.GetByText("Calls get_weather").WaitForAsync();
        await page.Keyboard.PressAsync("Escape");
        await Expect(page.Locator(".finish")).ToHaveTextAsync("Stopped");
        await Expect(Result(page)).ToHaveCountAsync(0);
        Loop.Before = null;
        Assert.False((await AskAsync(page, "Again")).GetProperty("messages")[1].TryGetProperty("tool_calls", out _));
    }

    [SkippableTheory]
    [InlineData("[\n  {]", "Invalid JSON.")]
    [InlineData("{}", "must be a JSON array")]
    [InlineData("""[{"type": "function", "function": {"name": "a"}}, {"name": "b"}]""", "Tool 2")]
    public async Task Tools_that_are_wrong_are_told_and_not_sent(string tools, string told)
    {
        var page = await OpenAsync();
        await Button(page, "Settings").ClickAsync();
        await page.GetByLabel("Tools").FillAsync(tools);
        await Expect(page.Locator("#tools-fault")).ToContainTextAsync(told);
        await page.Keyboard.PressAsync("Escape");
        Assert.False((await AskAsync(page, "Hi")).TryGetProperty("tools", out _));
    }

    [SkippableFact]
    public async Task Without_servers_and_search_the_composer_has_no_control_for_them_and_the_settings_name_the_command()
    {
        var page = await OpenAsync();
        await AskAsync(page, "Hi");
        await Expect(page.Locator("#picks")).ToBeHiddenAsync();
        await Button(page, "Settings").ClickAsync();
        await Expect(page.GetByText("mesh mcp add")).ToBeVisibleAsync();
    }

    [SkippableFact]
    public async Task A_chat_with_calls_from_before_format_38_opens_and_is_sent_unchanged()
    {
        var page = await OpenAsync();
        var file = """
            {"format":"mesh-chats","version":1,"chats":[{"id":"old","title":"Old","at":1,"leaf":"b","images":{},"messages":[
              {"key":"q","order":1,"role":"user","content":"Weather?"},
              {"key":"a","parent":"q","order":2,"role":"assistant","content":"","finish":"tool_calls",
               "calls":[{"id":"c","name":"get_weather","arguments":"{}","result":"sun"}]},
              {"key":"b","parent":"a","order":3,"role":"assistant","content":"Sunny.","finish":"stop"}]}]}
            """u8.ToArray();
        await page.Locator("#chat-file").SetInputFilesAsync(new FilePayload { Name = "chats.json", MimeType = "application/json", Buffer = file });
        await Button(page, "Old").ClickAsync();
        await Expect(page.Locator(".calls summary")).ToHaveTextAsync(["Calls get_weather", "Result of get_weather"]);
        var messages = (await AskAsync(page, "Thanks")).GetProperty("messages").EnumerateArray();
        Assert.Equal(["Weather?", "", "sun", "Sunny.", "Thanks"], messages.Select(message => message.GetProperty("content").GetString()));
    }

    /// <summary>The tools are kept as the other settings are.</summary>
    private async Task<IPage> OpenWithToolsAsync()
    {
        var page = await OpenAsync();
        await Button(page, "Settings").ClickAsync();
        await page.GetByLabel("Tools").FillAsync(Tools);
        await Button(page, "Close").ClickAsync();
        await page.ReloadAsync();
        return page;
    }
}
