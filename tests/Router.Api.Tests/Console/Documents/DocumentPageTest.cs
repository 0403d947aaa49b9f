using Microsoft.Playwright;
using Router.Api.Tests.Console.Sync;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Documents;

/// <summary>A router with the users ann and bob, and a folder "handbook" to add.</summary>
public abstract class DocumentPageTest(Browser browser) : SyncTest(browser)
{
    protected const string Trains = "Take the train for trips under six hours. <b>First class</b> needs approval.";

    protected string Handbook()
    {
        Write("handbook/travel.md", $"# Travel\n\n## Trains\n\n{Trains}\n");
        Write("handbook/hr/leave.txt", "Welcome to the company.\fEverybody has thirty days of leave, and trips do not count.");
        foreach (var skipped in new[] { ".git/config", ".git/HEAD", "node_modules/a/index.js", "hr/logo.png" })
            Write($"handbook/{skipped}", "secret");
        return Path.Combine(Data, "handbook");
    }

    protected void Write(string path, string text)
    {
        var file = new FileInfo(Path.Combine(Data, path));
        file.Directory!.Create();
        File.WriteAllText(file.FullName, text);
    }

    protected async Task<IPage> DocumentsAsync(string user = "ann", int width = 1400)
    {
        var page = await BrowserAsync(user, width);
        await Link(page, "Documents").ClickAsync();
        await Expect(Button(page, "Create")).ToBeVisibleAsync();
        return page;
    }

    /// <summary>The page of the handbook's collection, once it is indexed.</summary>
    protected async Task<IPage> WithHandbookAsync(int width = 1400)
    {
        var page = await DocumentsAsync(width: width);
        await DropAsync(page, Handbook());
        await Expect(Head(page)).ToContainTextAsync("2 files indexed · private");
        return page;
    }

    /// <summary>Only the browser's own protocol can drop a folder.</summary>
    protected static async Task DropAsync(IPage page, params string[] paths)
    {
        var session = await page.Context.NewCDPSessionAsync(page);
        var data = new { items = Array.Empty<object>(), files = paths, dragOperationsMask = 1 };
        foreach (var type in new[] { "dragEnter", "dragOver", "drop" })
            await session.SendAsync("Input.dispatchDragEvent", new() { ["type"] = type, ["x"] = 200, ["y"] = 300, ["data"] = data });
    }

    protected static ILocator Link(IPage page, string name) => page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    protected static ILocator Head(IPage page) => page.Locator("#documents .head");

    protected static ILocator Files(IPage page) => page.GetByRole(AriaRole.Region, new() { Name = "Files", Exact = true }).Locator("li");

    protected static async Task ConfirmAsync(IPage page, string button, string action)
    {
        await Button(page, button).ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = action }).ClickAsync();
    }

    protected static async Task ShareAsync(IPage page, string users, string outcome)
    {
        await page.GetByLabel("These users").FillAsync(users);
        await Button(page, "Save sharing").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Sharing" })).ToContainTextAsync(outcome);
    }
}
