using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Router.Api.Tests.Doors;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Text;

[Trait("Suite", "Full")]
public sealed class DocumentTests(Browser browser, NetworkRouter network) : TextTest(browser), IClassFixture<NetworkRouter>
{
    private static string SampleOf(string name) => PathOf($"../../../Mesh.Documents.Tests/Extraction/Samples/{name}");

    private static byte[] Pdf(string name) => File.ReadAllBytes(SampleOf(name + ".pdf"));

    private static async Task ReadsPdfAsync(IPage page)
    {
        await AttachAsync(page, "pages.pdf", Pdf("pages"));
        await Expect(page.Locator("#attached")).ToHaveTextAsync("pages.pdf3 pages");
        await page.Locator(".document b").ClickAsync();
        await Expect(page.Locator("#preview-text")).ToContainTextAsync("[Page 1] Grüße from page one");
        await page.Keyboard.PressAsync("Escape");
    }

    [SkippableFact]
    public async Task The_model_gets_the_text_that_the_router_extracts()
    {
        var page = await OpenAsync();
        await ReadsPdfAsync(page);
        await AttachAsync(page, "notes.txt", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("Größe: 5 €")]);
        await AskAsync(page, "Sum up");
        var prompt = ScriptedWorkers.Tokenizer.DecodeWhole(Loop.Requests[^1].Prompt.Span);
        Assert.Contains("Grüße from page one", prompt);
        Assert.Contains("Größe: 5 €", prompt);
    }

    [SkippableTheory, InlineData("travel.docx", "zweiter Klasse"), InlineData("costs.xlsx", "| München |"), InlineData("plan.pptx", "[Page 1]")]
    public async Task An_Office_file_attaches(string name, string text)
    {
        var page = await OpenAsync();
        await page.Locator("#files").SetInputFilesAsync(SampleOf(name));
        await page.Locator(".document b").ClickAsync();
        await Expect(page.Locator("#preview-text")).ToContainTextAsync(text);
    }

    [SkippableFact]
    public async Task A_refusal_names_the_file_and_the_cause()
    {
        Forget("400");
        (string, byte[], string)[] files =
        [
            ("empty.txt", [], "empty|no text"), ("scan.pdf", Pdf("scan"), "scan"), ("locked.pdf", Pdf("encrypted"), "password"),
            ("cut.pdf", Pdf("pages")[..900], "damaged"),
        ];
        var page = await OpenAsync();
        foreach (var (name, content, cause) in files)
        {
            await AttachAsync(page, name, content);
            await Expect(page.Locator("#failure")).ToContainTextAsync(new Regex($"“{name}” cannot be read. .*({cause})"));
        }
        await Expect(page.Locator("#attached li")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task A_phone_reads_a_pdf_and_sets_a_formula_over_plain_http()
    {
        var page = await OpenWithLibrariesAsync(address: new($"http://{Browser.InsecureHost}:{network.Address.Port}/#key={network.Key}"));
        Assert.False(await page.EvaluateAsync<bool>("isSecureContext"));
        await ReadsPdfAsync(page);
        Assert.Equal(1, await (await ShowAsync(page, "$x$")).Locator(".katex").CountAsync());
    }

    [SkippableFact]
    public async Task A_pdf_is_read_through_a_door()
    {
        await using var line = await DoorLine.StartAsync(Router);
        var page = await OpenAsync(address: line.Client.BaseAddress);
        await ReadsPdfAsync(page);
        await page.Context.CloseAsync();   // before the door, which it would go on asking
    }

    [SkippableFact]
    public async Task Without_npm_a_pdf_is_read_and_text_is_shown_as_written()
    {
        var page = await OpenAsync();
        var plain = PathOf("../../../../libs/Mesh.Console/Plain/blocks.js");
        await page.RouteAsync("**/console/markdown/blocks.js", route => route.FulfillAsync(new() { Path = plain }));
        await page.ReloadAsync();
        await ReadsPdfAsync(page);
        Assert.Equal("# $x$", await (await ShowAsync(page, "# $x$")).TextContentAsync());
    }
}
