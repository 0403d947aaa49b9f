using System.Text.RegularExpressions;
using Mesh.Testing;
using Microsoft.Playwright;
using Router.Api.Tests.Detached;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Sync;

/// <summary>Two users, each with a desktop and a phone. Its pictures are in <c>artifacts/screenshots</c>.</summary>
[Trait("Suite", "CI")]
public sealed class TwoUsersWalk(Browser browser) : SyncTest(browser)
{
    [SkippableFact]
    public async Task Chats_and_answers_follow_each_user_across_a_cut_connection_and_a_restart()
    {
        Forget("net::ERR_");
        var (annsDesk, bobsDesk) = (await BrowserAsync("ann"), await BrowserAsync("bob"));
        await using var mobile = new Network(Host.Address);
        var (annsPhone, bobsPhone) = (await SignInByPhoneAsync(mobile, "ann"), await BrowserAsync("bob", 390));
        foreach (var (desk, phone, question) in new[] { (annsDesk, annsPhone, "What do otters eat?"), (bobsDesk, bobsPhone, "How do I patch a tyre?") })
        {
            await AskAsync(desk, question);
            await TurnOnAsync(desk);
            await OpenOnlyChatAsync(phone, question);
        }

        await LoseConnectionInAnswerAsync(mobile, annsPhone, annsDesk);
        await RestartAsync();
        await AskAsync(bobsPhone, "And without glue?");
        await Expect(Questions(bobsDesk)).ToHaveTextAsync(["How do I patch a tyre?", "And without glue?"]);
        await AskAsync(annsDesk, "Do they sleep in water?");
        await Expect(Questions(annsPhone)).ToHaveTextAsync(["What do otters eat?", "And in winter?", "Do they sleep in water?"]);
        foreach (var (page, name) in new[] { (annsDesk, "ann-1400"), (annsPhone, "ann-390"), (bobsDesk, "bob-1400"), (bobsPhone, "bob-390") })
        {
            await EndAsync(page);
            await Expect(Titles(page)).ToHaveTextAsync([name.StartsWith('a') ? "What do otters eat?" : "How do I patch a tyre?"]);
            await Screenshots.TakeAsync(page, name);
        }
        await HandOverAsync(annsDesk);
    }

    private async Task<IPage> SignInByPhoneAsync(Network network, string user)
    {
        Forget("status of 401");
        var page = await OpenAsync(width: 390, height: 800, address: network.Address);
        await page.GetByLabel("Key or sign-in link").FillAsync(LinkOf(user));
        await Screenshots.TakeAsync(page, "sign-in-390");
        await Button(page, "Sign in").ClickAsync();
        await Expect(page.Locator("#pages a:visible")).ToHaveTextAsync(["Chat", "Documents", "Requests", "Memories"]);
        return page;
    }

    private static async Task OpenOnlyChatAsync(IPage phone, string title)
    {
        await Button(phone, "Chats").ClickAsync();
        await Expect(Titles(phone)).ToHaveTextAsync([title]);
        await Titles(phone).ClickAsync();
        await Expect(Questions(phone)).ToHaveTextAsync([title]);
    }

    /// <summary>The desktop reads the phone's answer to its end, and the phone catches up.</summary>
    private async Task LoseConnectionInAnswerAsync(Network network, IPage phone, IPage desk)
    {
        var (goOn, asked) = (Loop.Hold(), Loop.Requests.Count);
        await SendAsync(phone, "And in winter?");
        await Expect(Button(desk, "Stop")).ToBeVisibleAsync();
        network.Cut(isSilent: false);
        await Expect(phone.Locator("#failure")).ToContainTextAsync("cannot be reached");
        await Screenshots.TakeAsync(phone, "cut-390");
        goOn.SetResult();
        await Expect(Answers(desk)).ToHaveTextAsync([Loop.Answer, Loop.Answer]);
        network.Mend(Host.Address);
        await Expect(Answers(phone)).ToHaveTextAsync([Loop.Answer, Loop.Answer]);
        await Expect(phone.Locator("#failure")).ToBeEmptyAsync();
        Assert.Equal(asked + 1, Loop.Requests.Count);
    }

    /// <summary>Bob takes Ann's place at her desktop.</summary>
    private async Task HandOverAsync(IPage page)
    {
        await Question(page).FillAsync("A draft about otters");
        await Button(page, "Settings").ClickAsync();
        await Button(page, "Sign out").ClickAsync();
        await Expect(page.Locator("#sign-in")).ToBeVisibleAsync();
        await Eventually.AnswersAsync(async () => await page.EvaluateAsync<int>(SharedBrowserTests.CountMessages) == 0, "the browser's copy is gone");
        await page.GetByLabel("Key or sign-in link").FillAsync(LinkOf("bob"));
        await Screenshots.TakeAsync(page, "sign-in-1400");
        await Button(page, "Sign in").ClickAsync();
        await Expect(Titles(page)).ToHaveTextAsync(["How do I patch a tyre?"]);
        await Expect(Question(page)).ToBeEmptyAsync();
        await Expect(page.Locator("body")).Not.ToContainTextAsync(new Regex("otters"));
    }
}
