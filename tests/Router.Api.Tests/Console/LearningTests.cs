using Mesh.Store;
using Microsoft.Playwright;
using Router.Api.Tests.Features.Learning;
using Router.Api.Tests.State;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

/// <summary>The page of learning and the thumbs, on a router that learns.</summary>
[Trait("Suite", "Full")]
public sealed class LearningTests(Browser browser) : ConsoleTest(browser)
{
    private LearningRouter? _learning;

    [SkippableFact]
    public async Task A_thumb_says_what_became_of_it_and_is_taken_back_by_a_second_press()
    {
        _learning = await LearningRouter.StartAsync();
        var page = await OpenAsync(address: _learning.Host.Address);
        await Button(page, "Settings").ClickAsync();
        await page.GetByLabel("Max tokens").FillAsync("4");
        await Button(page, "Close").ClickAsync();
        await AskAsync(page, LearningRouter.Sum);
        var (up, outcome) = (Button(page, "Good answer"), page.Locator(".outcome"));

        await up.ClickAsync();
        await Expect(outcome).ToHaveTextAsync("Saved for learning.");
        Assert.Equal(1, Assert.Single(await _learning.ExportAsync()).Reward);
        await up.ClickAsync();
        await Expect(outcome).ToHaveTextAsync("Rating removed.");
        await Expect(up).ToHaveAttributeAsync("aria-pressed", "false");
        Assert.Empty(await _learning.ExportAsync());
        Assert.Empty(await _learning.Client.GetStringAsync("/mesh/feedback"));

        await _learning.Host.Store.ChangeAsync("DROP TABLE training_examples");
        await up.ClickAsync();
        await Expect(outcome).ToContainTextAsync("not used for learning: the database is unavailable");
    }

    [SkippableTheory]
    [InlineData(360, ColorScheme.Light)]
    [InlineData(1366, ColorScheme.Dark)]
    public async Task The_page_shows_what_feedback_changed_and_takes_it_back(int width, ColorScheme scheme)
    {
        _learning = await LearningRouter.StartAsync();
        var byGate = (await _learning.SelectAsync())[0].Expert;
        var liked = byGate == "gamma" ? "beta" : "gamma";
        await _learning.RateAsync((await _learning.AskAsync()).Id, "down");
        await _learning.PreferAsync(liked);
        var page = await OpenAsync(scheme, width, address: new(_learning.Host.Address, "#learning"));
        await Expect(page.Locator("#learned li")).ToHaveTextAsync($"1 question from {byGate} to {liked}");

        await page.GetByLabel("Question to try").FillAsync(LearningRouter.Sum);
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("#trial")).ToContainTextAsync($"Feedback moves the lead from {byGate} to {liked}.");
        await Button(page, "Evaluate").ClickAsync();
        await Expect(page.Locator("#evaluation")).ToContainTextAsync("The gate alone: fewer than 30 effective ratings");
        await page.GetByLabel("Ignore since").FillAsync("2020-01-01T10:00");
        await Button(page, "Evaluate the period").ClickAsync();
        await Expect(page.Locator("#undo-evaluation")).ToContainTextAsync("Without it");
        await CheckAsync(page, "learned");
        Assert.False(await page.EvaluateAsync<bool>("[...document.querySelectorAll('#learning, #learning section')].some(part => part.scrollWidth > part.clientWidth)"));

        var download = await page.RunAndWaitForDownloadAsync(() => Button(page, "Download").ClickAsync());
        Assert.Equal(13, (await File.ReadAllLinesAsync(await download.PathAsync())).Length);
        await Button(page, "Delete…").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("This removes 13 ratings");
        await CheckAsync(page, "asked to forget");
        await Button(page, "Cancel").ClickAsync();
        Assert.Equal(13, (await _learning.StatusAsync()).Lessons);
        await Button(page, "Delete…").ClickAsync();
        await Button(page, "Delete").ClickAsync();
        await Expect(page.Locator("#learned")).ToContainTextAsync("No feedback yet.");
        await CheckAsync(page, "empty");

        // This router has no governance; the form is filled in all the same.
        Forget("Failed to load resource");
        await Button(page, "Propose it…").ClickAsync();
        await Expect(page.Locator("#propose-reason")).ToBeFocusedAsync();
        await Expect(page.Locator("#kind")).ToHaveValueAsync("ignore_feedback");
        await Expect(page.Locator("#fields [name=from]")).ToHaveValueAsync("2020-01-01T10:00");
    }

    public override async Task DisposeAsync()
    {
        await using var learning = _learning;
        await base.DisposeAsync();
    }
}
