using System.Text.Json;
using Mesh.Features.Chats;
using Mesh.Features.Chats.Storage;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Chats;

public abstract class ChatStoreContract(PostgresServer? server) : DatabaseTest(server)
{
    private const string Ann = "ann:1", Bob = "bob:2";

    private readonly List<string> _forgotten = [];
    private ChatStore _store = null!;
    private bool _canForget = true;

    [SkippableFact]
    public async Task Nothing_is_stored_while_sync_is_off()
    {
        _store = new(await OpenAsync(), new(), ForgetAsync);
        Assert.True((await SendAsync(Ann, Chat("a", "1"))).Reset);
        Assert.False((await _store.AddImageAsync(Ann, "none", "a", 0, "i", [1], default)).IsOn);
        Assert.Empty(await (await OpenAsync()).OwnersAsync("chat_users"));
    }

    [SkippableFact]
    public async Task Messages_are_a_union_in_which_the_first_whole_one_and_the_last_title_win()
    {
        await StartAsync();
        await SendAsync(Ann, Chat("a", "1") with { Title = "Second", Renamed = 2, Messages = [Message("1"), Message("2", "begun", isWhole: false)] });
        await SendAsync(Ann, Chat("a") with { Title = "First", Renamed = 1, Messages = [Message("1", "other"), Message("2", "it's \0 😀"), Message("3")] });
        var before = await SendAsync(Ann, Chat("a") with { Messages = [Message("2", "late"), Message("3", "begun", isWhole: false)] });
        Assert.Equal(["1", "it's \0 😀", "3"], await TextsAsync(Ann, "a"));
        Assert.Equal("Second", Assert.Single(before.Chats).Title);
        Assert.Equal(before.Status, (await SendAsync(Ann, Chat("a", "1", "2"))).Status);
        Assert.Empty(await TextsAsync(Bob, "a"));
    }

    [SkippableFact]
    public async Task A_deleted_chat_stays_deleted_until_its_next_life()
    {
        await StartAsync();
        await SendAsync(Ann, Chat("a", "1"));
        await AddImageAsync(Ann, "a", 10);
        await SendAsync(Ann, new ChatWrite("a") { IsDeleted = true });
        await AddImageAsync(Ann, "a", 10);
        var stale = await SendAsync(Ann, Chat("a", "1", "2"));
        Assert.Equal((true, "", ChatLimits.RowBytes), (stale.Chats[0].Deleted, stale.Chats[0].Title, stale.Status.Bytes));

        await SendAsync(Ann, Chat("a", "2") with { Life = 1 });
        await SendAsync(Ann, new ChatWrite("a") { IsDeleted = true }, Chat("a", "1"));
        Assert.Equal(["2"], await TextsAsync(Ann, "a"));
    }

    [SkippableFact]
    public async Task A_deletion_spares_the_messages_that_its_browser_had_not_seen()
    {
        await StartAsync();
        var seen = (await SendAsync(Ann, Chat("a", "1"))).Chats[0].Change;
        await SendAsync(Ann, Chat("a", "own", "theirs"));
        var deletion = new ChatWrite("a") { IsDeleted = true, Seen = seen, Keys = ["own"] };
        Assert.Equal(1, (await SendAsync(Ann, deletion, deletion)).Chats[0].Life);
        Assert.Equal(["theirs"], await TextsAsync(Ann, "a"));
    }

