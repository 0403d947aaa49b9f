using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class ProgressTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task A_long_prompt_shows_its_progress_until_the_answer_begins()
    {
        var seen = new TaskCompletionSource();
        Loop.Before = async (token, cancellationToken) =>
        {
            if (token == 0)
                await Loop.Requests[0].OnProgress!(new(400, 0, 100, TimeSpan.FromSeconds(2)), cancellationToken);
            await seen.Task.WaitAsync(cancellationToken);
        };
        var page = await OpenAsync();
        var asking = AskAsync(page, "Hi");
        await Expect(page.Locator("#loading")).ToContainTextAsync("Reading the prompt… 25");
        seen.SetResult();
        await asking;
        await Expect(page.Locator("#loading")).ToBeEmptyAsync();
    }
}
