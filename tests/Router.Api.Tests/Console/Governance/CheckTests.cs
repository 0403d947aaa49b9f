using System.Text.Json.Nodes;
using Mesh.Governance.Checks;
using Mesh.Governance.Members;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Governance;

[Trait("Suite", "Full")]
public sealed class CheckTests(Browser browser) : GovernanceTest(browser)
{
    private const string Markup = "<img src=x onerror=alert(1)>";
    private static readonly object Voters = new { kind = "set_voters", experts = new[] { "heron" } };

    private static readonly CheckReport Loss = CheckReport.Of(
        [new("mesh", [new("built-in", 40, 36, 35, 1), new("ours.csv", 20, 18, 2, 16)],
            [new($"What is {Markup}?", ["An image"], "An image.", Markup + new string('x', 250))], 41.5, 60)], []);

    [SkippableTheory, InlineData(390, ColorScheme.Light), InlineData(1400, ColorScheme.Dark)]
    public async Task An_approver_sees_the_progress_and_then_the_loss_before_the_vote(int width, ColorScheme scheme)
    {
        var page = await VisitAsync(scheme, width);
        await EnrollAsync(page, "bob", Role.Approver);
        var proposal = Governance.Propose("alice", Voters, "It is faster.");
        var card = page.Locator("#waiting .card");
        await page.RunAndWaitForRequestAsync(() => Task.Run(() => Governance.Report(proposal, Running(3))), request => request.Url.Contains("?wait="));
        await Expect(card.GetByRole(AriaRole.Progressbar, new() { Name = "The checks are running" })).ToBeVisibleAsync();
        Governance.Report(proposal, Running(9));
        await Expect(card).ToContainTextAsync("9 of 60");

        Governance.Report(proposal, Loss);
        await Expect(card.Locator(".badges")).ToContainTextAsync("clear loss");
        await Expect(card.Locator(".checks tbody :is(th, td)")).ToHaveTextAsync([
            "Right answers, built-in", "36 of 40", "35 of 40", "Right answers, ours.csv", "18 of 20", "2 of 20, a clear loss",
            "Right answers, all sets", "54 of 60", "37 of 60, a clear loss", "Speed", "41.5 tokens/s", "60 tokens/s"]);
        await Expect(card.GetByText($"What is {Markup}?")).ToBeVisibleAsync();
        await Expect(card.Locator("img")).ToHaveCountAsync(0);
        await Expect(card.Locator(".warning")).ToContainTextAsync("it will not take effect");
        await CheckAsync(page, "a loss");
        Assert.True(await page.Locator("html, #governance").EvaluateAllAsync<bool>("all => all.every(e => e.scrollWidth <= e.clientWidth)"));
    }

    [SkippableFact]
    public async Task Whether_a_proposal_accepts_a_loss_is_read_from_its_signed_text()
    {
        var page = await VisitAsync("bob", Role.Approver);
        lock (Governance.Proposals)
        {
            Governance.Propose("alice", Voters, "Signed.", acceptsLoss: true)["accepts_loss"] = false;
            Governance.Propose("alice", Voters, "Only claimed.")["accepts_loss"] = true;
        }
        await Expect(Button(page, "Approve")).ToHaveCountAsync(2);
        await Expect(page.Locator("#waiting .card", new() { HasText = "accepts a loss" }).Locator(".reason > p")).ToHaveTextAsync("Signed.");
    }

    [SkippableFact]
    public async Task The_form_offers_to_accept_a_loss_only_for_changes_that_are_checked()
    {
        var page = await VisitAsync("alice", Role.Deployer);
        var accept = page.GetByLabel("Accept a loss");
        await accept.CheckAsync();
        await page.Locator("#kind").SelectOptionAsync("remove_expert");
        await Expect(accept).ToBeHiddenAsync();
        await page.Locator("#kind").SelectOptionAsync("set_phase");
        await Expect(accept).Not.ToBeCheckedAsync();
        await page.Locator("#fields [name=phase]").FillAsync("0");
        await Expect(accept).ToBeHiddenAsync();
        await page.Locator("#fields [name=phase]").FillAsync("2");
        await accept.CheckAsync();
        await ProposeAsync(page);
        Assert.True(Taken("/proposals").Act.GetProperty("accepts_loss").GetBoolean());
        await Expect(accept).Not.ToBeCheckedAsync();
    }

    [SkippableFact]
    public async Task The_proposer_sees_the_checks_run_and_stop_the_change()
    {
        var page = await VisitAsync("alice", Role.Deployer);
        await page.Locator("#propose").GetByLabel("Experts per token (K)").FillAsync("2");
        await ProposeAsync(page);
        Assert.False(Taken("/proposals").Act.TryGetProperty("accepts_loss", out _));
        Governance.Report(Governance.Proposals[0], Running(9), "approved");
        await Expect(page.Locator("#sent p")).ToContainTextAsync(["waits for its checks", "9 of 60"]);

        Governance.Report(Governance.Proposals[0], Loss, "failed", $"{Loss.Summary} Nothing was changed.");
        await Expect(page.Locator("#sent")).ToContainTextAsync("it did not take effect. The checks show a clear loss.");
        var card = page.Locator("#ended .card");
        await Expect(card.Locator(".checks table")).ToBeVisibleAsync();
        await Expect(card.Locator(".changes")).ToContainTextAsync("routing.ensemble.k");
        await page.GetByRole(AriaRole.Link, new() { Name = "Show the proposal" }).ClickAsync();
        await Expect(card.GetByRole(AriaRole.Heading)).ToBeFocusedAsync();
        await CheckAsync(page, "a stopped change");
    }

    [SkippableFact]
    public async Task The_sets_are_listed_and_ended_proposals_say_what_they_changed()
    {
        var hash = new string('a', 64);
        Governance.CheckSets = [new { hash, name = Markup, questions = 20, member = "ada", added = 1_800_000_000 }];
        Governance.Propose("ada", new { kind = "add_checks", hash, name = Markup, questions = 20 }, "Ours.", "promoted");
        Governance.Propose("ada", new { kind = "remove_checks", hash }, "Outdated.");
        Governance.Propose("ada", Voters, "Better.", "promoted")["diff"] = JsonNode.Parse("""[{"path":"voters","after":["heron"]}]""");
        var page = await VisitAsync();
        await Expect(page.Locator("#check-sets tbody :is(th, td)")).ToContainTextAsync([Markup, "20", "ada"]);
        await Expect(page.Locator("#open h4")).ToHaveTextAsync($"Remove the set of checks {Markup} (aaaaaaaaaaaa)");
        await Expect(page.Locator("#ended h4").Last).ToHaveTextAsync($"Add 20 checks as the set {Markup}");
        await Expect(page.Locator("#ended .changes .after")).ToHaveTextAsync("added: heron");
    }

    private static CheckReport Running(int answered) =>
        CheckReport.Without(CheckStatus.Running, $"'mesh' has answered {answered} of 60 checks with the change.");

    private static async Task ProposeAsync(IPage page)
    {
        await page.Locator("#propose-reason").FillAsync("It is faster.");
        await Button(page, "Dry run").ClickAsync();
        await Button(page, "Sign and propose").ClickAsync();
        await Expect(page.Locator("#sent")).ToContainTextAsync("it is open");
    }
}
