using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Router.Api.Tests.Features.Owner;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Owner;

[Trait("Suite", "Full")]
public sealed class KeyPageTests(Browser browser, OwnedRouter owned) : ConsoleTest(browser), IClassFixture<OwnedRouter>
{
    [SkippableFact]
    public async Task The_owner_creates_a_key_with_limits_and_changes_them()
    {
        var page = await SignInAsync();
        await page.GetByLabel("Key name").FillAsync("ann");
        await page.GetByRole(AriaRole.Checkbox, new() { Name = "alpha" }).CheckAsync();
        await page.GetByLabel("Tokens per day").FillAsync("200,000");
        await page.GetByLabel("Expires").FillAsync("2999-06-15");
        await Button(page, "Create key").ClickAsync();
        var row = Row(page, "ann");
        await Expect(row).ToContainTextAsync(new Regex("only alpha · expires 1[56] Jun 2999.*0 of 200,000 tokens today"));
        await Expect(page.GetByLabel("Tokens per day")).ToBeEmptyAsync();
        var before = owned.Keys.List().Single(key => key.Name == "ann").Limits;

        await Button(page, "Limits of the key ann").ClickAsync();
        await row.GetByLabel("Tokens per day").FillAsync("5000");
        var used = await UseAsync(await page.Locator("#new-key code").InnerTextAsync());
        await Expect(row).ToContainTextAsync($"{used} of 200,000 tokens today");
        await Expect(row.GetByLabel("Tokens per day")).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("Enter");
        await Expect(row).ToContainTextAsync($"{used} of 5,000 tokens today");
        await Expect(Button(page, "Limits of the key ann")).ToBeFocusedAsync();
        var after = owned.Keys.List().Single(key => key.Name == "ann").Limits;
        Assert.Equal((before.Expires, "alpha"), (after.Expires, Assert.Single(after.Models!)));

        await page.Keyboard.PressAsync("Enter");
        await row.GetByLabel("alpha").UncheckAsync();
        await row.GetByLabel("Tokens per day").ClearAsync();
        await row.GetByLabel("Expires").ClearAsync();
        await Button(page, "Save limits").ClickAsync();
        await Expect(row).ToContainTextAsync($"all models{used} tokens today");
    }

    [SkippableTheory, InlineData(1400), InlineData(390)]
    public async Task The_owner_gives_a_user_a_further_key_with_a_link_replaces_it_and_joins_exports_and_deletes_users(int width)
    {
        var (first, other) = (await AddAsync(new { name = $"dora{width}" }), await AddAsync(new { name = $"tablet{width}" }));
        await owned.SendAsync("POST /mesh/memories", new { question = "Who is on call?", correction = "Sam is." }, $"x-api-key: {first}");
        var page = await SignInAsync(width: width);
        await page.GetByLabel("Key name").FillAsync($"doras-phone{width}");
        await page.GetByLabel("Whose key").SelectOptionAsync(new SelectOptionValue { Label = $"dora{width}" });
        await Button(page, "Create key").ClickAsync();
        var lost = await page.Locator("#new-key code").InnerTextAsync();
        await Expect(page.Locator("#new-key samp")).ToHaveTextAsync($"{owned.Router.Address}#key={lost}");
        await Expect(page.GetByAltText("QR code")).ToHaveJSPropertyAsync("complete", true);

        await Button(page, $"Replace the key doras-phone{width}").ClickAsync();
        await Button(page, "Replace").ClickAsync();
        await Expect(page.Locator("#new-key code")).Not.ToHaveTextAsync(lost);
        Assert.Equal(401, await owned.StatusAsync("GET /mesh/memories", null, $"x-api-key: {lost}"));
        Assert.Contains("Sam is.", await MemoriesAsync(await page.Locator("#new-key code").InnerTextAsync()));

        await Button(page, $"Join tablet{width} to another user").ClickAsync();
        await page.GetByLabel("is the same person as").SelectOptionAsync(new SelectOptionValue { Label = $"dora{width}" });
        await CheckAsync(page, "users");
        await Screenshots.TakeAsync(page, $"keys-{width}");
        await Button(page, "Join").ClickAsync();
        await page.Locator("dialog[open]").GetByRole(AriaRole.Button, new() { Name = "Join" }).ClickAsync();
        await Expect(page.Locator("#user-list")).ToContainTextAsync($"key dora{width} · key tablet{width} · key doras-phone{width}");
        Assert.Contains("Sam is.", await MemoriesAsync(other));

        var download = await page.RunAndWaitForDownloadAsync(() => Button(page, $"Export the data of dora{width}").ClickAsync());
        Assert.Contains("Sam is.", await File.ReadAllTextAsync(await download.PathAsync()));
        await Button(page, $"Delete data of dora{width}").ClickAsync();
        await Button(page, "Delete").ClickAsync();
        await Expect(page.Locator("#outcome:visible")).ToContainTextAsync("Deleted the data");
        await Screenshots.TakeAsync(page, $"outcome-{width}");
        Assert.DoesNotContain("Sam is.", await MemoriesAsync(first));

        async Task<string> MemoriesAsync(string key) => $"{(await owned.SendAsync("GET /mesh/memories", null, $"x-api-key: {key}")).Body}";
    }

