using Mesh.Contracts.Experts;
using Mesh.Features.Audits;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Router.Api.Tests.Admin;
using Router.Api.Tests.Console.Governance;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Machines;

/// <summary>The page of machines over a governance of the test's.</summary>
[Trait("Suite", "Full")]
public sealed class MachinePageTests : GovernanceTest
{
    private readonly FakeMachines _machines;

    public MachinePageTests(Browser browser) : base(browser) => _machines = new(Governance);

    protected override void Map(WebApplication app)
    {
        base.Map(app);
        _machines.Map(app);
    }

    [SkippableFact]
    public async Task The_stages_of_a_split_model_are_shown_with_their_machines_and_with_the_model()
    {
        var stage = new ChainStage("sam", true, new(4, 8), 3_000_000) { Offload = new("cpu", 0, 9, 0), ComputeMilliseconds = 3, LinkMilliseconds = 1 };
        Router.Experts["alpha"].Change(status => status with { Chain = new([new("worker-1", false, new(0, 4), 1), stage]) { Pause = "A stage is replaced." } });
        await Router.JoinAsync(new JoinedReplica("sam", IsOwn: true));
        var page = await ShowAsync(await OpenAsync());
        await Expect(Row(page, "sam")).ToContainTextAsync("alpha layers 4–11 · 3.0 MB, CPU, 75% of a token's time, link 25% · Answers are waiting: A stage is replaced.");
        await page.GetByRole(AriaRole.Link, new() { Name = "Models", Exact = true }).ClickAsync();
        await Expect(page.Locator("#model-rows")).ToContainTextAsync("layers 4–11 on sam: 3.0 MB, CPU, 75%");
    }

    [SkippableFact]
    public async Task Machines_are_listed_with_their_experts_and_whom_they_are_connected_to()
    {
        await Router.JoinAsync(
            new("sam.small", "alpha"), new("sam.large") { State = ExpertState.Unreachable, Reason = "It does not answer." }, new("attic", IsOwn: true) { IsAway = true });
        Router.Experts["sam.small"].Load.AddTokens(7);
        Router.Services.GetRequiredService<AuditStore>().Add(ExpertId.Parse("sam.small"), [new(0)], new(1, 1, 1, 1));
        _machines.Joined = [new("sam", false, ["sam.small", "sam.large"], "worker-1", "worker-2"), new("attic", true, ["attic"])];
        var page = await ShowAsync(await OpenAsync());
        await Expect(Row(page, "sam").Locator("th, td")).ToHaveTextAsync(
        [
            "samuntrusted", "readyvia worker-1, worker-2",
            "sam.small replica of alpha · Its machine is untrusted, so it answers only as 'sam.small'. Mesh__UntrustedReplicas=true lets it answer for 'alpha' "
                + "and read those prompts. · 20 tokens/s · 1 audit passedsam.large unreachable It does not answer.",
            "8 cores, 32 GBRyzen 7", "20 tokens/sprompt 200 tokens/s", "0", "100%7 tokens", "0 requests7 tokens", "–", "Revoke",
        ]);
        await Expect(Row(page, "attic").Locator("th, td")).ToHaveTextAsync(
            ["attictrusted", "away", "attic", "8 cores, 32 GBRyzen 7", "–", "0", "–", "0 requests0 tokens", "0 requests0 tokens", "Revoke"]);

        var button = page.GetByLabel("Revoke attic");
        await button.FocusAsync();
        _machines.Joined = [_machines.Joined[0], _machines.Joined[1] with { Gateways = ["worker-2"] }];
        await Router.JoinAsync(new JoinedReplica("attic", IsOwn: true));
        await Expect(Row(page, "attic")).ToContainTextAsync("worker-2");
        await Expect(button).ToBeFocusedAsync();
    }

