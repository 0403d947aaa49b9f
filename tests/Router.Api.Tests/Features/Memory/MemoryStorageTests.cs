using Mesh.Store;
using Mesh.Testing;
using Router.Api.Tests.State;
using static Router.Api.Tests.Features.Memory.MemoryCalls;

namespace Router.Api.Tests.Features.Memory;

public sealed class MemoryStorageTests : IDisposable
{
    private const string Newer = "The billing service listens on port 9000.";

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_new_router_has_the_memories_for_its_first_question_and_sees_changes_at_once()
    {
        await using var first = await StartAsync(_store);
        var id = await first.Client.RememberAsync();
        await using var second = await StartAsync(_store);
        Assert.Equal(id, (await second.Client.ChatAsync()).Used);
        var newer = await first.Client.CallAsync(Memories, new { question = Question, correction = Newer });
        Assert.Equal((id, newer.Id), ((string?)newer.Json["replaced"]![0], (await second.Client.ChatAsync()).Used));
        Assert.DoesNotContain(Secret, _store.Text);
        await first.Client.ForgetAsync($"/{newer.Id}");
        Assert.Null((await second.Client.ChatAsync()).Used);
        Assert.DoesNotContain("billing", _store.Text);
    }

    [Fact]
    public async Task While_the_store_is_down_only_a_question_with_a_memory_gets_a_warning()
    {
        await using var router = await StartAsync(_store);
        await router.Client.RememberAsync();
        Assert.True(await router.Client.ChatAsync() is { Used: not null, Warning: null });
        _store.IsAway = true;
        Assert.True(await router.Client.ChatAsync() is { Used: null, Warning: "ignored: memories" });
        Assert.Null((await router.Client.ChatAsync("Why is the sky blue?")).Warning);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Another_router_finds_a_first_memory_by_itself()
    {
        await using RouterHost first = await StartAsync(_store), second = await StartAsync(_store);
        await second.Client.ChatAsync();
        var id = await first.Client.RememberAsync();
        await Signals.UntilAsync(async () => (await second.Client.ChatAsync()).Used == id);
    }

    [Fact]
    public async Task A_memory_that_cannot_be_stored_is_refused_and_the_old_one_is_still_used()
    {
        await using var router = await StartAsync(_store);
        var id = await router.Client.RememberAsync();
        _store.Before = isWrite => _ = isWrite ? throw new StateStoreException("It is full.") : 0;
        Assert.Equal("state_unavailable", await router.Client.PostAsJsonAsync(Memories, new { question = Question, correction = Newer }).CodeAsync(503));
        Assert.Equal(id, (await router.Client.ChatAsync()).Used);
    }

    [Fact]
    public async Task A_list_is_checked_whole_and_its_later_memories_replace_earlier_ones()
    {
        await using var router = await StartAsync(_store);
        var (client, good) = (router.Client, new { question = Question, correction = Correction });
        object[] bad = [good with { question = " " }, good with { correction = new('x', 4001) }, new { good.question }, new { good.question, good.correction, lable = "external" }];
        foreach (var one in bad)
            await client.PostAsJsonAsync(Memories, new { memories = new[] { good, one } }).CodeAsync(400);
        Assert.Empty(await client.ListAsync());

        var added = await client.CallAsync(Memories, new { memories = new[] { good, good with { correction = Newer }, new { question = "Who cooks?", correction = "Ann." } } });
        string[] ids = [.. added.Json["data"]!.AsArray().Select(memory => (string)memory!["id"]!)];
        Assert.Equal([ids[2]], await client.ListAsync("?limit=1"));
        Assert.Equal([ids[1]], await client.ListAsync($"?after={ids[2]}"));
        Assert.Equal([ids[1]], await client.ListAsync("?query=BILLING+port"));
        await client.DeleteAsync(Memories).CodeAsync(400);
        await client.DeleteAsync($"{Memories}?all=true&query=cooks").CodeAsync(400);
    }

    [Theory, InlineData(1, 999, 9, 999), InlineData(9, 90, 9, 999), InlineData(9, 999, 1, 999), InlineData(9, 999, 9, 90)]
    public async Task At_a_limit_a_memory_can_be_replaced_but_none_added(int perKey, int bytesPerKey, int inAll, int bytesInAll)
    {
        await using var router = await StartAsync(_store, new(perKey, bytesPerKey, inAll, bytesInAll));
        await router.Client.RememberAsync();
        Assert.Equal("memory_full", await router.Client.PostAsJsonAsync(Memories, new { question = "Who cooks?", correction = "Ann." }).CodeAsync(400));
        await router.Client.RememberAsync(Newer);
    }

    [Fact]
    public async Task A_halted_mesh_adds_nothing_but_deletes()
    {
        await using var router = await StartAsync(_store);
        var id = await router.Client.RememberAsync();
        await router.Node.HaltAsync("halt", default);
        Assert.Equal("mesh_halted", await router.Client.PostAsJsonAsync("/mesh/feedback", new { completion_id = "x", prompt = Question, correction = Newer }).CodeAsync(503));
        await router.Client.ForgetAsync($"/{id}");
        Assert.Empty(await router.Client.ListAsync());
    }
}