    [SkippableTheory, InlineData(1400), InlineData(390)]
    public async Task A_failure_far_down_a_list_shows_at_its_button_and_ends_with_the_page(int width)
    {
        for (var i = 0; i < 18; i++)
            await AddAsync(new { name = $"many{width}-{i}" });
        var page = await SignInAsync(width: width);
        var revoke = Button(page, $"Revoke the key many{width}-17");
        await page.RouteAsync("**/mesh/owner/keys?name=*", route => route.AbortAsync());
        await revoke.ClickAsync();
        await Button(page, "Revoke").ClickAsync();
        var note = page.Locator("#outcome:visible");
        await Expect(note).ToHaveTextAsync("The router cannot be reached.");
        await Expect(note).ToBeInViewportAsync(new() { Ratio = 1 });
        Assert.InRange((await revoke.BoundingBoxAsync())!.Y - (await note.BoundingBoxAsync())!.Y, -80, 80);
        await Screenshots.TakeAsync(page, $"outcome-failed-{width}");
        await page.EvaluateAsync("location.hash = 'chat'");
        await Expect(note).ToHaveCountAsync(0);
        await Expect(page.Locator("#keys")).Not.ToContainTextAsync("cannot be reached");
    }

    [SkippableFact]
    public async Task A_name_may_have_accents_but_may_not_be_taken_in_another_form_or_reserved()
    {
        var page = await SignInAsync();
        await CreateAsync("Jose\u0301");
        await Expect(Row(page, "Jos\u00e9")).ToBeVisibleAsync();
        var link = await page.Locator("#new-key samp").InnerTextAsync();
        foreach (var (name, told) in new[] { ("Jos\u00e9", "already exists"), ("local", "'local' itself"), ("mesh-governance", "ance' itself") })
        {
            await CreateAsync(name);
            await Expect(page.Locator(".key-form [role=alert]")).ToContainTextAsync(told);
        }
        var theirs = await OpenAsync(address: new(link));
        await Expect(theirs.Locator("#account-name")).ToHaveTextAsync("Jos\u00e9");
        await AskAsync(theirs, "Hola");
        await Expect(Answers(theirs)).ToHaveTextAsync("Hello there, dear friend.");
        var export = await page.RunAndWaitForDownloadAsync(() => Button(page, "Export the data of Jos\u00e9").ClickAsync());
        Assert.Contains("requests", await File.ReadAllTextAsync(await export.PathAsync()));

        async Task CreateAsync(string name)
        {
            await page.GetByLabel("Key name").FillAsync(name);
            await Button(page, "Create key").ClickAsync();
        }
    }