    [SkippableFact]
    public async Task Gateways_are_named_by_their_computers_and_only_where_there_are_several()
    {
        await Router.JoinAsync(new JoinedReplica("sam"));
        Router.Experts.Workers = [Household.Worker("worker-1", "desktop", "here")];
        _machines.Joined = [new("sam", false, ["sam"], "worker-1", "worker-2")];
        var via = Row(await ShowAsync(await OpenAsync()), "sam").Locator(".gateways");
        await Expect(via).ToBeEmptyAsync();
        Router.Experts.Workers = [.. Router.Experts.Workers, Household.Worker("worker-2", "cellar", "there")];
        await Expect(via).ToHaveTextAsync("via desktop, cellar");
    }

    [SkippableFact]
    public async Task A_thousand_machines_are_paged_searched_and_sorted_and_a_row_that_moves_keeps_the_focus()
    {
        await Router.JoinAsync([.. Enumerable.Range(1, 1000).Select(i => new JoinedReplica($"m{i}", i > 100 ? "alpha" : null, IsOwn: true) { IsAway = i % 10 == 0 })]);
        var page = await ShowAsync(await OpenAsync());
        var (rows, range) = (page.Locator("#joined-machines tr"), page.Locator("#machine-pages .hint"));
        await Expect(rows).ToHaveCountAsync(50);
        await Button(page, "Last").PressAsync("Enter");
        await Expect(range).ToHaveTextAsync("1,001–1,001 of 1,001");
        await page.Locator("#machine-state").SelectOptionAsync("away");
        await Expect(range).ToHaveTextAsync("1–50 of 100");
        await page.Locator("#machine-search").FillAsync("m990");
        await Expect(rows.Locator(".name")).ToHaveTextAsync(["m990"]);
        await page.Locator("#machine-state").SelectOptionAsync("ready");
        await Expect(page.Locator("#no-machines")).ToHaveTextAsync("No machine matches.");

        await page.Locator("#machine-search").FillAsync("");
        await page.Locator("#machine-sort").SelectOptionAsync("share");
        var button = page.GetByLabel("Revoke m7", new() { Exact = true });
        await button.FocusAsync();
        Router.Experts["m7"].Load.AddTokens(9);
        await Expect(rows.First.Locator(".name")).ToHaveTextAsync("m7");
        await Expect(button).ToBeFocusedAsync();

        await page.GetByRole(AriaRole.Link, new() { Name = "Models", Exact = true }).ClickAsync();
        await Expect(page.Locator("#model-pages .hint")).ToHaveTextAsync("1–50 of 103");
        await Expect(page.Locator("#model-rows .replica")).ToHaveCountAsync(4);
        await page.GetByRole(AriaRole.Link, new() { Name = "811 of 901 replicas ready" }).ClickAsync();
        await Expect(page.Locator("#machine-search")).ToHaveValueAsync("alpha");
    }

    [SkippableFact]
    public async Task Where_nobody_governs_the_workers_are_listed_and_nobody_can_be_invited()
    {
        Router.Node.Configuration = null;
        var page = await OpenAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Machines", Exact = true }).ClickAsync();
        await Expect(page.Locator("#joined-machines .name")).ToHaveTextAsync(["worker-1"]);
        await Expect(page.Locator("#not-governed")).ToBeVisibleAsync();
        await Expect(page.Locator("#invite")).ToBeHiddenAsync();
    }

    [SkippableFact]
    public async Task The_list_is_not_called_empty_before_the_router_has_answered()
    {
        var page = await OpenAsync();
        await page.RouteAsync("**/mesh/machines?*", _ => { });   // never answered
        await page.GetByRole(AriaRole.Link, new() { Name = "Machines", Exact = true }).ClickAsync();
        await Expect(page.Locator("#machines-title")).ToBeVisibleAsync();
        Assert.False(await page.Locator("#no-machines").IsVisibleAsync());
    }

