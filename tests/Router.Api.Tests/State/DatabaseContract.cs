using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Memory;

namespace Router.Api.Tests.State;

public abstract class DatabaseContract(PostgresServer? server) : DatabaseTest(server)
{
    [SkippableFact]
    public async Task Every_table_declares_its_key_its_owner_and_its_expiry()
    {
        var database = await OpenAsync();
        var names = await database.TextsAsync(database.IsShared ? "SELECT tablename::text FROM pg_tables WHERE schemaname = 'public'"
            : "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'");
        Assert.Equal(names.Order(), Tables.All.Select(table => table.Name).Order());
        foreach (var table in Tables.All)
        {
            var columns = await database.TextsAsync(database.IsShared
                ? $"SELECT column_name::text FROM information_schema.columns WHERE table_schema = 'public' AND table_name = '{table.Name}'"
                : $"SELECT name FROM pragma_table_info('{table.Name}')");
            string?[] named = [.. table.Key.Split(", "), .. table.Sums, .. table.Owner.Export?.Split(", ") ?? [], table.Owner.Column, table.Expiry.Column];
            Assert.Empty(named.OfType<string>().Except(columns));
            Assert.False(columns.Contains("owner") && table.Owner.Column is null, $"{table.Name} has an owner, and does not say so.");
            Assert.False(table.HasText && table.Owner == Owner.Nobody, $"{table.Name} has text that no deletion reaches.");
            Assert.False(columns.Contains("expires") && table.Expiry == Expiry.Never, $"{table.Name} expires, and does not say so.");
            if (!database.IsShared && table.Owner.Column is null)
                Assert.Equal(table.Owner.IsInherited,
                    await database.CountAsync($"pragma_foreign_key_list('{table.Name}') WHERE on_delete = 'CASCADE'") > 0);
        }
    }

    [SkippableFact]
    public async Task A_write_is_whole_or_nothing()
    {
        var database = await OpenAsync();
        await Assert.ThrowsAsync<StateStoreException>(
            () => database.ChangeAsync("INSERT INTO imports VALUES ('a', 1); INSERT INTO imports VALUES ('a', 2)"));
        Assert.Equal(0, await database.CountAsync("imports WHERE name = 'a'"));
        await database.ChangeAsync("INSERT INTO imports VALUES ('a', 1)");
        Assert.Equal((1, null), (await (await OpenAsync()).CountAsync("imports WHERE name = 'a'"), database.Fault));
    }

    [SkippableFact]
    public async Task Routers_that_change_one_entry_lose_nothing_and_an_entry_expires()
    {
        var (time, first, second) = (new TestClock(DateTimeOffset.UtcNow), await OpenAsync(), await OpenAsync());
        SqlState[] states = [new(first, first.WithoutDapr, time), new(second, second.WithoutDapr, time)];
        await Task.WhenAll(Enumerable.Range(0, 8).Select(i =>
            states[i % 2].UpdateAsync<int[]>("list", list => [.. list ?? [], i], TimeProvider.System, default)));
        Assert.Equal(Enumerable.Range(0, 8), (await states[0].ReadAsync<int[]>("list", default)).Value!.Order());
        Assert.False(await states[1].TryWriteAsync<int[]>("list", [], "", default));

        await states[0].PutAsync("session", "a", TimeSpan.FromHours(1), default);
        Assert.Equal("a", (await states[1].ReadAsync<string>("session", default)).Value);
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal((null, ""), await states[1].ReadAsync<string>("session", default));
        using var housekeeping = new Housekeeping(first, new NoImport(), time, NullLogger<Housekeeping>.Instance);
        await housekeeping.StartAsync(default);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(await housekeeping.RunRoundAsync(TimeSpan.FromMinutes(2), default));
        Assert.Equal(["list"], await first.TextsAsync("SELECT name FROM entries"));
    }