    [SkippableFact]
    public async Task A_cursor_of_another_history_or_epoch_stores_nothing()
    {
        await StartAsync(new(Stamps: 2));
        var (_, epoch, first, _, _) = (await SendAsync(Ann, Chat("a", "1"))).Status;
        Assert.True((await _store.ExchangeAsync(Ann, epoch, "1-0000000000000000", [Chat("b", "1")], default)).Reset);
        Assert.True((await _store.ExchangeAsync(Ann, "other", first, [Chat("b", "1")], default)).Reset);
        Assert.Empty(await TextsAsync(Ann, "b"));
        await SendAsync(Ann, Chat("a", "2"));
        Assert.Single((await _store.ExchangeAsync(Ann, epoch, first, [], default)).Chats[0].Messages!);
        await SendAsync(Ann, Chat("a", "3"));
        Assert.True((await _store.ExchangeAsync(Ann, epoch, first, [], default)).Reset);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_cursor_misses_nothing_while_several_routers_write()
    {
        await StartAsync();
        var (_, epoch, cursor, _, _) = await _store.ReadStatusAsync(Ann, default);
        var writing = Task.WhenAll(Enumerable.Range(0, 4).Select(async router =>
        {
            using var own = new ChatStore(await OpenAsync(), new(), ForgetAsync);
            for (var i = 0; i < 15; i++)
                await own.ExchangeAsync(Ann, epoch, null, [Chat($"chat{i % 3}", $"{router}-{i}")], default);
        }));
        List<string> seen = [];
        for (var isLast = false; !isLast;)
        {
            isLast = writing.IsCompleted;
            var changes = await _store.ExchangeAsync(Ann, epoch, cursor, [], default);
            seen.AddRange(changes.Chats.SelectMany(chat => chat.Messages!).Select(TextOf));
            cursor = changes.Status.Cursor;
        }
        await writing;
        Assert.Equal((60, 60), (seen.Count, seen.Distinct().Count()));
    }

    [SkippableTheory]
    [InlineData(1400, 9999, 9, "Your chats")]
    [InlineData(9999, 1400, 9, "All users")]
    [InlineData(9999, 9999, 2, "keeps 2")]
    public async Task What_does_not_fit_is_refused_until_a_chat_is_deleted(long user, long store, int chats, string why)
    {
        await StartAsync(new(user, store, Chats: chats));
        var full = await SendAsync(Ann, Chat("a", "1"), Chat("b", "1"), Chat("c", "1"));
        Assert.Equal(["a", "b"], full.Chats.Select(one => one.Id).Order());
        Assert.Contains(why, Assert.Single(full.Refused, refusal => refusal.Id == "c").Message);
        Assert.Empty((await SendAsync(Ann, Chat("c", "1"), new ChatWrite("a") { IsDeleted = true })).Refused);
    }

    [SkippableFact]
    public async Task A_chat_the_images_and_the_marks_are_bounded_too()
    {
        await StartAsync(new(UserBytes: 2000, ChatBytes: 600, Rows: 2));
        Assert.Contains("Start a new one", (await SendAsync(Ann, Chat("a", "1", "2"))).Refused[0].Message);
        Assert.Contains("Your chats", await AddImageAsync(Ann, "a", 2000));
        await SendAsync(Ann, Chat("a", "1"), new ChatWrite("b") { IsDeleted = true });
        var marks = await SendAsync(Ann, new ChatWrite("c") { IsDeleted = true }, new ChatWrite("a") { IsDeleted = true });
        Assert.Equal("c", Assert.Single(marks.Refused).Id);
    }

    [SkippableFact]
    public async Task An_admin_exports_and_deletes_one_users_chats_and_sync_then_starts_a_new_epoch()
    {
        var data = await StartAsync();
        var large = Message("1", new('x', 1_100_000));
        var before = await SendAsync(Ann, Chat("a") with { Messages = [large] }, Chat("b") with { Messages = [large] }, Chat("c") with { Messages = [large] });
        await SendAsync(Bob, Chat("a", "his"));
        await AddImageAsync(Ann, "a", 3);
        var items = await data.ExportAsync([Ann], default).ToListAsync();
        Assert.Equal(["a", "b", "c"], items.SkipLast(1).Select(item => item.GetProperty("id").GetString()).Order());
        Assert.Equal(3, items[^1].GetProperty("data").GetBytesFromBase64().Length);

        Assert.Null(await _store.TurnOffAsync(Ann, "0-old", default));
        Assert.Equal(3, await data.DeleteAsync([Ann], default));
        Assert.Equal([Bob], await (await OpenAsync()).OwnersAsync("chat_users"));
        await _store.TurnOnAsync(Ann, default);
        Assert.True((await _store.ExchangeAsync(Ann, before.Status.Epoch, null, [Chat("a", "1")], default)).Reset);
        Assert.Empty(await data.ExportAsync([Ann], default).ToListAsync());
        Assert.Equal(["his"], await TextsAsync(Bob, "a"));
    }

    [SkippableFact]
    public async Task After_a_join_the_target_gets_the_moved_chats_as_a_change()
    {
        var data = await StartAsync();
        var before = (await SendAsync(Ann, Chat("both", "1", "2"), new ChatWrite("deleted") { IsDeleted = true })).Status;
        await SendAsync(Bob, Chat("both", "2", "3"), Chat("his", "4"), Chat("deleted", "5"));
        await AddImageAsync(Bob, "his", 3);
        await data.MoveAsync(Bob, Ann, default);
        await data.MoveAsync(Bob, Ann, default);
        var changes = await _store.ExchangeAsync(Ann, before.Epoch, before.Cursor, [], default);
        Assert.Equal(["3", "4", "5"], changes.Chats.SelectMany(chat => chat.Messages!).Select(TextOf).Order());
        Assert.Equal([Ann], await (await OpenAsync()).OwnersAsync("chat_users"));

        await data.MoveAsync(Ann, "new:3", default);
        Assert.Equal(["1", "2", "3"], await TextsAsync("new:3", "both"));
        Assert.NotNull(await _store.ReadAsync("new:3", rows => rows.ReadImage("image"), default));
    }

    [SkippableFact]
    public async Task Answers_are_forgotten_before_their_messages_go_and_none_outlasts_its_question()
    {
        await StartAsync();
        var seen = (await SendAsync(Ann, Chat("a", "q1"))).Chats[0].Change;
        await SendAsync(Ann, Chat("a", "q2") with { Messages = [Answer("a1", "q1"), Answer("a1b", "a1"), Message("q2"), Answer("a2", "q2")] });
        var deletion = new ChatWrite("a") { IsDeleted = true, Seen = seen };
        _canForget = false;
        await Assert.ThrowsAsync<StateStoreException>(() => SendAsync(Ann, deletion));
        Assert.Equal(5, (await TextsAsync(Ann, "a")).Count());

        _canForget = true;
        await SendAsync(Ann, deletion);
        await SendAsync(Ann, deletion);
        Assert.Equal(["answer_a1", "answer_a1b", "chatcmpl-a1", "chatcmpl-a1b"], _forgotten.Order(StringComparer.Ordinal));
        Assert.Equal(["a2", "q2"], await TextsAsync(Ann, "a"));

        _forgotten.Clear();
        await SendAsync(Ann, Chat("b") with { Messages = [.. Enumerable.Range(0, 2100).Select(i => Answer($"b{i}", "q"))] });
        await _store.TurnOffAsync(Ann, null, default);
        Assert.Equal(2 * 2101, _forgotten.Distinct().Count());

        static NewMessage Answer(string key, string parent)
        {
            var json = JsonSerializer.Serialize(new { key, parent, role = "assistant", content = key, id = $"chatcmpl-{key}", response = $"answer_{key}" });
            return new(key, IsWhole: false, json, json.Length);
        }
    }

    private static NewMessage Message(string key, string? text = null, bool isWhole = true) =>
        JsonSerializer.Serialize(new { key, content = text ?? key }) switch { var json => new(key, isWhole, json, json.Length) };

    private static ChatWrite Chat(string id, params string[] keys) => new(id) { Title = id, Messages = [.. keys.Select(key => Message(key))] };

    private static string TextOf(JsonElement message) => message.GetProperty("content").GetString()!;

    private Task ForgetAsync(string owner, IReadOnlySet<string> answers, CancellationToken cancellationToken)
    {
        _forgotten.AddRange(_canForget ? answers : throw new StateStoreException("The answers cannot be deleted."));
        return Task.CompletedTask;
    }

    private async Task<ChatData> StartAsync(ChatLimits? limits = null)
    {
        _store = new(await OpenAsync(), limits ?? new(), ForgetAsync);
        await _store.TurnOnAsync(Ann, default);
        await _store.TurnOnAsync(Bob, default);
        return new(_store);
    }

    private async Task<ChatChanges> SendAsync(string owner, params ChatWrite[] writes) =>
        await _store.ExchangeAsync(owner, (await _store.ReadStatusAsync(owner, default)).Epoch, null, writes, default);

    private async Task<string?> AddImageAsync(string owner, string chat, int bytes) =>
        (await _store.AddImageAsync(owner, (await _store.ReadStatusAsync(owner, default)).Epoch!, chat, 0, "image", new byte[bytes], default)).Refusal;

    private async Task<IEnumerable<string>> TextsAsync(string owner, string id) =>
        (await _store.ReadAsync(owner, [(id, 0)], default)).SelectMany(chat => chat.Messages!).Select(TextOf);
}

public sealed class ChatFileTests() : ChatStoreContract(null);

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedChatTests(PostgresServer server) : ChatStoreContract(server)
{
    [SkippableFact]
    public async Task A_browser_that_waits_at_one_router_hears_of_a_change_at_another()
    {
        await using RouterHost one = await StartRouterAsync(), other = await StartRouterAsync();
        var waiting = await ChatRouteTests.BeginWaitAsync(one, "", "");
        using var turnedOn = await other.Client.PutAsync("/mesh/chats", JsonContent.Create(new { sync = true }));
        await waiting.WaitAsync(TimeSpan.FromSeconds(40));
        Assert.True((await waiting).Json.GetProperty("sync").GetBoolean());
    }
}
