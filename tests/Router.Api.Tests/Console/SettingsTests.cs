using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class SettingsTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task Settings_are_sent_and_survive_a_reload()
    {
        var page = await OpenAsync();
        await Button(page, "Settings").ClickAsync();
        await page.GetByLabel("System prompt", new() { Exact = true }).FillAsync("Be brief.");
        await page.GetByLabel("Temperature").FillAsync("0.7");
        await page.GetByLabel("Stop strings").FillAsync("END\n\\n\\n");
        await page.GetByLabel("Theme").SelectOptionAsync("dark");
        await page.Keyboard.PressAsync("Escape");
        await page.ReloadAsync();
        await Expect(page.Locator("html")).ToHaveAttributeAsync("data-theme", "dark");
        var request = await AskAsync(page, "Hi");
        Assert.Equal("system", request.GetProperty("messages")[0].GetProperty("role").GetString());
        Assert.Equal("Be brief.", request.GetProperty("messages")[0].GetProperty("content").GetString());
        Assert.Equal(0.7, request.GetProperty("temperature").GetDouble());
        Assert.Equal(["END", "\n\n"], request.GetProperty("stop").EnumerateArray().Select(s => s.GetString()));
        await Button(page, "Settings").ClickAsync();
        await Button(page, "Reset to defaults").ClickAsync();
        await Expect(page.Locator("html")).Not.ToHaveAttributeAsync("data-theme", "dark");
        await Button(page, "Close").ClickAsync();
        Assert.False((await AskAsync(page, "Hi")).TryGetProperty("stop", out _));
    }

    [SkippableFact]
    public async Task A_reset_can_be_undone_also_after_a_double_click()
    {
        var page = await OpenAsync();
        await SetAsync(page, "System prompt", "Be brief.");
        await Button(page, "Settings").ClickAsync();
        await Button(page, "Reset to defaults").DblClickAsync();
        await Expect(page.GetByLabel("System prompt", new() { Exact = true })).ToBeEmptyAsync();
        await Button(page, "Undo reset").ClickAsync();
        await Expect(page.GetByLabel("System prompt", new() { Exact = true })).ToHaveValueAsync("Be brief.");
        await page.ReloadAsync();
        Assert.Contains("Be brief.", (await AskAsync(page, "Hi")).GetRawText());
    }

    [SkippableFact]
    public async Task A_number_that_is_not_valid_goes_back_to_the_one_that_is_sent_and_the_page_says_so()
    {
        var page = await OpenAsync();
        await SetAsync(page, "Temperature", "0.5");
        await Button(page, "Settings").ClickAsync();
        await page.GetByLabel("Temperature").FillAsync("2");
        await page.GetByLabel("Temperature").FillAsync("25");
        await page.GetByLabel("Tools, as JSON").FillAsync("{}");
        await page.Keyboard.PressAsync("Escape");
        await Expect(page.Locator("#outcome:visible")).ToContainTextAsync("Temperature was not changed.");
        await Expect(page.Locator("#outcome")).ToContainTextAsync("Tools will not be used.");
        await Expect(page.GetByLabel("Temperature")).ToHaveValueAsync("0.5");
        await page.ReloadAsync();
        await Expect(page.GetByLabel("Tools, as JSON")).ToHaveValueAsync("{}");
        Assert.Equal(0.5, (await AskAsync(page, "Hi")).GetProperty("temperature").GetDouble());
    }

    [SkippableFact]
    public async Task Settings_and_their_reset_reach_another_tab_which_keeps_its_model()
    {
        var page = await OpenAsync();
        var other = await OpenTabAsync(page);
        await AskAsync(other, "Hi");
        await page.Locator("#model").SelectOptionAsync("alpha");
        await SetAsync(page, "System prompt", "Be brief.");
        await Expect(other.GetByLabel("System prompt", new() { Exact = true })).ToHaveValueAsync("Be brief.");
        var request = await AskAsync(other, "Again");
        Assert.Contains("Be brief.", request.GetRawText());
        Assert.Equal("mesh", request.GetProperty("model").GetString());
        await Button(page, "Settings").ClickAsync();
        await Button(page, "Reset to defaults").ClickAsync();
        await Expect(other.GetByLabel("System prompt", new() { Exact = true })).ToBeEmptyAsync();
    }

    /// <summary>A browser that is set to English drops the comma as it is typed.</summary>
    [SkippableFact]
    public async Task A_decimal_comma_is_a_point()
    {
        var page = await OpenAsync();
        await Button(page, "Settings").ClickAsync();
        await page.GetByLabel("Temperature").FillAsync("");
        await page.GetByLabel("Temperature").PressSequentiallyAsync("0,7");
        await page.Keyboard.PressAsync("Escape");
        Assert.Equal(0.7, (await AskAsync(page, "Hi")).GetProperty("temperature").GetDouble());
    }

    [SkippableTheory]
    [InlineData("max_tokens", "2", "Cut off: max tokens (2)")]
    [InlineData("stop-strings", "dear", "Stop string \"dear\"")]
    [InlineData("seed", "1", "Complete")]
    public async Task Why_an_answer_ended_is_told(string field, string value, string told)
    {
        var page = await OpenAsync();
        await Button(page, "Settings").ClickAsync();
        await page.Locator("#" + field).FillAsync(value);
        await page.Keyboard.PressAsync("Escape");
        await AskAsync(page, "Hi");
        await Expect(page.Locator(".finish")).ToHaveTextAsync(told);
    }

    [SkippableFact]
    public async Task The_model_s_sampling_applies_also_where_the_former_defaults_were_stored()
    {
        var page = await OpenAsync();
        Assert.DoesNotMatch("temperature|top_p|top_k|min_p|penalty|max_|thinking", (await AskAsync(page, "Hi")).GetRawText());
        await page.EvaluateAsync("localStorage['mesh.settings'] = JSON.stringify({ temperature: '0', top_p: '0.5', max_tokens: '200' })");
        await page.ReloadAsync();
        Assert.DoesNotMatch("temperature|max_", (await AskAsync(page, "Hi")).GetRawText());

        var other = await OpenTabAsync(page);
        await SetAsync(page, "Temperature", "0");
        await other.WaitForFunctionAsync("() => Object.entries(localStorage).some(([name, value]) => name.endsWith('/settings') && value.includes('version'))");
        await SetAsync(other, "Seed", "7");
        await other.ReloadAsync();
        Assert.Contains("\"temperature\":0,\"top_p\":0.5,\"seed\":7", (await AskAsync(other, "Hi")).GetRawText());
    }
}