    [SkippableFact]
    public async Task A_wrong_limit_is_explained_beside_the_form_and_makes_no_key()
    {
        var page = await SignInAsync();
        var failure = page.Locator(".key-form [role=alert]");
        await page.GetByLabel("Key name").FillAsync("ben");
        (string, string)[] inputs =
            [("Tokens per day", "abc"), ("Tokens per day", "-5"), ("Tokens per day", "1.5"), ("Expires", "2001-01-01"), ("Expires", "<b>soon")];
        foreach (var (label, text) in inputs)
        {
            await page.GetByLabel(label).FillAsync(text);
            await Button(page, "Create key").ClickAsync();
            await Expect(failure).ToContainTextAsync($"'{text}' is not");
            await Expect(page.GetByLabel(label)).ToBeFocusedAsync();
            await page.GetByLabel(label).ClearAsync();
        }
        await page.Locator("#add-key select").SelectOptionAsync("admin");
        await page.GetByLabel("Tokens per day").FillAsync("9");
        await Button(page, "Create key").ClickAsync();
        await Expect(failure).ToContainTextAsync("cannot have both the role admin");
        Assert.DoesNotContain(owned.Keys.List(), key => key.Name == "ben");
    }

    [SkippableFact]
    public async Task The_owner_and_an_admin_see_and_download_all_usage_and_a_user_only_their_own()
    {
        var key = await AddAsync(new { name = "cleo" });
        var used = await UseAsync(key) + await UseAsync(key, "beta");
        await UseAsync(owned.UserKey);
        foreach (var page in (IPage[])[await SignInAsync(), await VisitAsync($"key={owned.AdminKey}", "keys")])
        {
            await Expect(page.Locator("#usage-rows")).ToContainTextAsync(new Regex("cleo.*phone"));
            Assert.Matches("(?s)cleo.*phone", await DownloadAsync(page));
        }

        var user = await VisitAsync($"key={key}", "keys");
        await Expect(user.Locator("#usage-rows tbody td:nth-child(2)")).ToHaveTextAsync(["cleo", "cleo"]);
        await Expect(user.Locator("#usage-rows tfoot td:nth-child(4)")).ToHaveTextAsync("2");
        await Expect(user.Locator("#usage")).ToContainTextAsync($"2 requests and {used} tokens");
        var csv = await DownloadAsync(user);
        Assert.True(csv.Contains("cleo") && !csv.Contains("phone"), csv);
        await user.Locator("#usage select").SelectOptionAsync("");
        await user.GetByLabel("Last day").FillAsync("2020-01-31");
        await Expect(user.Locator("#usage [role=alert]")).ToHaveTextAsync("The first day is after the last day.");
        await user.GetByLabel("First day").FillAsync("2020-01-01");
        await Expect(user.Locator("#usage")).ToContainTextAsync("No requests from 2020-01-01 to 2020-01-31");
        Assert.DoesNotContain("cleo", await DownloadAsync(user));
    }

    [SkippableFact]
    public async Task The_chat_starts_on_an_allowed_model_and_names_a_spent_budget_and_an_expired_key()
    {
        var key = await AddAsync(new { name = "dan", models = new List<string> { "alpha" }, tokens_per_day = 1 });
        var page = await VisitAsync($"key={key}", "chat");
        await Expect(page.Locator("#model option")).ToHaveTextAsync(["alpha"]);
        await AskAsync(page, "Hi");
        await Expect(Answers(page)).ToHaveTextAsync("Hello there, dear friend.");
        await AskAsync(page, "Again");
        await Expect(page.Locator("#failure p")).ToHaveTextAsync(new Regex(@"The budget resets at 00:00 UTC\.$"));
        Assert.Equal(404, await owned.StatusAsync("POST /v1/completions", new { model = "beta", prompt = "Hi" }, $"x-api-key: {key}"));
        await page.GetByRole(AriaRole.Link, new() { Name = "Requests", Exact = true }).ClickAsync();
        await Expect(page.Locator("#request-list summary")).ToContainTextAsync(
            ["refused · the key may not use this model", "refused · the day's tokens were used up"]);
        var owner = await SignInAsync();
        await Expect(Row(owner, "dan")).ToContainTextAsync("budget spent");

        Assert.Equal(204, await owned.StatusAsync("PUT /mesh/owner/keys/limits?name=dan", new { expires = "1s" }, owned.NewSession()));
        owned.Date.At += TimeSpan.FromSeconds(2);
        await Expect(Row(owner, "dan")).ToContainTextAsync("expired");
        await Expect(page.Locator("#sign-in-failure")).ToContainTextAsync("The API key 'dan' expired");
    }

