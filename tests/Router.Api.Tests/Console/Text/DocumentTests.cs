using System.Text;
using Microsoft.Playwright;
using Router.Api.Tests.Doors;

namespace Router.Api.Tests.Console.Text;

[Trait("Suite", "CI")]
public sealed class DocumentTests(Browser browser, NetworkRouter network) : TextTest(browser), IClassFixture<NetworkRouter>
{
    private const string Pages =
        "3: [Page 1]\nGrüße from page one\nSecond line\n\n[Page 2 has no readable text]\n\n[Page 3]\n日本語の文書\n中文文件\n한국어\nName: Ada";

    private static byte[] Pdf(string name) => File.ReadAllBytes(PathOf(name + ".pdf"));

    private static Encoding CodePage(int number) => CodePagesEncodingProvider.Instance.GetEncoding(number)!;

    private static Task<string> ReadAsync(IPage page, byte[] content) => page.EvaluateAsync<string>("""
        async content => (await import("/console/documents/read.js"))
          .readDocument(new File([Uint8Array.from(atob(content), sign => sign.charCodeAt(0))], "a.bin"))
          .then(({ text, pages }) => pages ? `${pages}: ${text}` : text, error => error.message)
        """, Convert.ToBase64String(content));

    [SkippableFact]
    public async Task Text_is_read_however_it_was_saved()
    {
        const string Written = "Größe: „süß“, 5 €\n\tif (head == '%PDF-1.7')\n";
        var page = await OpenAsync();
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, CodePage(1252) })
        {
            Assert.Equal(Written, await ReadAsync(page, encoding.GetBytes(Written.ReplaceLineEndings("\r\n"))));
            Assert.Equal(Written, await ReadAsync(page, [.. encoding.Preamble, .. encoding.GetBytes(Written.ReplaceLineEndings("\r"))]));
        }
        Assert.Equal("一个文件\n", await ReadAsync(page, Encoding.Unicode.GetBytes("一个文件\n")));
    }

    [SkippableFact]
    public async Task A_refusal_names_the_file_and_the_cause()
    {
        var noise = new byte[2000];
        new Random(1).NextBytes(noise);
        (byte[], string)[] files =
        [
            ([], "empty"), ([0xff, 0xfe, 32, 0], "empty"), (noise, "binary"), ([80, 75, 3, 4, .. noise], "Office"),
            (CodePage(1251).GetBytes("Привет, как дела"), "encoding"), (CodePage(932).GetBytes("日本語の文書です"), "encoding"),
            (new byte[(8 << 20) + 1], "larger than 8 MB"),
            (Pdf("scan"), "a scan"), (Pdf("encrypted"), "encrypted"), (Pdf("pages")[..900], "damaged"),
        ];
        var page = await OpenWithLibrariesAsync();
        foreach (var (content, cause) in files)
            Assert.Matches($"^“a.bin” cannot be read: .*{cause}", await ReadAsync(page, content));

        Forget("ERR_FAILED");
        await page.RouteAsync("**/*.bcmap", route => route.AbortAsync());
        Assert.Contains("did not load", await ReadAsync(page, Pdf("pages")));
    }

    [SkippableFact]
    public async Task A_phone_reads_a_pdf_and_sets_a_formula_over_plain_http()
    {
        var page = await OpenWithLibrariesAsync(address: new($"http://{Browser.InsecureHost}:{network.Address.Port}/#key={network.Key}"));
        Assert.False(await page.EvaluateAsync<bool>("isSecureContext"));
        Assert.Equal(Pages, await ReadAsync(page, Pdf("pages")));
        Assert.Equal(1, await (await ShowAsync(page, "$x$")).Locator(".katex").CountAsync());
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_pdf_is_read_through_a_door()
    {
        await using var line = await DoorLine.StartAsync(Router);
        var page = await OpenWithLibrariesAsync(address: line.Client.BaseAddress);
        Assert.Equal(Pages, await ReadAsync(page, Pdf("pages")));
        await page.Context.CloseAsync();   // before the door, which it would go on asking
    }

    [SkippableFact]
    public async Task Without_npm_text_is_read_and_shown_and_a_pdf_says_what_is_missing()
    {
        var page = await OpenAsync();
        foreach (var file in new[] { "blocks.js", "pdf.js" })
        {
            var plain = PathOf($"../../../../libs/Mesh.Console/Plain/{file}");
            await page.RouteAsync($"**/console/*/{file}", route => route.FulfillAsync(new() { Path = plain }));
        }
        await page.ReloadAsync();
        Assert.Equal("Hi", await ReadAsync(page, [72, 105]));
        Assert.Contains("without npm", await ReadAsync(page, Pdf("pages")));
        Assert.Equal("# $x$", await (await ShowAsync(page, "# $x$")).TextContentAsync());
    }
}