    [SkippableFact]
    public async Task A_machine_is_invited_by_a_token_that_joins()
    {
        var page = await ShowAsync(await VisitAsync("ada", Role.Admin));
        await page.GetByLabel("Machine name").FillAsync("sam");
        await page.GetByLabel("Token lifetime").SelectOptionAsync("7d");
        await page.GetByLabel("Trust").SelectOptionAsync("own");
        await page.GetByLabel("Machine name").PressAsync("Enter");
        await Button(page, "Copy the token").ClickAsync();
        await Expect(page.Locator("#announce")).ToHaveTextAsync("Copied.");
        var text = await page.EvaluateAsync<string>("navigator.clipboard.readText()");
        await Expect(page.Locator("#invited code").First).ToHaveTextAsync(text);

        var (token, invitation) = (JoinToken.Parse(text), Assert.Single(_machines.Invitations));
        Assert.Equal((FakeGovernance.Mesh, "sam", FakeMachines.Authority, invitation.Hash), (token.Mesh, token.Machine, token.Authority, token.Invitation));
        Assert.Equal(_machines.Gateways, token.Gateways);
        using var key = token.Key;
        var act = invitation.Act;
        Assert.Equal((key.Verifier.Text, "ada", true, 7 * 86_400), (act.Key, act.Member, act.Own, act.Expires - act.Created));

        await page.Locator("#announce").EvaluateAsync("told => told.textContent = ''");   // so that the second copy can be waited for
        await Button(page, "Copy the command with the token").ClickAsync();
        await Expect(page.Locator("#announce")).ToHaveTextAsync("Copied.");
        await Expect(page.Locator("#invitations li")).ToContainTextAsync("sam by ada, trusted · ");
        Assert.Equal($"mesh join {text} --models model.gguf", await page.EvaluateAsync<string>("navigator.clipboard.readText()"));
        await Button(page, "Hide the token").ClickAsync();
        await Expect(page.Locator("#invited")).ToBeEmptyAsync();
        await Expect(page.GetByLabel("Machine name")).ToBeFocusedAsync();
    }

    [SkippableFact]
    public async Task A_machine_cannot_take_the_name_of_an_expert()
    {
        await Router.PutAsync("poet", ExpertState.Ready);
        var page = await ShowAsync(await VisitAsync("ada", Role.Admin));
        await page.GetByLabel("Machine name").FillAsync("poet");
        await Button(page, "Invite").ClickAsync();
        await Expect(page.Locator("#invite-failure")).ToHaveTextAsync("The mesh already has an expert named 'poet'. Choose another name.");
        await page.GetByLabel("Machine name").FillAsync("mesh");
        await Expect(page.Locator("#invite-failure")).ToBeEmptyAsync();
        await Button(page, "Invite").ClickAsync();
        await Expect(page.Locator("#invite-failure")).ToHaveTextAsync("The mesh already has a model named 'mesh'. Choose another name.");
        Assert.Empty(_machines.Invitations);
    }

    [SkippableFact]
    public async Task A_token_is_shown_until_its_machine_has_joined()
    {
        var page = await ShowAsync(await VisitAsync("ada", Role.Admin));
        await page.GetByLabel("Machine name").FillAsync("sam");
        await Button(page, "Invite").ClickAsync();
        await Expect(Button(page, "Hide the token")).ToBeInViewportAsync();
        await Expect(page.Locator("#invitations")).ToContainTextAsync("sam");
        _machines.Joined = [new("sam", false, ["sam"], "worker-1")];
        await Expect(page.Locator("#invited")).ToBeEmptyAsync();
    }

    [SkippableFact]
    public async Task A_machine_is_revoked_after_a_question_and_with_a_reason()
    {
        _machines.Joined = [new("sam", false, ["sam"], "worker-1")];
        var page = await ShowAsync(await VisitAsync("olga", Role.Oncall));
        await page.GetByLabel("Revoke sam").ClickAsync();
        await Button(page, "Cancel").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToHaveCountAsync(0);
        await Expect(page.GetByLabel("Revoke sam")).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("Enter");
        var dialog = page.GetByRole(AriaRole.Dialog, new() { Name = "Revoke sam?" });
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Revoke" }).ClickAsync();   // without a reason nothing is sent
        await Expect(dialog.GetByLabel("Reason")).ToBeFocusedAsync();
        Assert.Empty(_machines.Revocations);
        await dialog.GetByLabel("Reason").FillAsync("Its owner left.");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Revoke" }).ClickAsync();
        await Expect(Row(page, "sam")).ToHaveCountAsync(0);
        await Expect(dialog).ToHaveCountAsync(0);
        var act = Assert.Single(_machines.Revocations).Act;
        Assert.Equal(("olga", "sam", "Its owner left."), (act.Member, act.Machine, act.Reason));
    }

