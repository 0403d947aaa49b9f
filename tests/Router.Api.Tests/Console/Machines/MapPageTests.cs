using Microsoft.Playwright;
using Router.Api.Tests.Admin;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Machines;

[Trait("Suite", "Full")]
public sealed class MapPageTests(Browser browser, ITestOutputHelper output) : ConsoleTest(browser)
{
    private Household? _house;

    public override async Task DisposeAsync()
    {
        await using (_house)
            await base.DisposeAsync();
    }

    [SkippableTheory]
    [InlineData(1400, ColorScheme.Light), InlineData(1400, ColorScheme.Dark)]
    [InlineData(390, ColorScheme.Light), InlineData(390, ColorScheme.Dark)]
    public async Task Machines_and_chains_are_drawn_and_only_a_request_moves_anything(int width, ColorScheme scheme)
    {
        var page = await ShowAsync(width, scheme);
        string[] hosts = [Environment.MachineName, "attic", "zoe"];
        await Expect(page.Locator("#map .host")).ToHaveTextAsync(hosts);
        await Expect(page.Locator("#joined .name")).ToHaveTextAsync(hosts);
        await Expect(page.Locator("#map .home .gauge")).ToHaveTextAsync(["RAM7.0 GB of 64 GB", "GPU3.0 GB of 24 GB"]);
        await Expect(page.Locator("#map ol li")).ToHaveTextAsync([$"{hosts[0]} layers 0–9 · 2.0 GB", "attic layers 10–31 · 2.0 GB"]);
        Assert.Equal(0, await MovingAsync(page));

        var (release, asking) = (_house!.Hold(), _house.AskAsync("big"));
        await Expect(page.Locator("#map .told")).ToHaveTextAsync($"Requests from apps to {hosts[0]}, attic.");
        Assert.Equal(3, await MovingAsync(page));   // into the home, out to attic, and along the chain
        await page.EmulateMediaAsync(new() { ReducedMotion = ReducedMotion.Reduce });
        Assert.Equal(0, await MovingAsync(page));
        await CheckAsync(page, "a request");
        Assert.Equal(0, await page.Locator("#machines").EvaluateAsync<int>("part => part.scrollWidth - part.clientWidth"));
        release.SetResult();
        await asking;
        await Expect(page.Locator("#map :is(.busy, .in, .out)")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task A_request_between_two_looks_is_seen_and_a_hidden_page_asks_nothing()
    {
        var page = await ShowAsync();
        await page.EvaluateAsync("""
            () => new MutationObserver(() => window.seen ||= Boolean(document.querySelector("[data-id='out joined:attic']")))
              .observe(document.querySelector("#map .wires"), { childList: true })
            """);
        var look = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await page.RouteAsync("**/mesh/map?*", look.SetResult, new() { Times = 1 });
        var held = await look.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await _house!.AskAsync("attic");
        await held.ContinueAsync();
        await page.WaitForFunctionAsync("() => window.seen");

        await page.Clock.InstallAsync();
        await page.ReloadAsync();
        await Expect(page.Locator("#map")).ToBeVisibleAsync();
        await page.EvaluateAsync("""
            () => {
              const real = fetch;
              window.asked = 0;
              window.fetch = (url, options) => (window.asked += /mesh\/ma/.test(url), real(url, options));
              Object.defineProperty(document, "hidden", { value: true });
              document.dispatchEvent(new Event("visibilitychange"));
            }
            """);
        await page.Clock.RunForAsync(60_000);
        Assert.Equal(0, await page.EvaluateAsync<int>("() => window.asked"));
    }

    [SkippableFact]
    public async Task A_thousand_machines_make_a_small_picture_and_a_chosen_one_is_found_in_the_table()
    {
        const string Markup = "<img src=x onerror=alert(1)>";
        var (page, router) = (await ShowAsync(), _house!.Router);
        await router.JoinAsync([.. Enumerable.Range(1, 1000).Select(i => new JoinedReplica($"m{i}", "alpha", true) { IsAway = i % 10 == 0 })]);
        router.Experts.Workers = [.. router.Experts.Workers, Household.Worker("far", Markup, "far")];
        router.Experts["m777"].Load.AddSessions(1);
        await Expect(page.Locator("#map .host")).ToContainTextAsync([Markup, "m777", "992 others"]);
        var (bytes, elements) = ((await router.Client.GetByteArrayAsync("/mesh/map")).Length, await page.Locator("#map *").CountAsync());
        output.WriteLine($"{bytes} bytes, {elements} elements");
        Assert.True(bytes < 10_000 && elements < 500);
        await CheckAsync(page, "a thousand machines");

        await page.Locator("#machine-state").SelectOptionAsync("away");
        await Button(page, "Find m777 in the table").PressAsync("Enter");
        await Expect(page.Locator("#joined [data-id='joined:m777']")).ToBeFocusedAsync();
        await Expect(page.Locator("#machine-pages .hint")).ToHaveTextAsync("751–800 of 1,004");
    }

    private static Task<int> MovingAsync(IPage page) =>
        page.Locator("#map").EvaluateAsync<int>("map => map.getAnimations({ subtree: true }).length");

    private async Task<IPage> ShowAsync(int width = 1400, ColorScheme scheme = ColorScheme.Light)
    {
        _house = await Household.StartAsync();
        var page = await OpenAsync(scheme, width, 900, new(_house.Router.Address, "#machines"));
        await Expect(page.Locator("#map")).ToBeVisibleAsync();
        return page;
    }
}
