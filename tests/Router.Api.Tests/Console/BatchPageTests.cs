using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Router.Api.Tests.Features.Governance;
using Router.Api.Tests.Features.Requests;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class BatchPageTests(Browser browser) : ConsoleTest(browser)
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    private readonly Dictionary<string, string> _keys = [];

    [SkippableTheory, InlineData(1400, ColorScheme.Light), InlineData(390, ColorScheme.Dark)]
    public async Task A_user_follows_batches_downloads_their_files_and_cancels_one_by_keyboard(int width, ColorScheme scheme)
    {
        var page = await RequestsAsync("ann", width, scheme);
        await SubmitAsync("ann", $"{Markup}.jsonl", [Line(1), .. Enumerable.Repeat("no JSON", 7)]);
        await SubmitAsync("ann", "reviews.jsonl", Line(1), Line(2, messages: "5"), Line(3));
        await SubmitAsync("bob", "of-bob.jsonl", "no JSON");
        await page.ReloadAsync();
        await Expect(Row(page, "reviews")).ToContainTextAsync(new Regex("Finished.*alpha2 of 3 lines answered · 1 failedLine 2: "));
        await Expect(Row(page, Markup)).ToContainTextAsync(new Regex("Failed.*Line 2: .*Line 6: .*The API lists 2 more"));
        Assert.Equal(2, (await DownloadAsync(page, "results")).Count(line => line.Contains(Loop.Answer, StringComparison.Ordinal)));
        Assert.Contains("row-2", Assert.Single(await DownloadAsync(page, "errors")));

        Loop.Stall();
        await SubmitAsync("ann", "night.jsonl", Line(1), Line(2, messages: "5"), Line(3));
        await page.ReloadAsync();
        await Expect(Row(page, "night")).ToContainTextAsync("Running");
        await Expect(Rows(page)).ToHaveCountAsync(3);
        await CheckAsync(page, "batches");
        await Screenshots.TakeAsync(page, $"batches-{width}");
        Assert.True(await page.Locator("#requests").EvaluateAsync<bool>("sheet => sheet.scrollWidth <= sheet.clientWidth"));
        Assert.True(await page.EvaluateAsync<bool>("document.documentElement.scrollHeight <= innerHeight"));

        await Button(page, "Cancel: night.jsonl").FocusAsync();
        await SubmitAsync("ann", "newer.jsonl", "no JSON");
        await Expect(Rows(page)).ToHaveCountAsync(4);
        await Expect(Button(page, "Cancel: night.jsonl")).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("Enter");
        await Button(page, "Cancel the batch").PressAsync("Enter");
        await Expect(Row(page, "night").Locator(":focus")).ToHaveTextAsync("Cancelled");
        await Expect(Row(page, "night").GetByRole(AriaRole.Button)).ToHaveTextAsync(["Download errors"]);
    }

    [SkippableFact]
    public async Task An_admin_sees_whose_batch_is_paused_and_cancels_it_but_gets_none_of_its_files()
    {
        Loop.Stall();
        Router.Client.DefaultRequestHeaders.Authorization = new("Bearer", _keys["root"]);
        await Router.GovernAsync(Configurations.Of(1));
        var id = await SubmitAsync("ann", "private.jsonl", Line(1), Line(2, messages: "5"));
        var page = await RequestsAsync("root");
        await Expect(Row(page, id)).ToContainTextAsync(new Regex("Running.* · ann · alpha"));
        await Router.Node.HaltAsync("halt", default);
        await Expect(Row(page, id)).ToContainTextAsync(new Regex("Paused.*The mesh is halted"));
        await Screenshots.TakeAsync(page, "batches-admin");
        await Button(page, $"Cancel: {id}").ClickAsync();
        await Button(page, "Cancel the batch").ClickAsync();
        await Expect(Row(page, id)).ToContainTextAsync("Cancelled");
        await Expect(Row(page, id).GetByRole(AriaRole.Button)).ToHaveCountAsync(0);
        await Expect(Row(page, id)).Not.ToContainTextAsync(new Regex("private|Line 2"));
    }

    [SkippableFact]
    public async Task A_batch_that_ends_during_the_question_says_in_its_row_that_it_cannot_be_cancelled()
    {
        Forget("409");
        var go = new TaskCompletionSource();
        Loop.Before = (_, stop) => go.Task.WaitAsync(stop);
        await SubmitAsync("ann", "quick.jsonl", Line(1));
        var page = await RequestsAsync("ann");
        await Button(page, "Cancel: quick.jsonl").ClickAsync();
        go.SetResult();
        await Expect(Rows(page)).ToContainTextAsync("Finished");
        await Button(page, "Cancel the batch").ClickAsync();
        await Expect(Rows(page).GetByRole(AriaRole.Alert)).ToContainTextAsync("Cannot cancel");
        await Expect(Rows(page).Locator(":focus")).ToHaveTextAsync("Finished");
    }

    [SkippableFact]
    public async Task The_time_left_is_shown_once_the_pace_is_known()
    {
        using var turns = new SemaphoreSlim(1);
        Loop.Before = (token, stop) => token == 0 ? turns.WaitAsync(stop) : Task.CompletedTask;
        await SubmitAsync("ann", "night.jsonl", [.. Enumerable.Range(1, 500).Select(number => Line(number))]);
        var page = await RequestsAsync("ann");
        page.Response += (_, response) => _ = IsList(response.Request) ? turns.Release() : 0;
        await Expect(Rows(page)).ToContainTextAsync(new Regex(@"of 500 lines answered · about [\d.]+\s(s|min|h) left"));
        await page.CloseAsync();
    }

    [SkippableFact]
    public async Task A_guest_who_follows_a_link_to_the_page_asks_for_no_batches()
    {
        Forget("403");
        await using var router = await RouterHost.StartAsync(
            new ScriptedLoop(), app => app.Services.AddSingleton<LocalAccounts, UnknownAccounts>(),
            $"--Mesh:Data={Data}/shared", RunningClock.Setting);
        var page = await OpenAsync(address: new(router.Address, "#requests"));
        await AskAsync(page, "Hi");
        Assert.DoesNotContain("/v1/batches", await page.EvaluateAsync<string>("performance.getEntries().map(entry => entry.name).join()"));
        await page.CloseAsync();
    }

    [SkippableFact]
    public async Task Older_batches_come_in_pages()
    {
        for (var i = 0; i < 11; i++)
            await SubmitAsync("ann", $"{i}.jsonl", "no JSON");
        var page = await RequestsAsync("ann");
        await Expect(Rows(page)).ToHaveCountAsync(10);
        await Button(page, "Older batches").PressAsync("Enter");
        await Expect(Rows(page).Locator("strong")).ToHaveTextAsync(["0.jsonl"]);
        await Expect(Button(page, "Older batches")).ToBeFocusedAsync();
        await Button(page, "Newer batches").ClickAsync();
        await Expect(Rows(page)).ToHaveCountAsync(10);
    }

    [SkippableFact]
    public async Task The_section_is_absent_without_batches_and_while_the_machine_answers_alone()
    {
        Forget("503");
        var page = await RequestsAsync("ann");
        await page.RunAndWaitForRequestFinishedAsync(() => page.ReloadAsync(), new() { Predicate = IsList });
        await Expect(page.Locator("#batches-title")).ToBeHiddenAsync();
        Loop.Stall();
        await SubmitAsync("ann", "night.jsonl", Line(1));
        await page.ReloadAsync();
        await Expect(page.Locator("#batches-title")).ToBeVisibleAsync();

        var error = new { code = "mesh_unreachable", message = "Only its home has batches." };
        await page.RouteAsync("**/v1/batches?*", route => route.FulfillAsync(new() { Status = 503, Json = new { error } }));
        await Expect(page.Locator("#batches-title")).ToBeHiddenAsync();
        await Expect(page.GetByText(error.message)).ToBeHiddenAsync();
    }

    [SkippableTheory, InlineData("ann"), InlineData("root")]
    public async Task Nothing_that_the_open_page_polls_wakes_the_mesh(string user)
    {
        Loop.Stall();
        await SubmitAsync("ann", "night.jsonl", Line(1));
        var (page, asked) = (await RequestsAsync(user), new ConcurrentQueue<string>());
        await Expect(Rows(page)).ToContainTextAsync("Running");
        await page.WaitForRequestAsync(IsList);
        page.Request += (_, request) => asked.Enqueue(request.Url);
        await Eventually.HoldsAsync(() => asked.Count(url => url.Contains("/v1/batches", StringComparison.Ordinal)) > 1, "two more polls");
        Assert.All(asked, url => Assert.Matches("wake=false|/mesh/(requests|why|chats)", url));
    }

    [SkippableFact]
    public async Task Under_a_rate_limit_the_list_takes_a_tenth_of_it()
    {
        await SubmitAsync("ann", "wrong.jsonl", "no JSON");
        var page = await RequestsAsync("ann");
        await page.RouteAsync("**/v1/batches?*", async route => await route.FulfillAsync(new()
        {
            Response = await route.FetchAsync(),
            Headers = new Dictionary<string, string> { ["x-ratelimit-limit-requests"] = "5" },
        }));
        await page.AddInitScriptAsync("const wait = setTimeout; setTimeout = (run, ms) => (window[`waits${ms}`] = true, wait(run, ms));");
        await page.ReloadAsync();
        await Eventually.AnswersAsync(() => page.EvaluateAsync<bool>("'waits120000' in window"), "the page waits for two minutes");
    }

    protected override Task<string[]> PrepareAsync()
    {
        var file = Path.Combine(Data, "keys");
        foreach (var name in new[] { "ann", "bob", "root" })
            _keys[name] = new ApiKeyFile(file).Add(name, name == "root" ? ApiKeyRole.Admin : ApiKeyRole.User);
        return Task.FromResult<string[]>([$"--Mesh:ApiKeysFile={file}"]);
    }

    private static bool IsList(IRequest request) => request.Url.Contains("/v1/batches?", StringComparison.Ordinal);

    private static ILocator Rows(IPage page) => page.Locator("#batch-list > li");

    private static ILocator Row(IPage page, string name) => Rows(page).Filter(new() { HasText = name });

    private static string Line(int number, string messages = """[{"role": "user", "content": "Hi"}]""") =>
        $$"""{"custom_id": "row-{{number}}", "method": "POST", "url": "/v1/chat/completions", "body": """
        + $$"""{"model": "alpha", "messages": {{messages}} } }""";

    private static async Task<string[]> DownloadAsync(IPage page, string kind)
    {
        var download = await page.RunAndWaitForDownloadAsync(() => Button(page, $"Download {kind}: reviews.jsonl").PressAsync("Enter"));
        Assert.Equal($"reviews-{kind}.jsonl", download.SuggestedFilename);
        return await File.ReadAllLinesAsync(await download.PathAsync());
    }

    private async Task<IPage> RequestsAsync(string user, int width = 1400, ColorScheme scheme = ColorScheme.Light)
    {
        var page = await OpenAsync(scheme, width, 900, new($"{Router.Address}#key={_keys[user]}"));
        await Expect(page.Locator("#account-name")).ToHaveTextAsync(user);
        await page.GetByRole(AriaRole.Link, new() { Name = "Requests", Exact = true }).ClickAsync();
        return page;
    }

    private async Task<string> SubmitAsync(string user, string name, params string[] lines)
    {
        var file = await PostAsync("/v1/files", new MultipartFormDataContent
        {
            { new StringContent("batch"), "purpose" }, { new StringContent(string.Join('\n', lines)), "file", name },
        });
        return await PostAsync("/v1/batches",
            JsonContent.Create(new { input_file_id = file, endpoint = "/v1/chat/completions", completion_window = "24h" }));

        async Task<string> PostAsync(string path, HttpContent content)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = content };
            request.Headers.Authorization = new("Bearer", _keys[user]);
            using var answer = await Router.Client.SendAsync(request);
            return (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString()!;
        }
    }
}
