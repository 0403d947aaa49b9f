using Mesh.Governance.Members;
using Mesh.Platform.Keys;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Governance;

[Trait("Suite", "Full")]
public sealed class MemberRightsTests(Browser browser) : GovernanceTest(browser)
{
    [SkippableFact]
    public async Task A_member_with_a_users_key_follows_a_link_through_the_sign_in_and_votes()
    {
        Forget("401");
        using var keys = new TemporaryKeys(ApiKeyRole.User);
        await using var router = await RouterHost.StartAsync(
            null, null, Map, RunningClock.Setting, $"--Mesh:Data={Data}/keyed", $"--Mesh:ApiKeysFile={keys.File}");
        var page = await OpenAsync(height: 900, address: new(router.Address, "#governance"));
        await page.GetByLabel("Key or sign-in link").FillAsync(keys.Key);
        await Button(page, "Sign in").ClickAsync();
        await EnrollAsync(page, "bob", Role.Approver);

        await page.GotoAsync($"{router.Address}");
        await Expect(page.Locator("#pages a:visible")).ToHaveTextAsync(["Chat", "Documents", "Requests", "Memories", "Governance"]);
        Governance.Propose("alice", new { kind = "set_ensemble", ensemble = new { k = 2 } }, "Less work a token.");
        await page.Locator("#pages [href='#governance']").ClickAsync();
        await Button(page, "Approve").ClickAsync();
        await Expect(page.Locator("#open .card")).ToContainTextAsync("You voted: approve.");
        await Expect(page.Locator("#propose")).ToBeVisibleAsync();
        await Expect(page.Locator("#halt")).ToBeHiddenAsync();
        await page.Context.CloseAsync();   // before the router, which it would go on asking
    }
}
