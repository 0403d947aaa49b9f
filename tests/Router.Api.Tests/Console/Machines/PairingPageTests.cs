using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Playwright;
using Router.Api.Tests.Console.Governance;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Machines;

[Trait("Suite", "Full")]
public sealed class PairingPageTests : GovernanceTest
{
    private readonly FakeMachines _machines;

    public PairingPageTests(Browser browser) : base(browser) => _machines = new(Governance);

    protected override void Map(WebApplication app)
    {
        base.Map(app);
        _machines.Map(app);
    }

    [SkippableFact]
    public async Task An_admin_opens_the_mesh_and_answers_each_knock_with_one_click()
    {
        var page = await VisitAsync("ada", Role.Admin);
        await page.GetByRole(AriaRole.Link, new() { Name = "Machines", Exact = true }).ClickAsync();
        await Button(page, "Open to this network").ClickAsync();
        await Expect(page.Locator("#lan-state")).ToContainTextAsync("mesh join");
        KnockView[] knocks = [KnockOf("sam", "012345"), KnockOf("kim", "222222"), KnockOf("tom", "333333"), KnockOf("eve", "444444")];
        _machines.Pairing = _machines.Pairing with { Knocks = knocks };
        await Expect(page.Locator("#knocks .digits")).ToHaveTextAsync(knocks.Select(knock => knock.Digits));
        await CheckAsync(page, "knocks");
        foreach (var label in (string[])["My own machine: sam", "Untrusted: kim", "Untrusted, may ask: tom", "Refuse: eve"])
        {
            await page.GetByLabel(label).ClickAsync();
            await Expect(page.GetByLabel(label)).ToHaveCountAsync(0);
        }
        Assert.Equal(
            [(knocks[0].Key, true, false), (knocks[1].Key, false, false), (knocks[2].Key, false, true)],
            _machines.Invitations.Select(signed => (signed.Act.Key, signed.Act.Own, signed.Act.MayAsk)));
        await Expect(page.Locator("#pairing-told")).ToHaveTextAsync("eve is refused.");
        await Screenshots.TakeAsync(page, "machines-pairing");
        await Button(page, "Close to this network").ClickAsync();
        await Expect(page.Locator("#lan-state")).ToContainTextAsync("not announced");
        await Expect(page.Locator("#pairing-told")).ToBeEmptyAsync();
    }

    [SkippableFact]
    public async Task Others_see_a_knock_as_text_with_its_command()
    {
        var page = await VisitAsync("ben", Role.Oncall);
        _machines.Pairing = _machines.Pairing with { Lan = true, Knocks = [KnockOf("sam", "012345") with { Machine = "<b>sam</b>" }] };
        await page.GetByRole(AriaRole.Link, new() { Name = "Machines", Exact = true }).ClickAsync();
        await Expect(page.Locator("#knocks code")).ToHaveTextAsync(["mesh pair 012345 --own", "mesh pair 012345"]);
        await Expect(page.Locator("#knocks .who")).ToHaveTextAsync("<b>sam</b> at 192.0.2.7");
        await Expect(page.Locator("#lan")).ToBeHiddenAsync();
    }

    [SkippableFact]
    public async Task The_owner_confirms_without_a_key_in_the_browser()
    {
        var page = await VisitAsync();
        await page.RouteAsync(url => url.Contains("/governance/owner"), route => route.FulfillAsync(new() { Json = new { member = "ada" } }));
        _machines.Pairing = _machines.Pairing with { Lan = true, Knocks = [KnockOf("sam", "012345")] };
        await page.GetByRole(AriaRole.Link, new() { Name = "Machines", Exact = true }).ClickAsync();
        var sent = await page.RunAndWaitForRequestAsync(
            () => page.GetByLabel("My own machine: sam").ClickAsync(), "**/governance/owner/machines/invitations");
        Assert.Matches("\"member\":\"ada\".*\"own\":true}\n$", sent.PostData);
    }

    private static KnockView KnockOf(string machine, string digits)
    {
        using var key = SigningKey.Create(machine);
        return new(PairingDigits.NewNonce(), machine, key.Verifier.Text, "192.0.2.7", digits, 0);
    }
}
