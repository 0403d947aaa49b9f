using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Testing.Servers;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class CorrectionTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task A_consensus_shows_its_doubt_and_agrees_once_it_is_corrected()
    {
        const string Asked = "Which port does the billing service listen on?", Right = "The billing service listens on port <b>8186</b>.";
        await using var server = (await StandInServer.StartAsync()).AsLmStudio();
        server.Models = ["a", "b", "c"];
        server.Routes[StandInServer.Chat] = call => call.AnswerAsync(call.Body.ToJsonString().Contains("8186") ? "8186" : $"<i>{call.Body["model"]}</i>");
        var catalogue = Path.Combine(Data, "catalog.json");
        await File.WriteAllTextAsync(catalogue, $$"""
            { "experts": [ { "path": "server:{{server.Url}}" } ], "ensembles": [ { "name": "panel", "experts": ["a", "b", "c"], "consensus": true } ] }
            """);
        await using var router = await RouterHost.StartAsync(
            new ScriptedWorkers(), null, RunningClock.Setting, $"--Mesh:Data={Data}/panel", $"--Mesh:Models={catalogue}");
        await router.Directory.UntilAsync(() => router.Directory.List().Count(expert => expert is { Model: not null, State: ExpertState.Ready }) == 3);
        Forget("400");   // until the models are listed, the page tries to count tokens
        var page = await OpenAsync(width: 360, address: router.Address);
        await page.Locator("#model").SelectOptionAsync("panel");
        await AskAsync(page, Asked);
        await Expect(page.Locator(".consensus summary")).ToHaveTextAsync("Agreement 33%: 1 of 3 answers gave this result.");
        await Expect(page.Locator(".consensus code")).ToHaveTextAsync(["<i>a</i>", "<i>b</i>", "<i>c</i>"]);

        await Button(page, "Correct this answer").ClickAsync();
        await page.GetByLabel("The right answer").FillAsync(Right);
        await CheckAsync(page, "a vote and a correction");
        await Button(page, "Remember").ClickAsync();
        await Expect(page.Locator(".memory span").First).ToHaveTextAsync($"Remembered: {Right}");
        await Expect(page.Locator(".memory.offer")).ToContainTextAsync("embeddinggemma");
        await page.RouteAsync("**/api/pull", route => route.FulfillAsync(new() { Body = "{\"status\":\"pulling manifest\"}\n{\"status\":\"success\"}\n" }));
        await Button(page, "Download it").ClickAsync();
        await Expect(page.Locator(".memory.offer")).ToContainTextAsync("by meaning");

        await Button(page, "Answer again").ClickAsync();
        await Expect(page.Locator(".consensus summary")).ToContainTextAsync("Agreement 100%");
        await page.ReloadAsync();
        await Expect(page.Locator(".memory span")).ToHaveTextAsync($"Used your memory: {Right}");
        await Button(page, "Delete memory").ClickAsync();
        await Expect(page.Locator(".memory span")).ToHaveTextAsync("The memory is deleted.");
        Assert.Empty((await router.Client.GetFromJsonAsync<JsonElement>("/mesh/memories")).GetProperty("data").EnumerateArray());
        await page.Context.CloseAsync();
    }
}
