using System.Collections.Concurrent;
using Mesh.Accounts.SignIn;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Router.Api.Features.SignIn;
using Router.Api.Tests.Features.Learning;
using Router.Api.Tests.Features.SignIn;
using Router.Api.Tests.State;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class CompanySignInTests(Browser browser, TestProvider provider) : ConsoleTest(browser), IClassFixture<TestProvider>
{
    private readonly TestStore _store = new();
    private readonly RunningClock _clock = new();
    private readonly List<RouterHost> _routers = [];

    public override async Task DisposeAsync()
    {
        foreach (var router in _routers)
            await router.DisposeAsync();
        _store.Dispose();
        await base.DisposeAsync();
    }

    [SkippableTheory, InlineData("console", "console-secret", 1400, ColorScheme.Light), InlineData("public", "", 390, ColorScheme.Dark)]
    public async Task A_person_signs_in_as_the_user_of_their_tokens_and_the_next_one_is_asked_who_they_are(
        string client, string secret, int width, ColorScheme scheme)
    {
        var router = await StartAsync($"--Mesh:Oidc:ClientId={client}", $"--Mesh:Oidc:ClientSecret={secret}");
        var page = await VisitAsync(new(router.Address, "#memories"), width, scheme);
        await Expect(Company(page)).ToBeFocusedAsync();
        await CheckAsync(page, "sign-in");
        await SignInAsync(page, "ann");
        await Expect(page.Locator("#memories")).ToContainTextAsync("None yet.");
        await Expect(page).ToHaveURLAsync($"{router.Address}#memories");
        var session = await SessionAsync(page);
        Assert.Equal(await AccessTokenTests.AskAsync(router, await provider.TokenAsync("ann")), await AccessTokenTests.AskAsync(router, session));
        Assert.DoesNotContain(await page.Context.CookiesAsync(), cookie => cookie.Name.Contains("AspNetCore"));
        Assert.DoesNotMatch($"{session[^64..]}|eyJ.*\\.eyJ", _store.Text);

        await Button(page, "Settings").ClickAsync();
        await Expect(page.Locator("#account")).ToContainTextAsync("ann@example.org Signed in as a user.");
        await Button(page, "Sign out").ClickAsync();
        await SignInAsync(page, "admin");
        await Expect(page.Locator("#pages a:visible")).ToHaveCountAsync(10);
        Assert.StartsWith("401", await AccessTokenTests.AskAsync(router, session));
    }

    [SkippableFact]
    public async Task A_failed_sign_in_says_why_and_waits_for_a_click()
    {
        var router = await StartAsync();
        var page = await VisitAsync(router.Address);
        var failure = page.Locator("#sign-in-failure");
        await provider.SetDownAsync(true);
        await Company(page).ClickAsync();
        await Expect(failure).ToContainTextAsync("provider is unavailable");
        await provider.SetDownAsync(false);
        _clock.Ahead += TimeSpan.FromSeconds(3);
        await SignInAsync(page, "");
        await Expect(failure).ToContainTextAsync("access_denied");
        await SignInAsync(page, "guest");
        await Expect(failure).ToContainTextAsync("'guest@example.org' has signed in, but may not use this mesh");

        var visited = new ConcurrentQueue<IResponse>();
        page.Response += (_, response) => visited.Enqueue(response);
        await SignInAsync(page, "ann");
        // The question box also shows while the page still trades its link.
        await Eventually.HoldsAsync(() => visited.Any(response => response.Ok && response.Url.Contains("/console/session")), "it is traded");
        await Expect(Question(page)).ToBeVisibleAsync();
        var back = visited.Single(response => response.Url.Contains(CodeFlow.ReturnPath));
        using var again = await router.Client.PostAsJsonAsync("/console/session", new { link = back.Headers["location"].Split('=')[1] });
        Assert.Equal(403, (int)again.StatusCode);
        using var stranger = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        foreach (var url in (string[])[back.Url, $"{router.Address}console/signed-in?state=x&code=y", $"{router.Address}console/signed-in"])
            Assert.StartsWith("../#sign-in-failed=The sign-in was", Uri.UnescapeDataString($"{(await stranger.GetAsync(url)).Headers.Location}"));
    }

    [SkippableFact]
    public async Task A_session_that_ends_leaves_the_draft_for_the_same_person()
    {
        var router = await StartAsync();
        var page = await VisitAsync(router.Address);
        await SignInAsync(page, "ann");
        await Question(page).FillAsync("Half a thought");
        _clock.Ahead += ConsoleSessions.Lifetime;
        await Expect(page.Locator("#sign-in-failure")).ToContainTextAsync("Your sign-in has ended");

        Forget("Another page");
        var before = await SessionAsync(page);
        var window = await page.RunAndWaitForPopupAsync(() => Company(page).ClickAsync());
        await Expect(Question(page)).ToBeVisibleAsync();
        await Expect(Question(page)).ToHaveValueAsync("Half a thought");
        Assert.NotEqual(before, await SessionAsync(page));
        await Eventually.HoldsAsync(() => window.IsClosed, "the window closes");
    }

    [SkippableTheory, InlineData("/", ""), InlineData("", "proxy_set_header X-Forwarded-Prefix /llm;")]
    public async Task A_sign_in_begins_at_one_router_and_ends_at_another_under_a_sub_path(string slash, string header)
    {
        var (one, two) = (await StartAsync(), await StartAsync());
        await using var nginx = Nginx.Start($$"""
            location /llm/ { proxy_pass http://{{one.Address.Authority}}{{slash}}; {{header}} }
            location /llm/console/signed-in { proxy_pass http://{{two.Address.Authority}}{{(slash == "" ? "" : CodeFlow.ReturnPath)}}; {{header}} }
            """);
        await nginx.ListeningAsync();
        var page = await VisitAsync(new(nginx.Address, "/llm/"));
        await SignInAsync(page, "ann");
        await Expect(page.Locator("#model option").Nth(1)).ToBeAttachedAsync();   // the page's scripts run
        await AskAsync(page, "Hi");
        var session = await SessionAsync(page, "/llm/");
        var restarted = await StartAsync();
        Assert.StartsWith("200", await AccessTokenTests.AskAsync(restarted, session));

        _store.IsAway = true;
        _clock.Ahead += ConsoleSessions.Recheck;
        Assert.StartsWith("200", await AccessTokenTests.AskAsync(restarted, session));
        Assert.StartsWith("503", await AccessTokenTests.AskAsync(two, session));
        _store.IsAway = false;
        await Button(page, "Settings").ClickAsync();
        await Button(page, "Sign out").ClickAsync();
        await Expect(Company(page)).ToBeVisibleAsync();
        _clock.Ahead += ConsoleSessions.Recheck;
        Assert.StartsWith("401", await AccessTokenTests.AskAsync(restarted, session));
    }

    private static ILocator Company(IPage page) => Button(page, "Sign in with your company account");

    private static Task<string> SessionAsync(IPage page, string prefix = "") => page.EvaluateAsync<string>($"JSON.parse(localStorage['mesh{prefix}.sign-in'])");

    private static async Task SignInAsync(IPage page, string account)
    {
        await Company(page).ClickAsync();
        await TestProvider.LogInAsync(page, account);
    }

    private async Task<RouterHost> StartAsync(params string[] settings)
    {
        _routers.Add(await provider.StartRouterAsync(
            Path.Combine(Data, $"{_routers.Count}"), _store, builder => builder.Services.AddSingleton<TimeProvider>(_clock), settings));
        return _routers[^1];
    }

    private async Task<IPage> VisitAsync(Uri console, int width = 1400, ColorScheme scheme = ColorScheme.Light)
    {
        Forget("Failed to load resource");
        Forget($"Outside asset: {provider.Address}");
        await provider.AllowAsync(new(console.GetLeftPart(UriPartial.Path)));
        return await OpenAsync(scheme, width, 800, console);
    }
}
