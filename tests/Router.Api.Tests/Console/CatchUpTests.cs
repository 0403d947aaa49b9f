using System.Text.RegularExpressions;
using Mesh.Features.Detached;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Router.Api.Tests.Detached;
using Router.Api.Tests.State;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

/// <summary>An answer goes on without the page, which catches up.</summary>
[Trait("Suite", "Full")]
public sealed class CatchUpTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task Answers_go_on_in_several_chats_and_are_deleted_at_the_router_once_they_are_read()
    {
        var (page, goOn) = (await OpenAsync(), Loop.Hold());
        for (var chat = 1; chat <= 4; chat++)
        {
            await BeginAsync(page, $"Chat {chat}");
            await Button(page, "New chat").ClickAsync();
            await Expect(Button(page, "Send")).ToBeVisibleAsync();
        }
        await Button(page, "Chat 4").ClickAsync();
        await Expect(Button(page, "Stop")).ToBeVisibleAsync();
        goOn.SetResult();
        for (var chat = 4; chat >= 1; chat--)
        {
            await Button(page, $"Chat {chat}").ClickAsync();
            await Expect(page.Locator(".question")).ToHaveTextAsync($"Chat {chat}");
            await ExpectWholeAsync(page);
        }
        Assert.Equal(4, Loop.Requests.Count);
        await NoAnswerIsLeftAsync();
        Assert.Equal(0, await Router.Store.CountAsync("answers"));
    }

    [SkippableFact]
    public async Task After_a_reload_the_answers_out_of_view_are_searched_and_exported_whole()
    {
        var (page, goOn) = (await OpenAsync(), Loop.Hold());
        for (var chat = 1; chat <= 3; chat++)
        {
            await BeginAsync(page, $"Chat {chat}");
            await Button(page, "New chat").ClickAsync();
        }
        await page.ReloadAsync();
        await page.RunAndWaitForDownloadAsync(() => Button(page, "Export all").ClickAsync());
        await Expect(page.Locator("#chats-told")).ToContainTextAsync("as far as they have come: 3.");
        goOn.SetResult();
        await page.GetByLabel("Search chats").FillAsync("friend");
        await Expect(page.Locator("#conversations .hint")).ToHaveCountAsync(3);
        var export = await page.RunAndWaitForDownloadAsync(() => Button(page, "Export all").ClickAsync());
        Assert.Equal(3, Regex.Count(await File.ReadAllTextAsync(await export.PathAsync()), Loop.Answer));
        await NoAnswerIsLeftAsync();
    }

    [SkippableFact]
    public async Task Deleting_a_chat_whose_answer_nobody_reads_ends_and_removes_it()
    {
        var page = await OpenAsync();
        Loop.Hold();
        for (var chat = 1; chat <= 4; chat++)
        {
            await BeginAsync(page, $"Chat {chat}");
            await Button(page, "New chat").ClickAsync();
        }
        await page.ReloadAsync();
        for (var chat = 1; chat <= 4; chat++)
        {
            await Button(page, $"Chat {chat}").HoverAsync();
            await Button(page, $"Delete Chat {chat}").ClickAsync();
            await Expect(page.Locator("#chats-deleted")).ToContainTextAsync($"Deleted “Chat {chat}”. Its answer was stopped.");
        }
        await NoAnswerIsLeftAsync();
        await page.ReloadAsync();
        await Expect(page.Locator("#no-conversations")).ToHaveTextAsync("No chats yet.");
    }

    [SkippableFact]
    public async Task A_continued_answer_goes_on_across_a_reload_and_a_second_tab_ends_with_the_same_text()
    {
        Loop.Hold();
        var page = await OpenAsync();
        await BeginAsync(page);
        await Button(page, "Stop").ClickAsync();
        var start = await Answers(page).TextContentAsync();
        var goOn = Loop.Hold();
        await Button(page, "Continue").ClickAsync();
        await Expect(Answers(page)).Not.ToHaveTextAsync(start!);
        await page.ReloadAsync();
        var tab = await OpenTabAsync(page);
        foreach (var one in new[] { page, tab })
            await Expect(Button(one, "Stop")).ToBeVisibleAsync();
        goOn.SetResult();
        foreach (var one in new[] { page, tab })
            await ExpectWholeAsync(one, start + Loop.Answer);
    }

    [SkippableFact]
    public async Task An_answer_that_has_no_token_yet_outlives_a_reload_and_Stop_in_another_tab_ends_it_in_both()
    {
        NeverBegin();
        var page = await OpenAsync();
        await page.RunAndWaitForResponseAsync(() => SendAsync(page, "Hi"), response => response.Headers.ContainsKey(DetachedAnswer.Header));
        var tab = await OpenTabAsync(page);
        await Expect(Button(tab, "Stop")).ToBeVisibleAsync();
        await page.ReloadAsync();
        await Expect(Button(page, "Stop")).ToBeVisibleAsync();
        await Button(tab, "Stop").ClickAsync();
        await Loop.AbandonedAsync();
        await Expect(page.Locator(".finish")).ToHaveTextAsync("Stopped");
        await Expect(Button(page, "Send")).ToBeVisibleAsync();

        void NeverBegin() => Loop.Before = (_, stop) => Task.Delay(Timeout.Infinite, stop);
    }

    [SkippableFact]
    public async Task Deleting_a_chat_out_of_view_stops_its_answer()
    {
        var page = await OpenAsync();
        Loop.Hold();
        await BeginAsync(page);
        await Button(page, "New chat").ClickAsync();
        await Titles(page).HoverAsync();
        await Button(page, "Delete Hi").ClickAsync();
        await Loop.AbandonedAsync();
        await Expect(Titles(page)).ToHaveCountAsync(0);
    }

    [SkippableTheory, InlineData(false, 390), InlineData(true, 1400)]
    public async Task The_page_says_that_the_router_cannot_be_reached_and_catches_up(bool isSilent, int width)
    {
        await using var network = new Network(Router.Address);
        var (page, goOn) = (await OpenAsync(network, width), Loop.Hold());
        await BeginAsync(page);
        network.Cut(isSilent);
        goOn.SetResult();
        await Expect(page.Locator("#failure")).ToContainTextAsync("cannot be reached");
        await Expect(page.Locator("#status-text")).ToContainTextAsync("cannot be reached");
        await CheckAsync(page, "unreachable");
        network.Mend(Router.Address);
        await ExpectWholeAsync(page);
    }

    [SkippableFact]
    public async Task Stop_without_a_network_cancels_once_that_is_back_and_the_meter_still_counts()
    {
        await using var network = new Network(Router.Address);
        var page = await OpenAsync(network);
        Loop.Hold();
        await BeginAsync(page);
        network.Cut(isSilent: false);
        await Expect(page.Locator("#failure")).ToContainTextAsync("cannot be reached");
        await page.RunAndWaitForRequestAsync(() => Button(page, "Stop").ClickAsync(), "**/v1/tokenize");
        await Expect(page.Locator(".finish")).ToHaveTextAsync("Stopped");
        await Expect(page.Locator("#failure")).ToBeEmptyAsync();
        await Expect(page.Locator("#meter-text")).ToHaveTextAsync(new Regex("^[1-9]"));
        Assert.False(Loop.Abandoned.Task.IsCompleted);
        network.Mend(Router.Address);
        await Loop.AbandonedAsync();
    }

    [SkippableTheory]
    [InlineData(true, "The router stopped before the answer was complete."), InlineData(false, "The router does not have this answer")]
    public async Task After_a_restart_the_text_so_far_stays_and_can_be_continued(bool isSynced, string told)
    {
        using var data = new TemporaryFolder();
        var loop = new ScriptedLoop();
        var first = await RouterHost.StartAsync(
            loop, null, $"--Mesh:Data={data.Path}/first", "--Mesh:Router:ShutdownGrace=00:00:00", RunningClock.Setting);
        await using var network = new Network(first.Address);
        await first.Client.PutAsJsonAsync("/mesh/chats", new { sync = isSynced }).JsonAsync();
        Forget("404");
        var page = await OpenAsync(network, 390);
        await Expect(page.Locator("#sync-state")).ToHaveTextAsync(isSynced ? "Synced" : "Only in this browser");
        loop.Hold();
        await BeginAsync(page);
        // The copy is the file as a loss of power leaves it: the answer runs, and nobody renews its claim.
        await first.Services.GetRequiredService<OwnAnswers>().FlushAsync(default);
        Directory.CreateDirectory($"{data.Path}/next/nodes");
        var copy = $"{data.Path}/next/{SqliteDatabase.FileName}";
        using (var file = new Sql(SqliteDatabase.Connect(Path.Combine(first.Store.Data, SqliteDatabase.FileName))))
            file.Run($"VACUUM INTO {copy}");
        network.Cut(isSilent: false);
        await first.DisposeAsync();
        await Expect(page.Locator("#failure")).ToContainTextAsync("cannot be reached");
        var start = await Answers(page).TextContentAsync();

        await using var next = await RouterHost.StartAsync(
            Loop, builder => builder.Services.AddSingleton(new AnswerLimits { ClaimLifetime = TimeSpan.FromSeconds(3) }),
            $"--Mesh:Data={data.Path}/next", RunningClock.Setting);
        network.Mend(next.Address);
        await Expect(page.Locator("#failure")).ToContainTextAsync(told);
        await Expect(Answers(page)).ToHaveTextAsync(start!);
        await Expect(Button(page, "Try again")).ToBeVisibleAsync();
        await page.Locator("#failure").GetByText("Continue").ClickAsync();
        await ExpectWholeAsync(page, start + Loop.Answer);
        await page.Context.CloseAsync();   // before the router, which it would go on asking
    }

    private static async Task BeginAsync(IPage page, string question = "Hi")
    {
        await SendAsync(page, question);
        var tokens = ScriptedWorkers.Tokenizer.Encode(new ScriptedLoop().Answer);
        await Expect(Answers(page)).ToHaveTextAsync(ScriptedWorkers.Tokenizer.Decode(tokens.AsSpan(0, 3)));
    }

    private Task NoAnswerIsLeftAsync() => Eventually.HoldsAsync(() => Router.Services.GetRequiredService<OwnAnswers>().ListOwners().Length == 0);

    private async Task ExpectWholeAsync(IPage page, string? text = null)
    {
        await Expect(page.Locator(".finish")).ToHaveTextAsync("Complete");
        await Expect(Answers(page)).ToHaveTextAsync(text ?? Loop.Answer);
        await Expect(page.Locator("#failure")).ToBeEmptyAsync();
        await Expect(Button(page, "Send")).ToBeVisibleAsync();
    }

    private Task<IPage> OpenAsync(Network network, int width = 1400)
    {
        Forget("net::ERR_");
        return OpenAsync(width: width, address: network.Address);
    }
}
