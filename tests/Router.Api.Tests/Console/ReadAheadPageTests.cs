using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Microsoft.Playwright;
using Router.Api.Tests.Protocols.Thoughts;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class ReadAheadPageTests(Browser browser, ThinkingModel model) : ConsoleTest(browser), IClassFixture<ThinkingModel>
{
    private static readonly byte[] Notes = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("and the ", 130)));

    internal override ScriptedWorkers? Experts => model.Experts;

    [SkippableFact]
    public async Task A_file_and_an_opened_chat_are_read_ahead_and_typed_text_stays_in_the_page()
    {
        var (page, sent) = (await OpenAsync(), new ConcurrentQueue<string?>());
        page.Request += (_, request) => sent.Enqueue(request.PostData);
        await Question(page).FillAsync("My secret");
        var read = await ReadAsync(page, () => AttachAsync(page, "notes.txt", Notes));
        Assert.DoesNotContain(sent, body => body?.Contains("secret") == true);
        Assert.Empty(Loop.Requests);

        var asked = TextsOf(await AskAsync(page, "Why?"));
        Assert.Equal([Assert.Single(read) + "Why?"], asked);
        read = await ReadAsync(page, () => page.ReloadAsync());
        Assert.Equal([.. asked, Loop.Answer, ""], read);
    }

    [SkippableFact]
    public async Task The_chat_is_read_for_a_chosen_model_and_after_an_answer_with_reasoning()
    {
        Loop.Answer = "<think>They greet me.</think>Hello.";
        var page = await OpenAsync();
        var read = await ReadAsync(page, () => page.Locator("#model").SelectOptionAsync("beta"));
        Assert.Equal([""], read);
        var question = Encoding.UTF8.GetString(Notes).Trim();
        read = await ReadAsync(page, () => AskAsync(page, question));
        Assert.Equal([question, "Hello.", ""], read);
    }

    [SkippableFact]
    public async Task A_refusal_is_not_shown()
    {
        Forget("503");
        var page = await OpenAsync();
        await page.RouteAsync("**/v1/chat/completions", route => IsReadAhead(route.Request) ? route.FulfillAsync(new() { Status = 503 }) : route.ContinueAsync());
        await page.RunAndWaitForResponseAsync(() => AttachAsync(page, "notes.txt", Notes), response => response.Status == 503);
        await Expect(page.Locator("#failure")).ToBeHiddenAsync();
        await AskAsync(page, "Why?");
        await Expect(Answers(page)).ToHaveTextAsync(Loop.Answer);
    }

    private static string[] TextsOf(JsonElement request) =>
        [.. request.GetProperty("messages").EnumerateArray().Select(message => string.Concat(RecordedChats.PartsOf(message.GetProperty("content"))))];

    /// <summary>The texts that the page has read ahead after an act. The router must take the request.</summary>
    private static async Task<string[]> ReadAsync(IPage page, Func<Task> act)
    {
        var response = await page.RunAndWaitForResponseAsync(act, one => IsReadAhead(one.Request));
        Assert.Equal(200, response.Status);
        return TextsOf(JsonElement.Parse(response.Request.PostData!));
    }
}
