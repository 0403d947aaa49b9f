using Mesh.Contracts.Images;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;
using static Router.Api.Tests.Console.RecordedChats;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class AttachmentTests(Browser browser) : ConsoleTest(browser)
{
    private static readonly string Png = UrlOf("plain.png", "png"), Jpeg = UrlOf("turned6.jpg", "jpeg");
    private static readonly byte[] PngBytes = File.ReadAllBytes(FileOf("plain.png"));
    private readonly RecordedChats _chats = new();

    protected override void Map(WebApplication app) => _chats.Map(app);

    [SkippableFact]
    public async Task Chosen_images_stay_through_a_reload_another_answer_and_an_edit()
    {
        var page = await OpenAsync();
        await ChooseAsync(page, "plain.png", "palette.gif", "turned6.jpg");
        await Button(page, "Remove palette.gif").ClickAsync();
        await AskAsync(page, "Compare");
        await StoredAsync(page, 2);
        await page.ReloadAsync();
        await Expect(page.GetByAltText("turned6.jpg")).ToHaveJSPropertyAsync("naturalWidth", 19);
        await Button(page, "Answer again").ClickAsync();
        await EndAsync(page);
        await Button(page, "Edit the question").ClickAsync();
        await Button(page, "Remove plain.png").ClickAsync();
        await Button(page, "Ask").ClickAsync();
        await EndAsync(page);
        await Question(page).FillAsync("More");
        await Expect(page.Locator("#meter")).ToContainTextAsync("301 of");
        Assert.DoesNotContain("More", _chats.Counted.SelectMany(parts => parts));
        await AskAsync(page, "More");

        Assert.Equal([[Png, Jpeg, "Compare"], [Png, Jpeg, "Compare"], [Jpeg, "Compare"], [Jpeg, "Compare", "A cat.", "More"]], _chats.Requests);
        Assert.DoesNotContain(Jpeg, _chats.Counted.SelectMany(parts => parts));
        await page.ReloadAsync();
        await Button(page, "Previous version").ClickAsync();
        await Expect(page.GetByAltText("plain.png")).ToHaveJSPropertyAsync("naturalWidth", 19);
        await page.GetByLabel("Delete Compare").ClickAsync();
        await Button(page, "Undo").WaitForAsync();
        await page.ReloadAsync();
        await StoredAsync(page, 0);
    }

    [SkippableTheory, InlineData("paste"), InlineData("drop")]
    public async Task A_pasted_or_dropped_image_is_a_question_by_itself(string how)
    {
        var page = await OpenAsync();
        await OfferAsync(page, how, PngBytes);
        await AskAsync(page, "");
        Assert.Equal([Png], Assert.Single(_chats.Requests));
        await Expect(page.Locator("#conversations .name")).ToHaveTextAsync("photo");
    }

    [SkippableFact]
    public async Task A_photo_that_is_larger_than_localStorage_survives_a_reload()
    {
        var page = await OpenAsync();
        await page.RouteAsync("**/v1/chat/completions", route => route.FulfillAsync(new() { Body = "data: [DONE]\n\n" }));
        await OfferAsync(page, "drop", PngBytes, padding: 6 << 20);
        await Question(page).PressAsync("Enter");
        await StoredAsync(page, 1);
        await page.ReloadAsync();
        await Expect(page.GetByAltText("photo")).ToHaveJSPropertyAsync("naturalWidth", 19);
    }

    [SkippableFact]
    public async Task A_file_that_cannot_be_used_is_refused_with_the_cause()
    {
        var page = await OpenAsync();
        (byte[], int, string)[] files =
            [([.. "\0\0\0\u0010ftypheic"u8], 4, "in the HEIC"), (PngBytes[..20], 0, "damaged"), (PngBytes, ImageLimits.Bytes, "larger than the limit")];
        foreach (var (bytes, padding, cause) in files)
        {
            await OfferAsync(page, "drop", bytes, padding);
            await Expect(page.Locator("#failure")).ToContainTextAsync($"photo is {cause}");
        }
        await Expect(page.Locator("#attached li")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task Without_storage_an_image_is_sent_and_its_loss_is_told()
    {
        var page = await OpenAsync();
        await page.EvaluateAsync("() => { IDBObjectStore.prototype.put = () => { throw new DOMException('', 'QuotaExceededError'); }; }");
        await ChooseAsync(page, "plain.png");
        await AskAsync(page, "Look");
        await Expect(page.Locator("#failure")).ToContainTextAsync("The images will be lost");
        await page.ReloadAsync();
        await Expect(page.Locator("#log")).ToContainTextAsync("plain.png is no longer stored.");
        await Button(page, "Answer again").ClickAsync();
        await Expect(page.Locator("#failure")).ToContainTextAsync("no longer has plain.png");
        Assert.Equal([Png, "Look"], Assert.Single(_chats.Requests));
    }

    [SkippableTheory, InlineData(400, ColorScheme.Light), InlineData(1366, ColorScheme.Dark)]
    public async Task Images_are_accessible_and_a_model_that_reads_only_text_is_named(int width, ColorScheme scheme)
    {
        var page = await OpenAsync(scheme, width);
        await page.RouteAsync("**/v1/models", route => route.FulfillAsync(new()
        {
            Body = """{"data":[{"id":"mesh","context_length":4096},{"id":"beta","architecture":{"input_modalities":["text","image"]}}]}""",
        }));
        await page.ReloadAsync();
        await ChooseAsync(page, "plain.png");
        await AskAsync(page, "What is this?");
        await ChooseAsync(page, "alpha.png", "turned6.jpg");
        await Expect(page.Locator("#text-only")).ToContainTextAsync("mesh reads only text");
        await CheckAsync(page, "images");
        await page.Locator("#model").SelectOptionAsync("beta");
        await Expect(page.Locator("#text-only")).ToBeEmptyAsync();
    }

    private static async Task ChooseAsync(IPage page, params string[] names) =>
        await (await page.RunAndWaitForFileChooserAsync(() => Button(page, "Attach files").ClickAsync())).SetFilesAsync(names.Select(FileOf));

    private static Task OfferAsync(IPage page, string how, byte[] bytes, int padding = 0) => Question(page).EvaluateAsync("""
        (box, { how, bytes, padding }) => {
          const data = new DataTransfer();
          data.items.add(new File([Uint8Array.from(atob(bytes), c => c.charCodeAt(0)), new Uint8Array(padding)], "photo"));
          box.dispatchEvent(new (how === "paste" ? ClipboardEvent : DragEvent)(how, { clipboardData: data, dataTransfer: data, bubbles: true }));
        }
        """, new { how, bytes = Convert.ToBase64String(bytes), padding });

    private static Task StoredAsync(IPage page, int count) => Eventually.HoldsAsync(async () => count == await page.EvaluateAsync<int>("""
        async () => {
          const { database, resultOf } = await import("/console/page/database.js"), { ownName } = await import("/console/page/spaces.js");
          return database(ownName("images"), { files: null })("readonly", files => resultOf(files.count()));
        }
        """), $"{count} images are stored");
}
