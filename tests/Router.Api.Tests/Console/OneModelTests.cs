using System.Text.Json;
using Mesh.Testing;
using Router.Api.Tests.Serving;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class OneModelTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task One_real_model_is_one_entry_writes_plain_text_and_continues_where_it_was_cut_off()
    {
        var catalogue = Path.Combine(Data, "catalog.json");
        var entry = new { name = "heron", path = Path.Combine(Data, "heron.gguf"), aliases = new[] { "bird" }, replicas = 2 };
        File.Copy(Checkout.Model("generalist"), entry.path);
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts = new[] { entry } }));
        await using var router = await WholeRouter.StartAsync(catalogue);
        await router.AskAsync("/v1/completions", new { prompt = "The", max_tokens = 1 });
        var page = await OpenAsync(address: router.Address);
        await Expect(page.Locator("#model option")).ToHaveTextAsync(["heron"]);
        await Expect(Button(page, "Why is the sky blue?")).ToBeVisibleAsync();
        await SetAsync(page, "Temperature", "0");
        await SetAsync(page, "Max tokens", "8");
        await AskAsync(page, "Continue the verse: In the beginning");
        var whole = await Answers(page).InnerTextAsync();
        await Expect(page.Locator(".token, #panel:visible")).ToHaveCountAsync(0);

        await SetAsync(page, "Max tokens", "4");
        await Button(page, "Answer again").ClickAsync();
        await Button(page, "Continue").ClickAsync();
        await EndAsync(page);
        await Expect(Answers(page)).ToHaveTextAsync(whole);

        await Button(page, "Instruments").ClickAsync();
        await page.Locator(".token").First.HoverAsync();
        await Expect(page.Locator("#token")).ToContainTextAsync("heron");
        await Expect(page.Locator(".tinted")).ToHaveCountAsync(0);
        await page.Context.CloseAsync();   // before the router, which it would go on asking
    }
}
