using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.Store;
using Mesh.Testing;
using Router.Api.Tests.Features.Memory;

namespace Router.Api.Tests.State;

public sealed class SqliteDatabaseTests
{
    [Fact]
    public async Task A_commit_waits_for_the_disk_and_only_the_owner_can_read_the_files()
    {
        using var store = new TestStore();
        Assert.Equal(2, await store.WriteAsync(sql => sql.Number($"PRAGMA synchronous"), default));
        foreach (var file in Directory.GetFiles(Path.Combine(store.Data, "nodes")))
            Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite), file);
    }

    [Fact]
    public async Task Deleted_text_that_a_reader_keeps_in_the_log_goes_when_the_reader_has_ended()
    {
        using var store = new TestStore();
        await store.ChangeAsync("INSERT INTO memories VALUES ('a', 'ann', 'PLUM-4711')");
        await store.SearchAsync(sql => sql.Query(
            $"SELECT id FROM memories", _ => store.ChangeAsync("DELETE FROM memories WHERE id = 'a'").GetAwaiter().GetResult()), default);
        Assert.True(store.IsInNeedOfCare);
        await store.MaintainAsync(isThorough: false, default);
        Assert.DoesNotContain("PLUM", store.Text);
    }

    /// <summary>Rows that move between pages leave copies behind, which SQLite's <c>secure_delete</c> does not reach.</summary>
    [Theory, InlineData(1, false), InlineData(2, true)]
    public async Task No_copy_of_an_erased_users_text_is_left_even_if_the_router_dies(int seed, bool dies)
    {
        var random = new Random(seed);
        using var store = new TestStore();
        await store.WriteAsync(sql =>
        {
            for (var i = 0; i < 4000; i++)
            {
                var owner = random.Next(4) == 0 ? "PLUM" : "pear";
                var (id, text) = ($"{random.Next()} {i}", string.Concat(Enumerable.Repeat(owner, random.Next(5, 200))));
                sql.Run($"INSERT INTO memories VALUES ({id}, {owner}, {text})");
                if (random.Next(3) == 0)
                    sql.Run($"DELETE FROM memories WHERE rowid = {random.Next(i)}");
            }
        }, default);
        await Record.ExceptionAsync(() => store.EraseAsync(async () =>
        {
            await store.ChangeAsync("DELETE FROM memories WHERE owner = 'PLUM'");
            store.IsAway = dies;
        }, default));
        if (dies)
            using (var next = new TestStore(store.Data))
                await next.MaintainAsync(isThorough: true, default);
        Assert.DoesNotContain("PLUM", store.Text);
    }

    [Fact]
    public async Task On_a_full_disk_reading_works_a_write_names_the_cause_and_all_recovers()
    {
        await using var router = await RouterHost.StartAsync();
        var (client, memory) = (router.Client, await router.Client.RememberAsync());
        var stored = (await client.CallAsync("/v1/responses", new { model = "mesh", input = "Hi" })).Id;
        await router.Store.ChangeAsync("PRAGMA max_page_count = 1");

        var large = new string('x', 60_000);
        var memories = Enumerable.Range(0, 9).Select(i => new { question = $"Who is in room {i}?", correction = large[..4000] });
        foreach (var (path, body) in new (string, object)[]
        {
            ("/mesh/feedback", new { completion_id = stored, vote = "up", answer = large }),
            ("/v1/responses", new { model = "mesh", input = "Hi", instructions = large[..9000] }),
            (MemoryCalls.Memories, new { memories }),
        })
            Assert.Contains("is full", $"{await RouterHost.ErrorAsync(await client.PostAsJsonAsync(path, body), 503)}");
        Assert.Equal(memory, (await client.ChatAsync()).Used);
        Assert.Equal([memory], await client.ListAsync());
        Assert.Contains("completed", await client.GetStringAsync($"/v1/responses/{stored}"));
        await client.GetStringAsync("/mesh/requests");
        Assert.Matches("Degraded.*is full", await client.GetStringAsync("/health"));
        Assert.Contains("is full", await FaultAsync());

        await router.Store.ChangeAsync("PRAGMA max_page_count = 1000000");
        await Signals.UntilAsync(async () => await FaultAsync() is null, "the status is well again");
        await client.CallAsync("/mesh/feedback", new { completion_id = stored, vote = "up", answer = large });

        async Task<string?> FaultAsync() => (string?)(await client.GetFromJsonAsync<JsonNode>("/mesh/status"))!["storage_fault"];
    }

    [Fact]
    public async Task A_damaged_database_is_left_as_it_is_and_named_and_questions_are_answered()
    {
        using var data = new TemporaryFolder();
        Directory.CreateDirectory(Path.Combine(data.Path, "nodes"));
        var file = data.Write(SqliteDatabase.FileName, new string('x', 9000));
        await using var router = await RouterHost.StartAsync(settings: $"--Mesh:Data={data.Path}");
        Assert.Contains("is damaged", $"{await RouterHost.ErrorAsync(await router.Client.GetAsync(MemoryCalls.Memories), 503)}");
        Assert.Equal("ignored: memories", (await router.Client.ChatAsync()).Warning);
        Assert.Equal(new string('x', 9000), await File.ReadAllTextAsync(file));
    }
}
