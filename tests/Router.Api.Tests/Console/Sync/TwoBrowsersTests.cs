using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Router.Api.Tests.Detached;
using Router.Api.Tests.State;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Sync;

[Trait("Suite", "Full")]
public sealed class TwoBrowsersTests(Browser browser) : SyncTest(browser)
{
    [SkippableFact]
    public async Task Chats_follow_their_user_with_their_files_once_that_is_turned_on()
    {
        var (desk, phone, bobs) = (await BrowserAsync(), await BrowserAsync(width: 390), await BrowserAsync("bob"));
        await AttachAsync(desk, "photo", PngBytes);
        await Expect(desk.GetByAltText("photo")).ToBeVisibleAsync();
        await AttachAsync(desk, "notes.txt", [.. "Buy milk"u8]);
        await AskAsync(desk, "One");
        await Button(desk, "Turn on sync").ClickAsync();
        await Expect(desk.GetByRole(AriaRole.Dialog)).ToContainTextAsync("Everybody who signs in as “ann”");
        await CheckAsync(desk, "the question about sync");
        Assert.Empty(await SyncingAsync());
        await Button(desk, "Turn on").ClickAsync();

        await Button(phone, "Chats").ClickAsync();
        await Titles(phone).ClickAsync();
        await Expect(phone.GetByAltText("photo")).ToHaveJSPropertyAsync("naturalWidth", 19);
        await Expect(phone.Locator("#log .document")).ToContainTextAsync("notes.txt");
        await desk.GetByLabel("Rename One").ClickAsync();
        await desk.GetByLabel("New name").FillAsync("<b>Mine</b>");
        await desk.Keyboard.PressAsync("Enter");
        await Expect(Titles(phone)).ToHaveTextAsync("<b>Mine</b>");
        await AskAsync(phone, "Two");
        await Expect(Questions(desk)).ToHaveTextAsync(["One", "Two"]);
        await CheckAsync(desk, "synced chats");
        await StateAsync(bobs, "Only in this browser");
        await Expect(Titles(bobs)).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task Somebody_else_with_the_same_key_is_told_and_keeps_their_earlier_chats_to_themselves()
    {
        var (mine, theirs) = (await BrowserAsync(), await BrowserAsync(width: 390));
        await AskAsync(theirs, "Private");
        await AskAsync(mine, "One");
        await TurnOnAsync(mine);
        await Expect(theirs.GetByRole(AriaRole.Dialog)).ToContainTextAsync("Everybody who signs in as “ann”");
        await Screenshots.TakeAsync(theirs, "earlier-chats-390");
        await Button(theirs, "Cancel").ClickAsync();
        Assert.False((await AskAsync(theirs, "Still private")).GetProperty("store").GetBoolean());
        await Button(theirs, "New chat").First.ClickAsync();
        Assert.False((await AskAsync(theirs, "Two")).TryGetProperty("store", out _));
        await StoredAsync("One", "Two");
        await Expect(Titles(theirs)).ToHaveCountAsync(3);
    }

    [SkippableFact]
    public async Task A_laptop_that_was_alone_merges_without_loss()
    {
        var (desk, laptop) = await TwoAsync();
        await CutAsync(laptop);
        await AskAsync(laptop, "Alone");
        await StateAsync(laptop, "Waiting for the mesh");
        await AskAsync(desk, "At home");
        await laptop.ReloadAsync();
        await Expect(Questions(laptop)).ToHaveTextAsync(["One", "Alone"]);
        await MendAsync(laptop);
        await StoredAsync("One", "Alone", "At home");
        foreach (var page in new[] { desk, laptop })
            await Expect(page.Locator(".you .versions button")).ToHaveCountAsync(2);
    }

    [SkippableFact]
    public async Task A_deletion_and_its_undo_follow_and_an_old_browser_brings_nothing_back()
    {
        var (desk, laptop) = await TwoAsync();
        await desk.GetByLabel("Delete One").ClickAsync();
        await Expect(Questions(laptop)).ToHaveCountAsync(0);
        await Button(desk, "Undo").ClickAsync();
        await Titles(laptop).ClickAsync();
        await Expect(Answers(laptop)).ToHaveTextAsync(Loop.Answer);

        await CutAsync(laptop);
        await desk.GetByLabel("Delete One").ClickAsync();
        await StoredAsync();
        await RestartAsync();
        await MendAsync(laptop);
        await Expect(Titles(laptop)).ToHaveCountAsync(0);
        await AskAsync(laptop, "Next");
        await StoredAsync("Next");
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_what_was_written_without_knowing_of_a_deletion_is_kept(bool isDeletedAtHome)
    {
        var (desk, laptop) = await TwoAsync();
        await CutAsync(laptop);
        await AskAsync(isDeletedAtHome ? laptop : desk, "Two");
        await (isDeletedAtHome ? desk : laptop).GetByLabel("Delete One").ClickAsync();
        await StoredAsync(isDeletedAtHome ? [] : ["One", "Two"]);
        await MendAsync(laptop);
        await Expect(laptop.Locator("#chats-told")).ToContainTextAsync("Only the new messages were kept.");
        await StoredAsync("Two");
        foreach (var page in new[] { desk, laptop })
        {
            await Titles(page).ClickAsync();
            await Expect(Questions(page)).ToHaveTextAsync(["Two"]);
        }
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_deletion_elsewhere_ends_the_running_answer_and_both_are_told(bool isSynced)
    {
        var desk = await BrowserAsync();
        await AskAsync(desk, "One");
        if (isSynced)
            await TurnOnAsync(desk);
        Loop.Hold();
        await SendAsync(desk, "Two");
        await Expect(Answers(desk).Nth(1)).Not.ToBeEmptyAsync();
        await Question(desk).FillAsync("Three");
        var other = isSynced ? await BrowserAsync() : await OpenTabAsync(desk);
        await Titles(other).ClickAsync();
        await Expect(Button(other, "Stop")).ToBeVisibleAsync();
        await other.GetByLabel("Delete One").ClickAsync();

        await Expect(other.Locator("#chats-deleted")).ToContainTextAsync("Its answer was stopped.");
        await Expect(desk.Locator("#failure")).ToContainTextAsync("“One” was deleted");
        await Expect(Question(desk)).ToHaveValueAsync("Three");
        await Loop.AbandonedAsync();
        var answers = Host.Services.GetServices<IUserData>().Single(data => data.Name == "answers");
        await Eventually.AnswersAsync(
            async () => (await answers.ListOwnersAsync(default)).Count + await Host.Store.CountAsync("answers") == 0, "the mesh has no answer");
        Loop.Before = null;
        Assert.Equal(1, (await AskAsync(desk, "Three")).GetProperty("messages").GetArrayLength());
        foreach (var page in new[] { desk, other })
            await Expect(Titles(page)).ToHaveTextAsync(["Three"]);
    }

    [SkippableFact]
    public async Task A_question_that_a_deletion_did_not_know_keeps_its_running_answer_in_both_browsers()
    {
        var (desk, laptop) = await TwoAsync();
        await CutAsync(laptop);
        var goOn = Loop.Hold();
        await SendAsync(desk, "Two");
        await Eventually.AnswersAsync(async () => (await Chats.ExportAsync(await SyncingAsync(), default)!.FirstAsync())
            .GetProperty("messages").GetArrayLength() == 4, "the mesh has the running answer");
        await laptop.GetByLabel("Delete One").ClickAsync();
        await MendAsync(laptop);
        await Expect(Questions(desk)).ToHaveTextAsync(["Two"]);
        await Expect(desk.Locator("#failure")).ToContainTextAsync("earlier messages of this chat were deleted");
        await Expect(laptop.Locator("#chats-told")).ToContainTextAsync("Only the new messages were kept.");
        goOn.SetResult();
        await StoredAsync("Two");
        foreach (var page in new[] { desk, laptop })
        {
            await page.ReloadAsync();
            await Titles(page).ClickAsync();
            await Expect(Questions(page)).ToHaveTextAsync(["Two"]);
            await Expect(Answers(page)).ToHaveTextAsync([Loop.Answer]);
        }
    }

    [SkippableFact]
    public async Task After_a_restore_the_browsers_bring_back_what_the_backup_lacks()
    {
        var (desk, laptop) = await TwoAsync();
        await RestartAsync(() => File.Copy(ChatFile, $"{ChatFile}.backup"));
        await CutAsync(laptop);
        await desk.GetByLabel("Delete One").ClickAsync();
        await AskAsync(desk, "Two");
        await StoredAsync("Two");

        await CutAsync(desk);
        await RestartAsync(() => File.Copy($"{ChatFile}.backup", ChatFile, overwrite: true));
        await MendAsync(laptop);
        // The numbers of changes pass the desk's cursor again.
        List<string> written = ["Three", "Four", "Five"];
        await Button(laptop, "New chat").ClickAsync();
        for (var i = 1; i <= written.Count; i++)
        {
            await AskAsync(laptop, written[i - 1]);
            await StoredAsync(["One", .. written[..i]]);
        }
        await MendAsync(desk);
        await StoredAsync(["Two", .. written]);
        foreach (var page in new[] { desk, laptop })
            await Expect(Titles(page)).ToHaveTextAsync(["Three", "Two"]);
    }

    [SkippableFact]
    public async Task After_the_meshs_copy_was_deleted_an_old_browser_asks_before_it_sends_its_chats()
    {
        var (_, laptop) = await TwoAsync();
        await CutAsync(laptop);
        await Chats.DeleteAsync(await SyncingAsync(), default);
        var phone = await BrowserAsync();
        await TurnOnAsync(phone);
        await MendAsync(laptop);
        await Expect(Button(laptop, "Sync 1 earlier chat")).ToBeVisibleAsync();
        await Button(laptop, "New chat").ClickAsync();
        await AskAsync(laptop, "Two");
        await StoredAsync("Two");
        await Button(laptop, "Sync 1 earlier chat").ClickAsync();
        await Button(laptop, "Sync them").ClickAsync();
        await Expect(Titles(phone)).ToHaveTextAsync(["Two", "One"]);
    }

    [SkippableFact]
    public async Task A_new_browser_searches_exports_and_keeps_chats_that_it_never_opened()
    {
        var desk = await BrowserAsync();
        await desk.EvaluateAsync("""
            () => {
              for (let i = 0; i < 260; i++) localStorage[`mesh.chat.${i}`] = JSON.stringify({ id: String(i), title: `Old ${i}`, at: i,
                messages: [{ role: "user", content: `word${i}.` }, { role: "assistant", content: "Yes", finish: "stop" }] });
            }
            """);
        await SignInAsync(desk, "ann");
        await TurnOnAsync(desk);
        await StoredAsync([.. Enumerable.Range(0, 260).Select(i => $"word{i}.")]);

        var laptop = await BrowserAsync(path: "console/page/base.css");
        await laptop.RouteAsync("**/mesh/chats/read", route => route.AbortAsync());
        await SignInAsync(laptop, "ann");
        await laptop.GetByLabel("Search chats").FillAsync("word7.");
        await Expect(laptop.Locator("#no-conversations")).ToContainTextAsync("not come from the mesh yet: 260 chats");
        await Button(laptop, "Export all").ClickAsync();
        await Expect(laptop.Locator("#chats-told")).ToContainTextAsync("not come from the mesh: 260");
        await MendAsync(laptop);
        await Button(laptop, "Turn off sync").ClickAsync();
        await Button(laptop, "Turn off and delete").ClickAsync();
        await StateAsync(desk, "Only in this browser");
        Assert.Empty(await SyncingAsync());
        await Expect(Titles(laptop)).ToHaveTextAsync(["Old 7"]);
        await Button(laptop, "Export all").ClickAsync();
        await Expect(laptop.Locator("#chats-told")).ToHaveTextAsync("Exported 260 chats.");
    }

    [SkippableFact]
    public async Task A_chat_for_which_the_mesh_has_no_room_stays_here_and_goes_once_there_is_some()
    {
        Limits = new(Chats: 1);
        var (desk, laptop) = await TwoAsync();
        await Button(desk, "New chat").ClickAsync();
        await AskAsync(desk, "Two");
        await StateAsync(desk, "No room on the mesh");
        await Expect(desk.Locator("#sync-fault")).ToContainTextAsync("Delete some");
        await laptop.GetByLabel("Delete One").ClickAsync();
        await StoredAsync("Two");
        await StateAsync(desk, "Synced");
    }

    [SkippableFact]
    public async Task An_answer_that_can_be_followed_is_synced_before_it_is_whole()
    {
        const string Save = """
            async fields => {
              const { list, load, save } = await import("/console/conversations/store.js"), chat = await load((await list())[0].id);
              Object.assign(chat.all.find(({ model }) => model === "slow") ?? chat.add({ role: "assistant", content: "", model: "slow" }), fields);
              await save(chat, { isQuiet: true });
            }
            """;
        const string Read = """
            async () => {
              const { list, load } = await import("/console/conversations/store.js"), { response, finish } = (await load((await list())[0].id)).all.at(-1);
              return `${response} ${finish}`;
            }
            """;
        var (desk, laptop) = await TwoAsync();
        await desk.EvaluateAsync(Save, new { });
        await desk.EvaluateAsync(Save, new { response = "resp_slow" });
        await Eventually.AnswersAsync(async () => await laptop.EvaluateAsync<string>(Read) == "resp_slow undefined", "the answer has begun");
        await laptop.EvaluateAsync(Save, new { content = "Done", finish = "length" });
        await Eventually.AnswersAsync(async () => await desk.EvaluateAsync<string>(Read) == "resp_slow length", "the answer has ended");
    }
}
