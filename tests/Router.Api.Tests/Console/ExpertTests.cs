using System.Threading.Channels;
using Mesh.Contracts.Experts;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class ExpertTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task An_expert_is_taken_out_and_put_back()
    {
        var page = await OpenInstrumentsAsync();
        await page.GetByLabel("Take offline beta").ClickAsync();
        await page.GetByLabel("Bring online beta").WaitForAsync();
        await Expect(page.Locator("#status")).ToContainTextAsync("2 of 3 models");
        await page.GetByLabel("Bring online beta").ClickAsync();
        await page.GetByLabel("Take offline beta").WaitForAsync();
    }

    [SkippableFact]
    public async Task A_look_that_was_overtaken_by_a_click_does_not_undo_it()
    {
        var page = await OpenInstrumentsAsync();
        await page.GetByLabel("Take offline beta").WaitForAsync();
        var looks = Channel.CreateUnbounded<IRoute>();
        await page.RouteAsync("**/mesh/experts?*", route => looks.Writer.TryWrite(route));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var slow = await looks.Reader.ReadAsync(limit.Token);
        var before = await slow.FetchAsync();
        await page.GetByLabel("Take offline beta").ClickAsync();
        await (await looks.Reader.ReadAsync(limit.Token)).ContinueAsync();
        await page.GetByLabel("Bring online beta").WaitForAsync();

        await slow.FulfillAsync(new() { Response = before });
        await looks.Reader.ReadAsync(limit.Token);   // the page looks again only when it has dealt with that answer
        Assert.True(await page.GetByLabel("Bring online beta").IsVisibleAsync());
    }

    [SkippableFact]
    public async Task A_refresh_changes_the_lines_in_place()
    {
        var page = await OpenInstrumentsAsync();
        var button = page.GetByLabel("Take offline gamma");
        await button.FocusAsync();
        var element = await button.ElementHandleAsync();
        await Router.PutAsync("delta", ExpertState.Ready);
        await page.GetByLabel("Take offline delta").WaitForAsync();
        Assert.True(await element.EvaluateAsync<bool>("e => e.isConnected && e === document.activeElement"));
        Assert.Contains("delta", await page.GetByLabel("Model").Locator("option").AllTextContentsAsync());
    }

    [SkippableFact]
    public async Task A_download_shows_how_far_it_is_as_plain_text()
    {
        await Router.PutAsync("delta", ExpertState.Loading, "Downloading: 430 MB of <b>1.1 GB</b>", 0.39f);
        var page = await OpenInstrumentsAsync();
        var delta = page.Locator("#experts li").Filter(new() { HasText = "delta" });
        await Expect(delta.Locator(".state")).ToHaveTextAsync("loading");
        await Expect(delta.Locator(".detail")).ToHaveTextAsync("Downloading: 430 MB of <b>1.1 GB</b> · 39% · worker-1");
    }

    [SkippableFact]
    public async Task Phase_and_order_are_shown_where_batches_are_aligned()
    {
        Router.Experts.Align("beta", new("all_expected", 0.12, 3.25, 0.25, 41.4, 0.93));
        Router.Experts.Align("gamma", new("at_once", -0.03, 0, null, null, null));
        await Router.ApplyAsync();
        var page = await OpenInstrumentsAsync();
        var beta = page.Locator("#experts li").Filter(new() { HasText = "beta" });
        await Expect(beta.Locator(".alignment")).ToHaveTextAsync(
            "waits for all expected · 3.3\u00a0sessions per batch · waiting gains 12% · oscillator\u00a00.25 · period\u00a041\u00a0ms · order\u00a0r\u00a0=\u00a00.93");
        await Expect(beta.Locator(".dial")).ToBeVisibleAsync();
        await Expect(beta.Locator(".dial .hand")).ToHaveAttributeAsync("transform", "rotate(90)");
        var gamma = page.Locator("#experts li").Filter(new() { HasText = "gamma" });
        await Expect(gamma.Locator(".alignment")).ToHaveTextAsync("starts immediately · waiting costs 3.0%");
        await Expect(gamma.Locator(".dial")).ToBeHiddenAsync();
        await Expect(page.Locator("#experts li").Filter(new() { HasText = "alpha" }).Locator(".alignment")).ToBeHiddenAsync();
        Router.Experts.Align("beta", null);
        await Expect(beta.Locator(".alignment")).ToBeHiddenAsync();
    }

    [SkippableFact]
    public async Task An_experts_model_and_template_are_shown_as_text_when_they_are_opened()
    {
        var page = await OpenInstrumentsAsync();
        var asked = 0;
        await page.RouteAsync("**/props?model=beta", route =>
        {
            asked++;
            return route.FulfillAsync(new() { ContentType = "application/json", Body = """{"chat_template": "{{ '<b>bold</b>' }}"}""" });
        });
        var beta = page.Locator("#experts li").Filter(new() { HasText = "beta" });
        await beta.WaitForAsync();
        Assert.Equal(0, asked);
        await beta.Locator("summary").ClickAsync();
        await Expect(page.GetByLabel("Chat template of beta")).ToHaveTextAsync("{{ '<b>bold</b>' }}");
        await Expect(beta.Locator(".template p").First).ToHaveTextAsync("generalist.gguf");
        await page.Locator("#experts li").Filter(new() { HasText = "gamma" }).Locator("summary").ClickAsync();
        await Expect(page.GetByLabel("Chat template of gamma")).ToContainTextAsync("<|im_start|>");
    }

    [SkippableFact]
    public async Task A_change_that_failed_is_told()
    {
        var page = await OpenInstrumentsAsync();
        var button = page.GetByLabel("Take offline beta");
        await button.WaitForAsync();
        await page.RouteAsync("**/mesh/experts/beta/offline", route => route.FulfillAsync(new()
        {
            Status = 503, ContentType = "application/json", Body = """{"error": {"message": "The state store is away.", "type": "server_error", "param": null, "code": "state_unavailable"}}""",
        }));
        await button.ClickAsync();
        await Expect(page.Locator("#experts-failure")).ToHaveTextAsync("The state store is away.");
        Forget("503");
    }
}
