using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Documents;

[Trait("Suite", "Full")]
public sealed class CollectionPageTests(Browser browser) : DocumentPageTest(browser)
{
    [SkippableTheory, InlineData(390), InlineData(1400)]
    public async Task A_chosen_folder_is_indexed_searched_and_deleted(int width)
    {
        var page = await DocumentsAsync(width: width);
        await Expect(page.Locator("#documents")).ToContainTextAsync("None yet.");
        await CheckAsync(page, "no collection");
        await Screenshots.TakeAsync(page, $"documents-none-{width}");
        var folder = Handbook();
        Write("handbook/<img src=x>.pdf", "%PDF-1.7\nand no more");
        await (await page.RunAndWaitForFileChooserAsync(() => Button(page, "Choose a folder").ClickAsync())).SetFilesAsync(folder);
        await Expect(Head(page)).ToContainTextAsync("handbook2 files indexed · 1 failed · private");
        await Expect(page.Locator(".upload")).ToContainTextAsync("Uploaded 3 files. Skipped: 3.");

        await page.GetByLabel("Question or words").FillAsync("days of leave");
        await Button(page, "Search").ClickAsync();
        await Expect(page.Locator(".found summary").First).ToHaveTextAsync("hr/leave.txt page 2");
        await Expect(Files(page)).ToHaveCountAsync(3);
        await CheckAsync(page, "a collection");
        await page.Locator("#documents").EvaluateAsync("sheet => { sheet.scrollTop = 0; }");
        await Screenshots.TakeAsync(page, $"documents-{width}");
        await Files(page).Last.ScrollIntoViewIfNeededAsync();
        await Screenshots.TakeAsync(page, $"documents-files-{width}");
        Assert.True(await page.Locator("#documents").EvaluateAsync<bool>("sheet => sheet.scrollWidth <= sheet.clientWidth"));

        await page.Locator("#documents select").SelectOptionAsync("Failed");
        await Expect(Files(page)).ToHaveCountAsync(1);
        await Expect(Files(page)).ToContainTextAsync("damaged");
        await ConfirmAsync(page, "Remove <img src=x>.pdf", "Remove");
        await Expect(Files(page)).ToHaveCountAsync(0);
        await ConfirmAsync(page, "Delete", "Delete");
        await Expect(page.Locator("#documents")).ToContainTextAsync("None yet.");
    }

    [SkippableFact]
    public async Task A_folder_that_is_dropped_again_replaces_its_files_and_another_keeps_its_name()
    {
        var page = await WithHandbookAsync();
        await Expect(page.Locator(".upload")).ToContainTextAsync("Uploaded 2 files. Skipped: 3.");
        Write("handbook/travel.md", "Fly.");
        Write("minutes/may.txt", "We met.");
        await DropAsync(page, Path.Combine(Data, "handbook"));
        await Expect(Files(page).Filter(new() { HasText = "travel.md" }).First).ToContainTextAsync("4 bytes");
        await DropAsync(page, Path.Combine(Data, "minutes"));
        await Expect(Files(page).Filter(new() { HasText = "minutes/may.txt" })).ToContainTextAsync("Indexed");
        await Expect(Files(page)).ToHaveCountAsync(3);

        await Link(page, "All collections").ClickAsync();
        await page.GetByLabel("Or name an empty one").FillAsync("handbook");
        await Button(page, "Create").ClickAsync();
        await Expect(page.Locator("#documents form")).ToContainTextAsync("You already have a collection of this name.");
    }

    [SkippableFact]
    public async Task Many_files_wait_out_a_limit_are_tried_again_and_come_in_pages()
    {
        for (var i = 0; i < 120; i++)
            Write($"notes/{i}.txt", $"Note {i}");
        var (page, sent) = (await DocumentsAsync(), 0);
        await page.RouteAsync("**/mesh/collections/**", route => Interlocked.Increment(ref sent) switch
        {
            <= 3 => route.FulfillAsync(new() { Status = 429, Headers = new Dictionary<string, string> { ["Retry-After"] = "1" } }),
            10 => route.AbortAsync(),
            _ => route.ContinueAsync(),
        });
        await DropAsync(page, Path.Combine(Data, "notes"));
        await Expect(page.Locator(".upload")).ToContainTextAsync("Uploaded 119 files. Not uploaded: 1.");
        await Expect(page.Locator(".upload .bad li")).ToContainTextAsync(".txt: The router cannot be reached.");
        await Button(page, "Try again").ClickAsync();
        await Expect(Head(page)).ToContainTextAsync("120 files indexed");

        var names = new HashSet<string>();
        foreach (var (number, count) in new[] { (1, 50), (2, 50), (3, 20) })
        {
            if (number > 1)
                await Button(page, "Older").ClickAsync();
            await Expect(page.GetByText($"Page {number}", new() { Exact = true })).ToBeVisibleAsync();
            await Expect(Files(page)).ToHaveCountAsync(count);
            names.UnionWith(await Files(page).Locator("bdi").AllTextContentsAsync());
        }
        Assert.Equal(120, names.Count);
    }

    [SkippableFact]
    public async Task An_upload_can_be_stopped_and_says_what_is_missing()
    {
        var page = await DocumentsAsync();
        await page.RouteAsync("**/mesh/collections/**", _ => { });
        await DropAsync(page, Handbook());
        await Expect(page.Locator(".upload")).ToContainTextAsync("0 of 2");
        await CheckAsync(page, "uploading");
        await Button(page, "Stop").ClickAsync();
        await Expect(page.Locator(".upload")).ToContainTextAsync("Uploaded 0 files. Not uploaded: 2.");
        await Expect(page.Locator(".upload .bad li")).ToContainTextAsync("The upload was stopped.");
    }

    [SkippableFact]
    public async Task A_shared_collection_is_read_only_and_a_chat_goes_on_when_it_is_taken_back()
    {
        var (ann, bob) = (await WithHandbookAsync(), await DocumentsAsync("bob"));
        await Expect(bob.Locator("#documents")).ToContainTextAsync("None yet.");
        await ShareAsync(ann, "nobody", "nobody");
        await ShareAsync(ann, "bob", "Shared with bob.");
        await bob.ReloadAsync();
        await Link(bob, "handbook").ClickAsync();
        await Expect(Files(bob)).ToHaveCountAsync(2);
        await Expect(Head(bob)).ToContainTextAsync("shared by ann");
        await Expect(bob.Locator("#documents button:visible")).ToHaveTextAsync(["Ask in a chat", "Search"]);

        await Button(bob, "Ask in a chat").ClickAsync();
        await ShareAsync(ann, "", "Only you can read it.");
        await AskAsync(bob, "Trains?");
        await Expect(bob.Locator("#failure p")).ToHaveTextAsync(
            "“handbook” was deleted or is no longer shared with you, so this chat no longer searches it.");
        await bob.ReloadAsync();
        await AskAsync(bob, "Hi");
        await Expect(Answers(bob).Last).ToHaveTextAsync(Loop.Answer);
    }
}
