using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Web;
using Mesh.Tool.Documents;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Documents;

[Trait("Suite", "Full")]
public sealed class FolderSkipTests(Browser browser) : DocumentPageTest(browser)
{
    private readonly ConcurrentBag<string> _sent = [];

    private string Project => Path.Combine(Data, "project");

    [SkippableTheory, InlineData(true, 1400), InlineData(false, 390)]
    public async Task The_page_sends_the_files_that_the_command_sends_and_names_the_others(bool isDropped, int width)
    {
        WriteProject();
        var report = new SyncReport(new("vs_1", "project", new(0, 0, 0, 0), new(true, "ann", false, [], 0, 0)));
        var scan = new FolderScan(new(Project, ""), report, default).Read([""]);
        var page = await WatchedAsync(width);

        await (isDropped ? DropAsync(page, Project) : ChooseAsync(page));

        await Expect(page.Locator(".upload")).ToContainTextAsync($"Uploaded 7 files. Skipped: {report.Skipped.Count}.");
        string[] documents = ["NOTES.LOG", "a/out/x.md", "draft.md", "keep.log", "notepad.txt", "plan.docx", "tls.md"];
        Assert.Equal(documents, _sent.Order(StringComparer.Ordinal));
        Assert.Equal(documents, scan.Files.Keys.Order(StringComparer.Ordinal));
        var told = (await page.Locator(".upload .hint li").AllTextContentsAsync()).Select(line => line.Split(": "))
            .SelectMany(parts => parts[0].Split(", ").Select(path => new FileNote(path["project/".Length..], parts[1])));
        Assert.Equal(report.Skipped.OrderBy(note => note.File), told.OrderBy(note => note.File));
        await CheckAsync(page, "skipped files");
        await Screenshots.TakeAsync(page, $"documents-skipped-{width}");
    }

    [SkippableFact]
    public async Task A_private_key_that_is_dropped_by_itself_is_not_sent()
    {
        WriteProject();
        var page = await WatchedAsync();
        await DropAsync(page, Path.Combine(Project, "id_ecdsa"));
        await Expect(page.Locator(".zone .bad")).ToHaveTextAsync("There is no document in it. Skipped id_ecdsa: private key.");
        Assert.Empty(_sent);
    }

    [SkippableFact]
    public async Task Without_the_library_nothing_of_a_folder_with_a_gitignore_is_sent()
    {
        WriteProject();
        var page = await WatchedAsync();
        await page.RouteAsync("**/lib/ignore/*", route => route.FulfillAsync(new() { Status = 404 }));
        await DropAsync(page, Project);
        await Expect(page.Locator(".zone .bad")).ToContainTextAsync("could not load its reader of .gitignore files");
        Assert.Empty(_sent);
    }

    private async Task<IPage> WatchedAsync(int width = 1400)
    {
        var page = await DocumentsAsync(width: width);
        page.Request += (_, request) =>
        {
            if (request.Method == "PUT")
                _sent.Add(HttpUtility.ParseQueryString(new Uri(request.Url).Query)["name"]!);
        };
        return page;
    }

    private async Task ChooseAsync(IPage page) =>
        await (await page.RunAndWaitForFileChooserAsync(() => Button(page, "Choose a folder").ClickAsync())).SetFilesAsync(Project);

    private void WriteProject()
    {
        using var key = ECDsa.Create();
        Write("project/id_ecdsa", key.ExportECPrivateKeyPem());
        Write("project/a/account.json", $$"""{"private_key": "{{key.ExportPkcs8PrivateKeyPem().Replace("\n", @"\n")}}"}""");
        File.WriteAllText(Path.Combine(Project, "wide.pem"), key.ExportECPrivateKeyPem(), Encoding.Unicode);
        File.WriteAllText(Path.Combine(Project, "notepad.txt"), "From Notepad", Encoding.Unicode);
        Write("project/tls.md", "The file begins with\n-----BEGIN PRIVATE KEY-----\nand is secret.");
        Write("project/.gitignore", "\uFEFF/out/\r\n# built\r\n*.log\r\n!keep.log\r\n\r\nc++/\r\n");
        Write("project/a/.gitignore", "draft.md\n/own.md\n!x.log");
        Write("project/plan.docx", "PK\0\0");
        Write("project/store.p12", "0\0\0");
        Write("project/new.txt", "");
        string[] texts =
        [
            "out/x.md", "a/out/x.md", "a/x.log", "keep.log", "NOTES.LOG", "a/b/draft.md", "a/own.md", "draft.md", "c++/x.md",
            "<img src=x>.log", "venv/x.py", ".env", "draft.md~", "~$plan.docx", "logo.svg",
        ];
        foreach (var name in texts)
            Write($"project/{name}", "Text");
    }
}