    [SkippableFact]
    public async Task An_invitation_is_withdrawn()
    {
        var page = await ShowAsync(await VisitAsync("ada", Role.Admin));
        await page.GetByLabel("Machine name").FillAsync("sam");
        await Button(page, "Invite").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Withdraw the invitation of sam" }).ClickAsync();
        var dialog = page.GetByRole(AriaRole.Dialog, new() { Name = "Withdraw the invitation of sam?" });
        await dialog.GetByLabel("Reason").FillAsync("The token leaked.");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Withdraw" }).ClickAsync();
        await Expect(page.Locator("#invitations")).ToBeEmptyAsync();
        var act = Assert.Single(_machines.Revocations).Act;
        Assert.Equal(("ada", "sam", "The token leaked."), (act.Member, act.Machine, act.Reason));
    }

    [SkippableFact]
    public async Task An_untrusted_machine_can_be_invited_to_ask()
    {
        var page = await ShowAsync(await VisitAsync("ada", Role.Admin));
        await page.GetByLabel("Machine name").FillAsync("sam");
        await page.GetByLabel("Trust").SelectOptionAsync("may-ask");
        await Button(page, "Invite").ClickAsync();
        await Expect(Button(page, "Copy the token")).ToBeVisibleAsync();
        Assert.True(Assert.Single(_machines.Invitations).Act is { MayAsk: true, Own: false });
    }

    [SkippableFact]
    public async Task Without_an_enrolled_key_the_commands_are_shown()
    {
        _machines.Joined = [new("sam", false, ["sam"])];
        var page = await ShowAsync(await OpenAsync());
        await Expect(page.Locator("#invite-instead code")).ToHaveTextAsync("mesh invite --name ...");
        await page.GetByLabel("Machine name").FillAsync("attic");
        await page.GetByLabel("Token lifetime").SelectOptionAsync("15m");
        await page.GetByLabel("Trust").SelectOptionAsync("own");
        await Expect(page.Locator("#invite-instead code")).ToHaveTextAsync("mesh invite --name attic --expires 15m --own");
        await Expect(page.Locator("#invite-now")).ToBeHiddenAsync();
        await page.GetByLabel("Machine name").PressAsync("Enter");
        await page.GetByLabel("Revoke sam").ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Textbox).FillAsync("it's $(reboot)");
        await Expect(page.Locator("dialog[open] code")).ToHaveTextAsync("""mesh revoke sam --reason 'it'\''s $(reboot)'""");
        await Expect(page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Revoke", Exact = true })).ToBeHiddenAsync();
        Assert.Empty(_machines.Invitations);
    }

    [SkippableFact]
    public async Task A_refusal_is_told_in_governances_words_and_what_was_recorded_late_has_its_token()
    {
        _machines.Joined = [new("sam", false, ["sam"])];
        var page = await ShowAsync(await VisitAsync("ada", Role.Admin));
        await page.GetByLabel("Machine name").FillAsync("sam");
        await Button(page, "Invite").ClickAsync();
        await Expect(page.Locator("#invite-failure")).ToHaveTextAsync("A machine 'sam' is there.");
        await Expect(page.Locator("#invited")).ToBeEmptyAsync();
        _machines.Late = ("quorum_unavailable", "Recorded as entry 7.");
        await page.GetByLabel("Machine name").FillAsync("tom");
        await Button(page, "Invite").ClickAsync();
        await Expect(page.Locator("#invited .bad")).ToContainTextAsync("Recorded as entry 7.");
        Assert.Equal("tom", JoinToken.Parse((await page.Locator("#invited code").First.TextContentAsync())!).Machine);
        Forget("409");
        Forget("503");
    }

