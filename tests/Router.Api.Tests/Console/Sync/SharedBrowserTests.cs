using Mesh.Testing;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Sync;

[Trait("Suite", "Full")]
public sealed class SharedBrowserTests(Browser browser) : SyncTest(browser)
{
    public const string CountMessages = """
        async () => {
          let sum = 0;
          for (const { name } of (await indexedDB.databases()).filter(({ name }) => name.endsWith("chats"))) {
            const base = await new Promise(done => indexedDB.open(name).onsuccess = ({ target }) => done(target.result));
            sum += await new Promise(done => base.transaction("messages").objectStore("messages").count().onsuccess = ({ target }) => done(target.result));
            base.close();
          }
          return sum;
        }
        """;

    private const string CountUnsent = """
        async () => {
          const [{ transact }, { resultOf }] = await Promise.all([import("/console/conversations/tables.js"), import("/console/page/database.js")]);
          return transact("readonly", ({ outbox }) => resultOf(outbox.count()));
        }
        """;

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_next_person_sees_no_chat_or_draft_and_a_synced_copy_is_removed(bool isSynced)
    {
        var page = await BrowserAsync();
        await AskAsync(page, "Secret");
        if (isSynced)
        {
            // Earlier chats are sent after the dialog has closed, and a copy that the mesh lacks rightly stays.
            await TurnOnAsync(page);
            await Expect(page.Locator("#sync-dialog")).ToBeHiddenAsync();
            await Eventually.AnswersAsync(async () => await page.EvaluateAsync<int>(CountUnsent) == 0, "the mesh has the chat");
        }
        await Button(page, "New chat").ClickAsync();
        await Question(page).FillAsync("Half a secret");
        await SignInAsync(page, "bob");
        await Expect(page.Locator("#no-conversations")).ToHaveTextAsync("No chats yet.");
        await Expect(Question(page)).ToBeEmptyAsync();
        await Eventually.AnswersAsync(async () => await page.EvaluateAsync<int>(CountMessages) == (isSynced ? 0 : 2), "only a synced copy has gone");

        await SignInAsync(page, "ann");
        await Titles(page).ClickAsync();
        await Expect(Answers(page)).ToHaveTextAsync(Loop.Answer);
        await Button(page, "New chat").ClickAsync();
        await Expect(Question(page)).ToHaveValueAsync("Half a secret");
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_next_person_gets_no_setting_and_its_user_keeps_it(bool isOfEarlierRelease)
    {
        var page = await BrowserAsync();
        await AskAsync(page, "Hi");
        if (isOfEarlierRelease)
        {
            await page.EvaluateAsync("""
                () => Object.assign(localStorage, { "mesh.settings": JSON.stringify({ version: 2, system: "I am Ann.", model: "alpha" }), "mesh.instruments": true }) && null
                """);
        }
        else
        {
            await SetAsync(page, "System prompt", "I am Ann.");
            await page.Locator("#model").SelectOptionAsync("alpha");
            await Button(page, "Instruments").ClickAsync();
        }
        foreach (var user in new[] { "bob", "ann" })
        {
            await SignInAsync(page, user);
            var request = await AskAsync(page, "Who am I?");
            Assert.Equal(user == "ann", request.GetRawText().Contains("I am Ann.", StringComparison.Ordinal));
            Assert.Equal(user == "ann" ? "alpha" : "mesh", request.GetProperty("model").GetString());
            await Expect(page.Locator("#system")).ToHaveValueAsync(user == "ann" ? "I am Ann." : "");
            await Expect(page.Locator("#open-panel")).ToHaveAttributeAsync("aria-expanded", user == "ann" ? "true" : "false");
        }
    }

    [SkippableFact]
    public async Task The_chats_of_earlier_releases_go_to_the_first_user_and_to_nobody_else()
    {
        const string Store = """
            async png => {
              const open = (name, stores) => new Promise(done => Object.assign(indexedDB.open(name, 1), {
                onupgradeneeded: ({ target }) => stores.forEach(([store, keyPath]) => target.result.createObjectStore(store, { keyPath })),
                onsuccess: ({ target }) => done(target.result),
              }));
              const put = (base, store, ...row) => new Promise(done =>
                Object.assign(base.transaction(store, "readwrite"), { oncomplete: done }).objectStore(store).put(...row));
              const chats = await open("mesh.chats", [["heads", "id"], ["messages", null]]), images = await open("mesh.images", [["files", null]]);
              await put(chats, "heads", { id: "a", title: "Stored", at: 2, leaf: "2", images: ["i"] });
              await put(chats, "messages", { role: "user", content: "Look", key: "1", order: 1, images: [{ id: "i", name: "photo", size: 9 }] }, ["a", "1"]);
              await put(chats, "messages", { role: "assistant", content: "Nice", key: "2", parent: "1", order: 2, finish: "stop" }, ["a", "2"]);
              await put(images, "files", { blob: new Blob(["bytes"]), thumbnail: `data:image/png;base64,${png}` }, "i");
              localStorage["mesh.unsaved.b"] = JSON.stringify({ id: "b", title: "Rescued", at: 1, messages: [{ role: "user", content: "Hi" }] });
            }
            """;
        var page = await BrowserAsync(path: "console/page/base.css");
        foreach (var user in new[] { "ann", "bob", "ann" })
        {
            await page.GotoAsync($"{Host.Address}console/page/base.css");
            await page.EvaluateAsync(Store, Convert.ToBase64String(PngBytes));   // again, as a tab of that release would
            await SignInAsync(page, user);
            await Expect(page.Locator("#no-conversations")).ToHaveTextAsync(user == "ann" ? "" : "No chats yet.");
            if (user != "ann")
                continue;
            await Expect(Titles(page)).ToHaveTextAsync(["Stored", "Rescued"]);
            await Expect(Answers(page)).ToHaveTextAsync("Nice");
            await Expect(page.GetByAltText("photo")).ToHaveJSPropertyAsync("naturalWidth", 19);
        }
    }

    [SkippableFact]
    public async Task A_user_takes_over_the_local_chats_of_one_who_was_joined_to_them()
    {
        var page = await BrowserAsync("bob");
        await AskAsync(page, "His");
        var joined = await page.EvaluateAsync<string>("""async () => (await (await import("/console/page/user.js")).user).id""");
        await page.RouteAsync("**/mesh/me", route => route.FulfillAsync(
            new() { Json = new { id = "ann:1", ids = new[] { "ann:1", joined }, name = "ann", role = "user", credential = "ann" } }));
        await SignInAsync(page, "ann");
        await Expect(Answers(page)).ToHaveTextAsync(Loop.Answer);
        Assert.Equal(2, await page.EvaluateAsync<int>(CountMessages));
    }

    [SkippableFact]
    public async Task Each_chat_has_its_own_draft_and_files_also_after_a_reload()
    {
        var page = await OpenAsync();
        await AskAsync(page, "One");
        await Question(page).FillAsync("For one");
        await AttachAsync(page, "notes.txt", [.. "Buy milk"u8]);
        await Expect(page.Locator("#attached li")).ToHaveCountAsync(1);
        await Button(page, "New chat").ClickAsync();
        await Expect(Question(page)).ToBeEmptyAsync();
        await Expect(page.Locator("#attached li")).ToHaveCountAsync(0);
        await Question(page).FillAsync("For a new one");
        await AttachAsync(page, "photo", PngBytes);
        await Eventually.AnswersAsync(() => page.EvaluateAsync<bool>("""
            async () => {
              const { database, resultOf } = await import("/console/page/database.js"), { ownName } = await import("/console/page/spaces.js");
              return await database(ownName("drafts"), { files: null })("readonly", files => resultOf(files.count())) === 2;
            }
            """), "both drafts' files are stored");

        await page.ReloadAsync();
        await Expect(Question(page)).ToHaveValueAsync("For a new one");
        await Expect(page.GetByAltText("photo")).ToHaveJSPropertyAsync("naturalWidth", 19);
        await Titles(page).ClickAsync();
        await Expect(Question(page)).ToHaveValueAsync("For one");
        await Expect(page.Locator("#attached li")).ToContainTextAsync("notes.txt");
        await Question(page).PressAsync("Enter");
        await Expect(Questions(page)).ToHaveCountAsync(2);
        await EndAsync(page);
        await page.ReloadAsync();
        await Expect(page.Locator("#log .document")).ToHaveCountAsync(1);
        await Expect(Question(page)).ToBeEmptyAsync();
        await Expect(page.Locator("#attached li")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task On_a_phone_every_button_of_the_chat_has_44_pixels()
    {
        var page = await OpenAsync(width: 390);
        await AskAsync(page, "One");
        await EditQuestionAsync(page, "Two");
        await AttachAsync(page, "photo", PngBytes);
        await Expect(page.GetByAltText("photo")).ToBeVisibleAsync();
        await Button(page, "Chats").ClickAsync();
        Assert.Empty(await page.Locator(":is(#chat, #talks, header) button").EvaluateAllAsync<string[]>("""
            all => all.filter(one => one.checkVisibility() && Math.min(one.offsetWidth, one.offsetHeight) < 44).map(one => one.outerHTML)
            """));
        Assert.True(await page.EvaluateAsync<bool>("[...document.querySelectorAll('#log, #ask, #talks')].every(one => one.scrollWidth <= one.clientWidth)"));
    }
}
