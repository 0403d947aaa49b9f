using System.Text.Json;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Governance;

[Trait("Suite", "Full")]
public sealed class ValueTests(Browser browser) : GovernanceTest(browser)
{
    [SkippableFact]
    public async Task Promotions_and_overrides_are_listed()
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        Governance.Labels = JsonSerializer.SerializeToNode(new
        {
            promotions = new[] { new { hash = new string('a', 64), purpose = "weather", until = now + 7200 } },
            overrides = new[] { new { id = "override/1", member = "ada", hash = new string('b', 64), reason = "<b>I read it.</b>", created = now, used = true } },
        })!.AsObject();
        var page = await VisitAsync();
        await Expect(page.Locator("#promotions")).ToContainTextAsync("Promoted for weather");
        await Expect(page.Locator("#overrides .bad")).ToHaveTextAsync("ada allowed a blocked text once: <b>I read it.</b>");
        await Expect(page.GetByText("No text is promoted")).ToBeHiddenAsync();
        await CheckAsync(page, "single values");
    }

    [SkippableFact]
    public async Task What_audits_have_shown_is_listed_and_how_an_expert_is_let_back_in()
    {
        Governance.Audits = JsonSerializer.SerializeToNode(new
        {
            reports = new[] { new { router = "router", created = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), heads = 1200, findings = new[] { new { expert = "beta", sessions = 3, positions = 40, breach = true } } } },
            breaches = new[] { new { expert = "beta", entry = "audits/router/1" } },
            rulings = new[] { new { entry = "ruling/1", time = 1_800_014_400_000, act = new { member = "ada", expert = "beta", answers = 40, outside = 3, verdict = "breach" } } },
        })!.AsObject();
        var page = await VisitAsync();
        await Expect(page.Locator("#breaches .bad")).ToHaveTextAsync("beta failed an audit: its answers do not match its declared model.");
        await Expect(page.Locator("#breaches code")).ToHaveTextAsync("mesh propose release beta --reason ...");
        await Expect(page.Locator("#audits tbody").First).ToContainTextAsync("1,200beta 3 (failed)");
        await Expect(page.Locator("#audits tbody").Last).ToContainTextAsync("betadoes not match its model3 of 40ada15 Jan 2027");
        await CheckAsync(page, "audits");
    }
}