    [SkippableTheory, InlineData(390, ColorScheme.Light), InlineData(1400, ColorScheme.Dark)]
    public async Task Limits_and_usage_are_accessible_and_fit_and_names_stay_text(int width, ColorScheme scheme)
    {
        var (name, gone) = ($"eve{width}", $"<b>{new string('m', 80)}</b>");
        await UseAsync(await AddAsync(new { name, models = new List<string> { "alpha", gone }, tokens_per_day = 1, expires = "30d" }));
        var page = await SignInAsync(scheme, width);
        await Expect(Row(page, name)).ToContainTextAsync($"only alpha, {gone}");
        await Button(page, $"Limits of the key {name}").ClickAsync();
        await Expect(Row(page, name).GetByLabel(gone)).ToBeCheckedAsync();
        await page.Locator("#usage select").SelectOptionAsync("");
        await Expect(page.Locator("#usage-rows")).ToContainTextAsync(name);
        await CheckAsync(page, "limits and usage");
        Assert.True(await page.Locator("html, #keys").EvaluateAllAsync<bool>("all => all.every(e => e.scrollWidth <= e.clientWidth)"));
    }

    /// <summary>The page shows today's tokens, so no day may end during a test.</summary>
    protected override Task<string[]> PrepareAsync()
    {
        owned.Date.At = DateTimeOffset.UtcNow;
        return base.PrepareAsync();
    }

    private static ILocator Row(IPage page, string name) => page.Locator($"#key-list [data-id={name}]");

    private static async Task<string> DownloadAsync(IPage page)
    {
        var download = await page.RunAndWaitForDownloadAsync(() => Button(page, "Download CSV").ClickAsync());
        Assert.Matches(@"^usage-[\d-]{21}\.csv$", download.SuggestedFilename);
        return await File.ReadAllTextAsync(await download.PathAsync());
    }

    private async Task<string> AddAsync(object key) =>
        $"{(await owned.SendAsync("POST /mesh/owner/keys", key, owned.NewSession())).Body.GetProperty("key")}";

    /// <returns>The tokens of one request with the key.</returns>
    private async Task<int> UseAsync(string key, string model = "alpha")
    {
        var request = new { model, messages = new[] { new { role = "user", content = "Hi" } } };
        var (status, body) = await owned.SendAsync("POST /v1/chat/completions", request, $"x-api-key: {key}");
        Assert.True(status == 200, $"{body}");
        return body.GetProperty("usage").GetProperty("total_tokens").GetInt32();
    }

    private Task<IPage> SignInAsync(ColorScheme scheme = ColorScheme.Light, int width = 1400) =>
        VisitAsync($"owner={owned.NewLink()}", "keys", scheme, width);

    private async Task<IPage> VisitAsync(string fragment, string name, ColorScheme scheme = ColorScheme.Light, int width = 1400)
    {
        Forget("Failed to load resource");
        var page = await OpenAsync(scheme, width, 900, new($"{owned.Router.Address}#{fragment}"));
        await Expect(page.Locator("#status-text")).ToContainTextAsync("model");
        await page.EvaluateAsync("name => location.hash = name", name);
        return page;
    }
}