    [SkippableFact]
    public async Task A_move_adds_up_counters_and_keeps_one_of_two_equal_rows()
    {
        var database = await OpenAsync();
        await database.ChangeAsync("""
            INSERT INTO request_days VALUES (1, 'a', NULL, TRUE, 1, 2, 3, 4), (1, 'b', NULL, FALSE, 1, 2, 3, 4), (2, 'a', 'k', TRUE, 1, 1, 1, 1);
            INSERT INTO tool_calls VALUES ('a', 'x', '', NULL, FALSE, NULL, 1), ('b', 'x', '', NULL, FALSE, NULL, 2), ('a', 'y', '', NULL, TRUE, 'o', 3)
            """);
        foreach (var table in new[] { Tables.RequestDays, Tables.ToolCalls })
            await table.MoveAsync(database, "a", "b", default);
        Assert.Equal(["b 1 8", "b 2 1"], await database.TextsAsync("SELECT owner || ' ' || day || ' ' || completion FROM request_days ORDER BY day"));
        Assert.Equal(["b x 2", "b y 3"], await database.TextsAsync("SELECT owner || ' ' || id || ' ' || expires FROM tool_calls ORDER BY id"));
    }

    [SkippableFact]
    public async Task A_backup_has_what_the_tables_declare()
    {
        var database = await OpenAsync();
        await database.ChangeAsync("""
            INSERT INTO tool_calls VALUES ('a', 'retry', '', NULL, FALSE, NULL, 1), ('a', 'waits', 'digest', NULL, TRUE, 'SECRET', 1);
            INSERT INTO request_days VALUES (1, 'a', NULL, TRUE, 1, 2, 3, 4);
            INSERT INTO chats VALUES ('a', 'c', 0, TRUE, 1, 1, 'Köln', 0, 0, NULL)
            """);
        await database.WriteAsync(sql => sql.Run($"INSERT INTO responses VALUES ('r', 'a', 1, 0, {new byte[] { 0, 255 }})"), default);
        using var restored = new TemporaryFolder();
        var copy = Path.Combine(Directory.CreateDirectory(Path.Combine(restored.Path, "nodes")).FullName, "mesh.db");
        if (Postgres is null)
            DatabaseBackup.OfFile(Path.Combine(Data.Path, SqliteDatabase.FileName), copy);
        else
            DatabaseBackup.OfServer(Postgres.ConnectionString, copy);

        using var store = new TestStore(restored.Path);
        Assert.Equal(["retry", "Köln", "00FF"], await store.TextsAsync(
            "SELECT id FROM tool_calls; SELECT title FROM chats WHERE deleted; SELECT hex(body) FROM responses; SELECT owner FROM request_days"));
        Assert.DoesNotContain("SECRET", store.Text);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Routers_that_store_memories_at_once_lose_nothing_and_the_largest_list_fits()
    {
        await using RouterHost first = await StartRouterAsync(), second = await StartRouterAsync();
        var ids = await Task.WhenAll(Enumerable.Range(100, 24).Select(i =>
            (i % 2 == 0 ? first : second).Client.RememberAsync($"Guest {i + 500}.", $"Who is in room {i}?")));
        Assert.Equal(ids.Order(), (await first.Client.ListAsync()).Order());
        var memories = Enumerable.Range(200, 160).Select(i => new { question = $"Who is in room {i}?", correction = new string('<', 4000) });
        await first.Client.CallAsync(MemoryCalls.Memories, new { memories });
        Assert.Equal(184, (await second.Client.ListAsync("?limit=1000")).Length);

        // A deletion that passes the routers' copies by.
        await Tables.Memories.DeleteAsync(first.Services.GetRequiredService<Database>(), $"id <> {ids[0]}", default);
        Assert.Equal([ids[0]], await second.Client.ListAsync());
    }

    private sealed class NoImport : IDatabaseImport
    {
        public bool IsDue => false;

        public void Run(Sql sql) => throw new InvalidOperationException();
    }
}

public sealed class SqliteContractTests() : DatabaseContract(null);

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class PostgresContractTests(PostgresServer server) : DatabaseContract(server);
