using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Documents;

[Trait("Suite", "CI")]
public sealed class CitationTests(Browser browser) : DocumentPageTest(browser)
{
    [SkippableFact]
    public async Task A_dropped_folder_answers_a_question_and_a_citation_shows_its_passage()
    {
        var page = await AskedAsync("Take the train [1].");
        await Expect(Sources(page).First).ToHaveTextAsync("[1] travel.md Travel > Trains cited");
        await Button(page, "Source 1").ClickAsync();
        await Expect(page.Locator("#preview-text")).ToContainTextAsync(Trains);
    }

    [SkippableTheory, InlineData(390), InlineData(1400), Trait("Suite", "Full")]
    public async Task Only_the_numbers_of_sources_outside_code_are_citations_and_all_sources_are_listed(int width)
    {
        var page = await AskedAsync("Take the **train** [1] for short trips [1, 7]. It is not `seats[2]`, nor [9].", width);
        await Expect(page.Locator(".citation")).ToHaveTextAsync(["[1]", "[1"]);
        await Expect(Sources(page)).ToHaveTextAsync(["[1] travel.md Travel > Trains cited", "[2] hr/leave.txt page 2"]);
        await CheckAsync(page, "sources");
        await Screenshots.TakeAsync(page, $"sources-{width}");
        await page.Locator(".citation").First.PressAsync("Enter");
        await CheckAsync(page, "a passage");
        await Screenshots.TakeAsync(page, $"citation-{width}");
        await page.Keyboard.PressAsync("Escape");
        await Expect(page.Locator(".citation").First).ToBeFocusedAsync();
        await Sources(page).Last.GetByRole(AriaRole.Button).ClickAsync();
        await Expect(page.Locator("#preview-text")).ToContainTextAsync("thirty days");
        await page.Keyboard.PressAsync("Escape");
        await Button(page, "Documents: handbook").ClickAsync();
        await CheckAsync(page, "the picker");
        await Screenshots.TakeAsync(page, $"collections-{width}");
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Each_question_and_each_new_answer_searches_anew_so_a_removed_file_is_gone()
    {
        var page = await AskedAsync("See [1].");
        var next = await AskAsync(page, "And by train?");
        Assert.Equal(
            ["user", "assistant", "user"], next.GetProperty("messages").EnumerateArray().Select(message => $"{message.GetProperty("role")}"));
        await Link(page, "Documents").ClickAsync();
        await Link(page, "handbook").ClickAsync();
        await ConfirmAsync(page, "Remove travel.md", "Remove");
        await Expect(Files(page)).ToHaveCountAsync(1);
        await Link(page, "Chat").ClickAsync();
        await Button(page, "Answer again").ClickAsync();
        await Expect(Sources(page)).ToHaveTextAsync(["[2] hr/leave.txt page 2"]);   // the earlier answer has used [1]
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Picked_collections_and_passages_outlast_a_reload_an_import_and_a_sync()
    {
        var page = await WithHandbookAsync();
        await Link(page, "Chat").ClickAsync();
        await Button(page, "Documents").ClickAsync();
        await page.GetByRole(AriaRole.Checkbox, new() { Name = "handbook" }).CheckAsync();
        await Button(page, "Done").ClickAsync();
        Loop.Answer = "See [1].";
        await AskAsync(page, "Train trips?");
        var download = await page.RunAndWaitForDownloadAsync(() => Button(page, "Export all").ClickAsync());
        await page.ReloadAsync();
        await HasAllAsync(page);

        var other = await BrowserAsync();
        await other.Locator("#chat-file").SetInputFilesAsync(await download.PathAsync());
        await Titles(other).ClickAsync();
        await HasAllAsync(other);
        await other.Context.CloseAsync();

        await TurnOnAsync(page);
        var laptop = await BrowserAsync();
        await Titles(laptop).ClickAsync();
        await HasAllAsync(laptop);

        static async Task HasAllAsync(IPage page)
        {
            await Expect(Button(page, "Documents: handbook")).ToBeVisibleAsync();
            await Button(page, "Source 1").ClickAsync();
            await Expect(page.Locator("#preview-text")).ToContainTextAsync(Trains);
            await page.Keyboard.PressAsync("Escape");
        }
    }

    private static ILocator Sources(IPage page) => page.Locator(".turn:last-child .passages li");

    private async Task<IPage> AskedAsync(string answer, int width = 1400)
    {
        var page = await WithHandbookAsync(width);
        await Button(page, "Ask in a chat").ClickAsync();
        Loop.Answer = answer;
        await AskAsync(page, "Which trips are by train?");
        return page;
    }
}
