using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class TransferTests(Browser browser) : ConsoleTest(browser)
{
    private readonly RecordedChats _chats = new();

    protected override void Map(WebApplication app) => _chats.Map(app);

    [SkippableFact]
    public async Task An_export_brings_versions_images_and_files_to_another_browser_and_overwrites_nothing()
    {
        var page = await OpenAsync();
        await AttachAsync(page, "plain.png", await File.ReadAllBytesAsync(RecordedChats.FileOf("plain.png")));
        await AttachAsync(page, "notes.txt", [.. "Grüße"u8]);
        await AskAsync(page, "One");
        await EditQuestionAsync(page, "Uno");
        var download = await page.RunAndWaitForDownloadAsync(() => Button(page, "Export all").ClickAsync());
        var export = await File.ReadAllTextAsync(await download.PathAsync());

        var other = await OpenAsync();
        await ImportAsync(other, export, "Imported 1 chat.");
        await other.ReloadAsync();
        await Button(other, "Previous version").ClickAsync();
        await AskAsync(other, "Two");
        Assert.Equal([.. _chats.Requests.First(), "A cat.", "Two"], _chats.Requests.Last());

        await ImportAsync(other, export.ReplaceLineEndings("\r\n"), "Imported 0 chats. Already here: 1.", Encoding.Unicode);
        await other.ReloadAsync();
        await Expect(other.Locator(".question")).ToHaveTextAsync(["One", "Two"]);
    }

    [SkippableFact]
    public async Task A_wrong_file_is_refused_with_the_cause_and_a_damaged_one_gives_what_it_has()
    {
        var page = await OpenAsync();
        await ImportAsync(page, """{"format":"mesh-ch""", "chats.json is not JSON, or is cut off.");
        await ImportAsync(page, "[]", "is not an export");
        await ImportAsync(page, """{"format":"mesh-chats","version":2,"chats":[]}""", "newer release");
        await ImportAsync(page, """
            {"format":"mesh-chats","version":1,"chats":[null, {"id":"a","title":"<img src=x>","at":1,"images":{"i":"x"},"messages":[
              {"key":"q","parent":"a","role":"user","content":"<b>Hi</b>","images":[{"id":"i","name":"i","size":1}],"documents":7},
              {"key":"a","parent":"q","role":"assistant","content":"Ho","thought":{},"usage":[],"consensus":{"members":[null]},"parts":[1]}]}]}
            """, "Imported 1 chat. Damaged, and left out in part or whole: 1. Missing images: 1.");
        await Button(page, "<img src=x>").ClickAsync();
        await Expect(page.Locator(".question")).ToHaveTextAsync("<b>Hi</b>");
        await Expect(Answers(page)).ToHaveTextAsync("Ho");
    }

    private static async Task ImportAsync(IPage page, string json, string told, Encoding? encoding = null)
    {
        encoding ??= Encoding.UTF8;
        byte[] content = [.. encoding.Preamble, .. encoding.GetBytes(json)];
        var chooser = await page.RunAndWaitForFileChooserAsync(() => Button(page, "Import").ClickAsync());
        await chooser.SetFilesAsync(new FilePayload { Name = "chats.json", MimeType = "application/json", Buffer = content });
        await Expect(page.Locator("#chats-told")).ToContainTextAsync(told);
    }
}
