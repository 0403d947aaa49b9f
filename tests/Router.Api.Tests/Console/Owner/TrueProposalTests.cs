using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Owner;

/// <summary>Proposals and their history on a real mesh.</summary>
[Trait("Suite", "Full")]
public sealed class TrueProposalTests(Browser browser, ServedMesh mesh) : ConsoleTest(browser), IClassFixture<ServedMesh>
{
    private const string Hash = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";
    private static readonly LocatorAssertionsToContainTextOptions Slowly = new() { Timeout = (float)ServedMesh.Limit.TotalMilliseconds };

    [SkippableFact]
    public async Task A_dry_run_refuses_what_does_not_exist_and_takes_what_does()
    {
        await VisitAsync();
        using var http = new HttpClient { BaseAddress = mesh.Address };
        http.DefaultRequestHeaders.Authorization = new("Bearer", mesh.Variables["MESH_API_KEY"]);
        (string Operation, string? Refusal)[] cases =
        [
            ("'quarantine_expert','expert':'generalis','why':'x'", "There is no model 'generalis'. Did you mean 'generalist'?"),
            ("'remove_expert','expert':'lexicn'", "There is no model 'lexicn'."),
            ("'set_replicas','expert':'cod','replicas':2", "There is no model 'cod'. Did you mean 'code'?"),
            ("'set_examples','expert':'nobody','examples':[]", "There is no model 'nobody'."),
            ("'set_voters','experts':['code'],'ensemble':'duo'", "There is no ensemble 'duo'."),
            ("'tune_models','models':[{'expert':'code','machines':['sam']}]", "There is no worker or own machine 'sam'."),
            ($"'set_phase','phase':1,'pool':'{Hash}'", $"There is no pool '{Hash}'."),
            ("'revoke_api_key','key':'termina','why':'x'", "There is no API key 'termina'."),
            ("'set_rate_limit','per_minute':5,'key':'nosuchkey'", "There is no API key 'nosuchkey'."),
            ($"'share_memories','hashes':['{Hash}']", $"There is no memory with the hash {Hash}."),
            ("'grant_tools','server':'files','users':['*']", "There is no MCP server 'files'."),
            ("'expel_from_pool','member':'nobody','why':'x'", "No router contributes as 'nobody'."),
            ("'lift_domain','domain':'routing'", "That domain is not read-only."),
            ("'quarantine_expert','expert':'code','why':'x'", null),
            ("'tune_models','models':[{'expert':'code','machines':['worker-1']}]", null),
            ("'revoke_api_key','key':'terminal','why':'x'", null),
            ("'revoke_api_key','key':'mesh-selfprompt','why':'x'", null),
        ];
        foreach (var (operation, refusal) in cases)
        {
            using var answer = await http.PostAsJsonAsync(
                "governance/dry-run", new { operation = JsonElement.Parse($"{{'kind':{operation}}}".Replace('\'', '"')) });
            var plan = await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
            Assert.False(plan.TryGetProperty("warning", out _), operation);
            Assert.Equal(refusal, plan.TryGetProperty("refused", out var refused) ? refused.GetString() : null);
        }
    }

    [SkippableFact]
    public async Task A_change_is_read_in_sentences_and_the_history_tells_who_did_what_and_why()
    {
        var page = await VisitAsync();
        await page.Locator("#unfold-propose").ClickAsync();
        await page.Locator("#kind").SelectOptionAsync("remove_expert");
        await page.Locator("#fields [name=expert]").FillAsync("cod");
        await Button(page, "Apply").ClickAsync();
        await Expect(page.Locator("#propose-failure")).ToHaveTextAsync("There is no model 'cod'. Did you mean 'code'?");

        await page.Locator("#kind").SelectOptionAsync("set_rate_limit");
        await Expect(page.Locator("#propose-failure")).ToBeEmptyAsync();
        await page.Locator("#fields [name=per_minute]").FillAsync("9000");
        await page.Locator("#propose-reason").FillAsync("Too busy.");
        await Button(page, "Apply").ClickAsync();
        var applied = page.Locator("#history [data-proposal]");
        await Expect(applied).ToContainTextAsync("Applied: Limit every other caller to 9,000 requests per minute", Slowly);
        await Expect(applied.Locator(".sentences")).ToHaveTextAsync("The rate limit of every caller is set to 9000 a minute.");
        await Expect(applied.Locator(".affects")).ToContainTextAsync("Everybody");
        var shown = await mesh.RunAsync("show", (await applied.GetAttributeAsync("data-proposal"))!);
        Assert.Contains("The rate limit of every caller is set to 9000 a minute.", shown);
        Assert.Contains("Affects: Everybody", shown);
        Assert.DoesNotContain("{", shown);

        await mesh.RunAsync("invite", "--name", "sam");
        await mesh.RunAsync("propose", "rate-limit", "1", "--reason", "Less still.", "--as", "agent", "--wait", "false");
        await Expect(page.Locator("#waiting .sentences")).ToContainTextAsync("changes from 9000 a minute to 1 a minute.");
        await Button(page, "Reject").ClickAsync();
        await Expect(page.Locator("#history")).ToContainTextAsync("Rejected: Limit every other caller to 1 request per minute");
        await mesh.RunAsync("halt", "--reason", "Smoke.", "--as", "ben", "--yes");
        await Button(page, "Resume the mesh").ClickAsync();
        await Expect(Row("The mesh was resumed")).ToContainTextAsync("by ada and cleo", Slowly);
        await Expect(Row("The mesh was halted")).ToContainTextAsync("by benSmoke.");
        await Expect(Row("machine sam was invited")).ToContainTextAsync("by ada");

        await Button(page, "Show details").ClickAsync();
        foreach (var width in (int[])[1400, 390])
        {
            await page.SetViewportSizeAsync(width, 800);
            await page.Locator("#history").EvaluateAsync("list => list.scrollIntoView()");
            await Screenshots.TakeAsync(page, $"history-{width}");
        }
        await page.GetByRole(AriaRole.Link, new() { Name = "Show the proposal" }).ClickAsync();
        await Expect(page.Locator("#ended h4").Last).ToBeFocusedAsync();
        await Expect(page.Locator("#halt")).ToBeInViewportAsync(new() { Ratio = 1 });

        ILocator Row(string title) => page.Locator("#history .card", new() { HasText = title });
    }

    private async Task<IPage> VisitAsync()
    {
        Forget("Failed to load resource");
        var page = await OpenAsync(address: await mesh.LinkAsync());
        await page.GetByRole(AriaRole.Link, new() { Name = "Governance", Exact = true }).ClickAsync();
        await Expect(page.Locator("#situation")).ToContainTextAsync("Witnesses", Slowly);
        return page;
    }
}