    [SkippableFact]
    public async Task Where_no_worker_is_a_gateway_the_page_says_which_setting_makes_one()
    {
        _machines.Gateways = [];
        var page = await ShowAsync(await VisitAsync("ada", Role.Admin));
        await Expect(page.Locator("#gateways code")).ToHaveTextAsync("Mesh__Gateway__Address=ADDRESS");
        await Expect(Button(page, "Invite")).ToBeDisabledAsync();
        _machines.Gateways = ["127.0.0.1:8443"];
        await Expect(page.Locator("#gateways")).ToHaveTextAsync("Machines connect to 127.0.0.1:8443. Only this machine can reach that address. Mesh__Gateway__Address changes it.");
        await Expect(Button(page, "Invite")).ToBeEnabledAsync();
    }

    [SkippableFact]
    public async Task Texts_of_others_stay_text()
    {
        const string Hostile = "<img src=x onerror=alert(1)>";
        await Router.JoinAsync(new JoinedReplica("sam") { State = ExpertState.Refused, Reason = Hostile, Computer = new(Hostile, 1, 1, [new(Hostile, Hostile, 1, 1, false)]) });
        _machines.Joined = [new(Hostile, false, [], Hostile), new("sam", false, ["sam"])];
        _machines.Gateways = [Hostile];
        var page = await ShowAsync(await OpenAsync());
        await Expect(Row(page, "sam").Locator(".hosts, .hardware")).ToContainTextAsync([Hostile, Hostile]);
        await Expect(page.Locator("#gateways")).ToContainTextAsync(Hostile);
        await page.Locator("#joined button").First.ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync(Hostile);
        Assert.Equal(0, await page.Locator("img, [onerror]").CountAsync());
    }

    public static TheoryData<int, int, ColorScheme> Views => AccessibilityTests.Views;

    [SkippableTheory, MemberData(nameof(Views))]
    public async Task No_state_of_the_page_has_a_violation(int width, int height, ColorScheme scheme)
    {
        await Router.JoinAsync(new("sam.small", "alpha"), new("sam.large") { IsAway = true });
        var page = await VisitAsync(scheme, width, height);
        await ShowAsync(page);
        await CheckAsync(page, "empty");
        await page.GetByRole(AriaRole.Link, new() { Name = "Governance", Exact = true }).First.ClickAsync();
        await EnrollAsync(page, "ada", Role.Admin);
        _machines.Joined = [new("sam", false, ["sam.small", "sam.large"], "worker-1"), new("a-machine-with-quite-a-long-name", true, ["a-machine-with-quite-a-long-name"])];
        await ShowAsync(page);
        await page.GetByLabel("Machine name").FillAsync("tom");
        await Button(page, "Invite").ClickAsync();
        await Expect(page.Locator("#invitations li")).ToBeVisibleAsync();
        await CheckAsync(page, "invited");
        Assert.Equal((0, 0), (await OverflowAsync("html"), await OverflowAsync("#machines")));
        await page.GetByLabel("Revoke sam").ClickAsync();
        await CheckAsync(page, "revoke");

        Task<int> OverflowAsync(string part) => page.Locator(part).EvaluateAsync<int>("part => part.scrollWidth - part.clientWidth");
    }

    private static ILocator Row(IPage page, string machine) => page.Locator($"#joined-machines [data-id='joined:{machine}']");

    /// <summary>Goes to the page and waits until governance has answered.</summary>
    private static async Task<IPage> ShowAsync(IPage page)
    {
        await page.GetByRole(AriaRole.Link, new() { Name = "Machines", Exact = true }).ClickAsync();
        await Expect(page.Locator("#gateways")).Not.ToBeEmptyAsync();
        return page;
    }
}
