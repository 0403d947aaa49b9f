using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Platform.Keys;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

/// <summary>What a person is told of their answers, ratings, memories and budget.</summary>
[Trait("Suite", "Full")]
public sealed class OutcomeTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableTheory, InlineData(1400), InlineData(390)]
    public async Task A_user_sees_their_budget_and_why_an_answer_waits_for_it(int width)
    {
        var page = await OpenAsUserAsync(new(TokensPerDay: 200), width);
        await Expect(page.Locator("#budget")).ToContainTextAsync("200 of 200 tokens left until");
        var goOn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Loop.Before = (i, stop) => i < 3 ? Task.CompletedTask : goOn.Task.WaitAsync(stop);
        await SendAsync(page, "One");
        await Expect(Answers(page)).ToContainTextAsync("Hello");
        await Button(page, "New chat").ClickAsync();
        await SendAsync(page, "Two");
        await Expect(page.Locator("#loading")).ToContainTextAsync("Waiting for your other answers to end");
        await CheckAsync(page, "budget");
        await Screenshots.TakeAsync(page, $"budget-{width}");
        goOn.SetResult();
        await Expect(Answers(page)).ToHaveTextAsync(Loop.Answer);
        await Expect(page.Locator("#loading")).ToBeEmptyAsync();
        await Expect(page.Locator("#budget")).ToHaveTextAsync(new Regex(@"^1?\d\d of 200"));
        await page.GetByRole(AriaRole.Link, new() { Name = "Requests", Exact = true }).ClickAsync();
        await Expect(page.Locator("#request-list")).ToContainTextAsync("for the key's budget");
    }

    [SkippableTheory, InlineData(1400), InlineData(390)]
    public async Task A_rating_and_the_reason_of_a_failure_are_there_after_a_reload(int width)
    {
        Forget("Failed to load resource");
        var page = await OpenAsync(width: width);
        await AskAsync(page, "One");
        await page.RouteAsync("**/mesh/feedback", route => route.AbortAsync(), new() { Times = 1 });
        await Button(page, "Good answer").ClickAsync();
        await Expect(page.Locator(".tools .outcome")).ToContainTextAsync("Failed to save the rating");
        await Button(page, "Good answer").ClickAsync();
        await Button(page, "Bad answer").ClickAsync();
        await Expect(Button(page, "Bad answer")).ToHaveAttributeAsync("aria-pressed", "true");
        await Expect(page.Locator("#chat")).Not.ToContainTextAsync("Failed");
        Loop.Before = (_, _) => throw new NoExpertException("All experts are gone.");
        await AskAsync(page, "Two");

        await page.ReloadAsync();
        await Expect(page.Locator(".turn:last-child .failed:visible")).ToContainTextAsync("All experts are gone.");
        await Expect(page.Locator(".tools [aria-pressed=true]")).ToHaveAttributeAsync("aria-label", "Bad answer");
        await Screenshots.TakeAsync(page, $"failed-{width}");
        await Button(page, "Bad answer").ClickAsync();
        await Expect(page.Locator(".tools .outcome")).ToHaveTextAsync("Rating removed.");
        Assert.Empty(await Router.Client.GetStringAsync("/mesh/feedback"));
    }

    [SkippableFact]
    public async Task A_user_is_offered_no_download_and_deletes_an_edited_memory_under_its_answer()
    {
        Forget("404");
        var page = await OpenAsUserAsync(KeyLimits.None);
        await AskAsync(page, "Which port does billing use?");
        await Button(page, "Correct this answer").ClickAsync();
        await page.GetByLabel("The right answer").FillAsync("Billing uses port 81.");
        await Button(page, "Remember").ClickAsync();
        await Expect(page.Locator(".memory span")).ToHaveTextAsync(["Remembered: Billing uses port 81."]);
        await Button(page, "Answer again").ClickAsync();
        await Expect(page.Locator(".memory span")).ToHaveTextAsync("Used your memory: Billing uses port 81.");

        await page.EvaluateAsync("location.hash = 'memories'");
        await Button(page, "Edit: Which port does billing use?").ClickAsync();
        await page.Locator("#memory-list").GetByLabel("What the mesh should know").FillAsync("Billing uses port 82.");
        await Button(page, "Save memory").ClickAsync();
        await Expect(page.Locator("#memory-list p").First).ToHaveTextAsync("Billing uses port 82.");
        await page.EvaluateAsync("location.hash = 'chat'");
        await Button(page, "Delete memory").ClickAsync();
        await Expect(page.Locator(".memory span")).ToContainTextAsync("now says: Billing uses port 82.");
        await Button(page, "Delete memory").ClickAsync();
        await Expect(page.Locator(".memory span")).ToHaveTextAsync("The memory is deleted.");

        await Button(page, "Previous version").ClickAsync();
        await Button(page, "Delete memory").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Show your memories" }).ClickAsync();
        await Expect(page.Locator("#memories")).ToContainTextAsync("None yet.");
    }

    [SkippableFact]
    public async Task Errors_name_no_field_path_and_no_route()
    {
        Forget("400");
        var page = await OpenAsync();
        await AttachAsync(page, "dot.png", await page.ScreenshotAsync());
        await AskAsync(page, "What is this?");
        await Expect(page.Locator("#failure p")).ToHaveTextAsync("The models read only text.");
        await page.EvaluateAsync("location.hash = 'memories'");
        await page.GetByLabel("When someone asks").FillAsync("  ");
        await page.GetByLabel("What the mesh should know").FillAsync("This.");
        await Button(page, "Add memory").ClickAsync();
        await Expect(page.Locator(".memory-form .bad")).ToContainTextAsync("The question cannot be used: it is blank");

        ApiException[] errors = [ApiErrors.ModelNotFound("a_1.5b"), ApiErrors.Missing("mesh.top_k"), ApiErrors.InvalidImage("input[0]", "It is cut off.")];
        Assert.Equal(["The model 'a_1.5b' does not exist.", "The top k is missing.", "It is cut off."], await page.EvaluateAsync<string[]>(
            "async all => all.map((await import('/console/page/words.js')).plain)", errors.Select(error => error.Message).ToArray()));
    }

    private async Task<IPage> OpenAsUserAsync(KeyLimits limits, int width = 1400)
    {
        var key = new ApiKeyFile(Path.Combine(Data, "api-keys")).Add("ann", limits: limits);
        var page = await OpenAsync(width: width, address: new($"{Router.Address}#key={key}"));
        await Expect(page.Locator("#account-name")).ToHaveTextAsync("ann");
        return page;
    }
}
