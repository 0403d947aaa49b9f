using Mesh.Accounts.Keys;
using Mesh.Features.Documents.Files;
using Mesh.Features.Documents.Indexing;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Doors;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.State;
using static Router.Api.Tests.Features.Documents.CollectionCalls;

namespace Router.Api.Tests.Features.Documents;

/// <summary>What holds for files and collections on both databases.</summary>
/// <param name="server">Null: SQLite.</param>
public abstract class CollectionContract(PostgresServer? server) : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly List<RouterHost> _routers = [];
    private TestDatabase? _postgres;
    private string _admin = "", _ann = "", _bob = "";

    private ApiKeyFile Keys => new(Path.Combine(_data.Path, "api-keys"));

    public Task InitializeAsync()
    {
        (_admin, _ann, _bob) = (Keys.Add("lead", ApiKeyRole.Admin), Keys.Add("ann"), Keys.Add("bob"));
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        foreach (var router in _routers)
            await router.DisposeAsync();
    }

    public void Dispose()
    {
        _data.Dispose();
        GC.SuppressFinalize(this);
    }

    [SkippableFact]
    public async Task Nobody_finds_a_collection_until_it_is_shared_and_nobody_but_its_owner_changes_it()
    {
        var (router, other) = (await StartAsync(), await StartAsync());
        var id = await router.As(_ann).CollectAsync(("travel.txt", Trains));
        var file = Assert.Single(await router.Client.IdsAsync($"{Stores}/{id}/files"));
        await HiddenAsync(_bob);
        await HiddenAsync(_admin);

        Assert.Equal(["bob"], (await router.As(_ann).ShareAsync(id, false, "bob"))["mesh"]!["users"]!.AsArray().GetValues<string>());
        Assert.Equal([Trains], await other.As(_bob).FindAsync(id, "train refund"));
        Assert.Equal("ann", (string?)(await other.Client.JsonAsync(Stores))["data"]![0]!["mesh"]!["owner"]);
        Assert.Equal("collection_read_only", await other.Client.TryPutFileAsync(id, "a.txt", Leave).CodeAsync(403));
        Assert.Equal("collection_read_only", await other.Client.DeleteAsync($"{Stores}/{id}/files/{file}").CodeAsync(403));
        Assert.Equal("collection_read_only", await other.Client.DeleteAsync($"{Stores}/{id}").CodeAsync(403));
        Assert.Equal("collection_read_only",
            await other.Client.PutAsJsonAsync($"/mesh/collections/{id}/sharing", new { everybody = true }).CodeAsync(403));
        Assert.Equal("file_not_found", await other.Client.PostAsJsonAsync(Stores, new { file_ids = new[] { file } }).CodeAsync(404));
        await HiddenAsync(_admin);

        await router.As(_ann).ShareAsync(id, true);
        Assert.Equal([Trains], await other.As(_admin).FindAsync(id, "train refund"));
        await router.As(_ann).ShareAsync(id, false);
        await HiddenAsync(_bob);

        async Task HiddenAsync(string key)
        {
            var client = other.As(key);
            Assert.Empty(await client.IdsAsync(Stores));
            Assert.Empty(await client.IdsAsync("/v1/files"));
            await client.PostAsJsonAsync($"{Stores}/{id}/search", new { query = "trains" }).CodeAsync(404);
            foreach (var path in (string[])[$"{Stores}/{id}", $"{Stores}/{id}/files", $"{Stores}/{id}/files/{file}/content",
                $"/v1/files/{file}/content"])
                await client.GetAsync(path).CodeAsync(404);
        }
    }

    [SkippableFact]
    public async Task A_new_key_with_the_name_of_a_reader_reads_nothing_until_it_is_shared_anew()
    {
        var router = await StartAsync();
        var id = await router.As(_ann).CollectAsync(("travel.txt", Trains));
        await router.Client.ShareAsync(id, false, "bob");
        Assert.Equal("user_not_found",
            await router.Client.PutAsJsonAsync($"/mesh/collections/{id}/sharing", new { users = (string[])["bo"] }).CodeAsync(400));
        Keys.Revoke("bob");
        var next = Keys.Add("bob");
        router.Services.GetRequiredService<ApiKeys>().Reload();
        await router.Client.ShareAsync(id, false, "bob", "lead");
        await router.As(next).GetAsync($"{Stores}/{id}").CodeAsync(404);

        await router.As(_ann).ShareAsync(id, false);
        await router.Client.ShareAsync(id, false, "bob");
        Assert.Equal([Trains], await router.As(next).FindAsync(id, "trains"));
    }

    [SkippableFact]
    public async Task Everybody_is_not_an_untrusted_machine_whose_door_takes_its_own_large_files()
    {
        var router = await StartAsync();
        var id = await router.As(_ann).CollectAsync(("travel.txt", Trains));
        await router.Client.ShareAsync(id, true);
        await using var line = await DoorLine.StartAsync(router);
        await line.Client.PostAsJsonAsync($"{Stores}/{id}/search", new { query = "trains" }).CodeAsync(404);
        Assert.Equal([Leave], await line.Client.FindAsync(await line.Client.CollectAsync(("leave.txt", Leave)), "leave"));
        Assert.Equal(6 << 20, (int)(await JsonOfAsync(line.Client.TryUploadAsync("a.bin", new byte[6 << 20])))["bytes"]!);
    }

    [SkippableFact]
    public async Task A_backup_has_the_files_and_their_passages()
    {
        var router = await StartAsync();
        var id = await router.As(_ann).CollectAsync(("travel.txt", Trains));
        using var restored = new TemporaryFolder();
        var copy = Path.Combine(Directory.CreateDirectory(Path.Combine(restored.Path, "nodes")).FullName, "mesh.db");
        if (_postgres is null)
            DatabaseBackup.OfFile(Path.Combine(_data.Path, SqliteDatabase.FileName), copy);
        else
            DatabaseBackup.OfServer(_postgres.ConnectionString, copy);
        // With PostgreSQL, the router also moves the copy into a new database.
        await using var next = await RouterHost.StartAsync(settings: [$"--Mesh:Data={restored.Path}", $"--Mesh:ApiKeysFile={Keys.FilePath}",
            $"--Mesh:Database={(server is null ? null : await server.CreateAsync())?.ConnectionString}"]);
        Assert.Equal([Trains], await next.As(_ann).FindAsync(id, "trains"));
        Assert.Equal(Trains, await next.Client.GetStringAsync($"/v1/files/{(await next.Client.IdsAsync("/v1/files"))[0]}/content"));
    }

    [SkippableFact]
    public async Task A_file_that_is_removed_replaced_or_deleted_at_one_router_is_not_found_at_another()
    {
        var (router, other) = (await StartAsync(), await StartAsync());
        var id = await router.As(_ann).CollectAsync(("travel.txt", Trains), ("leave.txt", Leave));
        var kept = await router.Client.UploadAsync("more.txt", "Sick days need a note.");
        await router.Client.CallAsync($"{Stores}/{id}/files", new { file_id = kept });
        await router.Client.IndexedAsync(id);
        Assert.Equal(3, (await other.As(_ann).FindAsync(id, "days")).Length);

        var newer = await router.Client.PutFileAsync(id, "leave.txt", "Forty days.");
        Assert.Equal(newer, await router.Client.PutFileAsync(id, "leave.txt", "Forty days."));
        await router.Client.RemoveAsync($"/v1/files/{kept}");
        await router.Client.IndexedAsync(id);
        Assert.Equal(["Forty days.", Trains], await other.Client.FindAsync(id, "days"));

        await router.Client.RemoveAsync($"{Stores}/{id}/files/{newer}");
        Assert.Equal([Trains], await other.Client.FindAsync(id, "days"));
        await router.Client.RemoveAsync($"{Stores}/{id}");
        await other.Client.PostAsJsonAsync($"{Stores}/{id}/search", new { query = "days" }).CodeAsync(404);
        await AssertEmptyAsync(router);
    }

    [SkippableFact]
    public async Task A_large_file_comes_back_whole_and_is_stored_once_for_each_user()
    {
        var router = await StartAsync();
        var bytes = new byte[(5 << 20) + 17];
        new Random(1).NextBytes(bytes);
        var ids = new List<string>();
        foreach (var key in (string[])[_bob, _ann, _ann])
            ids.Add((string)(await JsonOfAsync(router.As(key).TryUploadAsync("Größe.bin", bytes)))["id"]!);
        Assert.Equal(2, await router.Database.CountAsync("contents"));
        await router.Client.RemoveAsync($"/v1/files/{ids[1]}");
        Assert.Equal(bytes, await router.Client.GetByteArrayAsync($"/v1/files/{ids[2]}/content"));
        await router.Client.RemoveAsync($"/v1/files/{ids[2]}");
        await router.As(_bob).RemoveAsync($"/v1/files/{ids[0]}");
        await router.Client.TryUploadAsync("a.bin", bytes, purpose: "fun").CodeAsync(400);
        await AssertEmptyAsync(router);
    }

    [SkippableFact]
    public async Task What_a_stopped_router_has_acknowledged_is_indexed_by_the_next_even_if_half_of_it_was_written()
    {
        var first = await StartAsync(services => services.Remove(services.Single(one => one.ImplementationType == typeof(Indexer))));
        var id = (await first.As(_ann).CallAsync(Stores, new { })).Id;
        await first.Client.PutFileAsync(
            id, "long.txt", string.Concat(Enumerable.Range(0, 700).Select(i => $"Rule {i}. {new string('x', 450)}\n\n")));
        await first.Database.ChangeAsync("INSERT INTO passages SELECT id, 0, 0, '', 'Half written', NULL FROM collection_files");
        Assert.Empty(await first.Client.FindAsync(id, "half written"));

        var next = await StartAsync();
        Assert.Equal(700, (int)(await next.As(_ann).IndexedAsync(id))["mesh"]!["passages"]!);
        Assert.Empty(await first.Client.FindAsync(id, "half written"));
        Assert.StartsWith("Rule 699.", (await first.Client.FindAsync(id, "rule 699"))[0]);
    }

    [SkippableFact]
    public async Task Routers_that_take_files_together_index_each_once()
    {
        RouterHost[] routers = [await StartAsync(), await StartAsync()];
        var id = (await routers[0].As(_ann).CallAsync(Stores, new { })).Id;
        routers[1].As(_ann);
        await Task.WhenAll(
            Enumerable.Range(0, 20).Select(i => routers[i % 2].Client.PutFileAsync(id, $"{i % 10}.txt", $"Room {i % 10} is upstairs.")));
        Assert.Equal(10, (int)(await routers[0].Client.IndexedAsync(id))["file_counts"]!["completed"]!);
        Assert.Equal((10, 10), (await routers[0].Database.CountAsync("passages"), await routers[0].Database.CountAsync("files")));
    }

    [SkippableFact]
    public async Task Lists_are_paged_in_both_orders_also_behind_a_deleted_row()
    {
        var client = (await StartAsync()).As(_ann);
        var ids = new List<string>();
        for (var i = 0; i < 5; i++)
            ids.Add(await client.UploadAsync($"{i}.txt", $"Text {i}"));
        var store = (await client.CallAsync(Stores, new { file_ids = ids })).Id;
        foreach (var list in (string[])["/v1/files", $"{Stores}/{store}/files"])
        {
            Assert.Equal([ids[4], ids[3]], await client.IdsAsync($"{list}?limit=2"));
            Assert.Equal([ids[2], ids[1]], await client.IdsAsync($"{list}?limit=2&after={ids[3]}"));
            Assert.Equal([ids[2], ids[1]], await client.IdsAsync($"{list}?limit=2&before={ids[0]}"));
            Assert.False((bool)(await client.JsonAsync($"{list}?limit=2&order=asc&after={ids[2]}"))["has_more"]!);
            await client.GetAsync($"{list}?limit=0").CodeAsync(400);
        }
        await client.RemoveAsync($"/v1/files/{ids[1]}");
        Assert.Equal(ids[2..], await client.IdsAsync($"{Stores}/{store}/files?order=asc&after={ids[1]}"));
    }

    [SkippableFact]
    public async Task A_filter_follows_the_attributes_as_they_change()
    {
        var client = (await StartAsync()).As(_ann);
        var (id, trains, leave) = (await client.CollectAsync(), await client.UploadAsync("a.txt", Trains),
            await client.UploadAsync("b.txt", Leave));
        object[] files = [new { file_id = trains, attributes = new { year = 2024 } }, new { file_id = leave, attributes = new { year = 2026 } }];
        var batch = (await client.CallAsync($"{Stores}/{id}/file_batches", new { files })).Id;
        await client.IndexedAsync(id);
        Assert.Equal(2, (int)(await client.JsonAsync($"{Stores}/{id}/file_batches/{batch}"))["file_counts"]!["completed"]!);
        var recent = new { type = "gte", key = "year", value = 2025 };
        Assert.Equal([Leave], await client.FindAsync(id, "days", recent));
        await client.CallAsync($"{Stores}/{id}/files/{leave}", new { attributes = new { year = 2020 } });
        Assert.Empty(await client.FindAsync(id, "days", recent));
    }

    [SkippableFact]
    public async Task A_file_that_cannot_be_read_or_does_not_fit_is_named_with_its_cause_and_the_others_go_on()
    {
        var router = await StartAsync(
            services => services.AddSingleton(new DocumentLimits(1 << 20, 2 << 20, CollectionBytes: 1000, Collections: 1)));
        var id = await router.As(_ann).CollectAsync(("empty.txt", " "), ("long.txt", new('x', 2000)), ("travel.txt", Trains));
        var failed = (await router.Client.JsonAsync($"{Stores}/{id}/files?filter=failed"))["data"]!.AsArray();
        Assert.Equal(["long.txt", "empty.txt"], failed.Select(file => (string?)file!["mesh"]!["filename"]));
        Assert.Contains("A collection can have", (string?)failed[0]!["last_error"]!["message"]);
        Assert.Equal([Trains], await router.Client.FindAsync(id, "trains"));

        Assert.Equal("quota_exceeded", await router.Client.PostAsJsonAsync(Stores, new { }).CodeAsync(400));
        Assert.Equal("file_too_large", await router.Client.TryUploadAsync("a.bin", new byte[(1 << 20) + 1]).CodeAsync(413));
        await JsonOfAsync(router.Client.TryUploadAsync("a.bin", new byte[1 << 20]));
        Assert.Equal("quota_exceeded", await router.Client.TryUploadAsync("b.bin", new byte[(1 << 20) - 1]).CodeAsync(400));
    }

    [SkippableFact]
    public async Task An_expired_file_is_not_found_before_it_is_deleted_and_then_leaves_nothing()
    {
        var router = await StartAsync();
        var file = await JsonOfAsync(router.As(_ann).TryUploadAsync("a.txt", "Trains"u8.ToArray(), seconds: 3600));
        Assert.Equal(3600, (long)file["expires_at"]! - (long)file["created_at"]!);
        var expires_after = new { anchor = "last_active_at", days = 2 };
        var store = (await router.Client.CallAsync(Stores, new { file_ids = (string[])[(string)file["id"]!], expires_after })).Json;
        var id = (string)store["id"]!;
        Assert.Equal(2 * 86_400, (long)store["expires_at"]! - (long)store["last_active_at"]!);
        await router.Client.IndexedAsync(id);
        Assert.Single(await router.Client.FindAsync(id, "trains"));

        await router.Database.ChangeAsync("UPDATE files SET expires = 1");
        Assert.Empty(await router.Client.FindAsync(id, "trains"));
        await router.Database.ChangeAsync("UPDATE collections SET expires = 1");
        Assert.Empty(await router.Client.IdsAsync(Stores));
        foreach (var table in Tables.Documents)
            if (table.ExpiredAt(DateTimeOffset.UtcNow) is { } expired)
                await table.DeleteAsync(router.Database, expired, default);
        await router.Services.GetRequiredService<ContentStore>().SweepAsync(null, default);
        await AssertEmptyAsync(router);
    }

    [SkippableFact]
    public async Task Documents_follow_a_join_and_are_exported_and_deleted_with_their_user()
    {
        var router = await StartAsync();
        var id = await router.As(_bob).CollectAsync(("travel.txt", Trains));
        await router.As(_ann).UploadAsync("copy.txt", Trains);
        await router.As(_admin).CallAsync("/mesh/users/bob/join", new { into = "ann" });
        await router.As(_ann).PutFileAsync(id, "leave.txt", Leave);
        await router.Client.IndexedAsync(id);
        Assert.Equal(2, (await router.Client.FindAsync(id, "days")).Length);

        var export = await router.As(_admin).JsonAsync("/mesh/users/ann/export");
        var content = (string?)export["files"]!.AsArray().Single(file => (string?)file!["name"] == "leave.txt")!["content"];
        var part = export["file_contents"]!.AsArray().Single(one => (string?)one!["content"] == content)!;
        Assert.Equal(Leave, System.Text.Encoding.UTF8.GetString(Convert.FromBase64String((string)part["body"]!)));
        Assert.Equal(3, (int)(await router.Client.RemoveAsync("/mesh/users/ann"))["deleted"]!["files"]!);
        await AssertEmptyAsync(router);
        Assert.DoesNotContain("refunded", TestStore.TextOf(_data.Path));
    }

    private static async Task AssertEmptyAsync(RouterHost router)
    {
        foreach (var table in Tables.Documents)
            Assert.Equal((table.Name, 0), (table.Name, await router.Database.CountAsync(table.Name)));
    }

    /// <summary>Each call starts another router on the same database.</summary>
    private async Task<RouterHost> StartAsync(Action<IServiceCollection>? configure = null)
    {
        var database = server is null ? null : _postgres ??= await server.CreateAsync();
        _routers.Add(await RouterHost.StartAsync(new ScriptedLoop(), builder => configure?.Invoke(builder.Services),
            $"--Mesh:Data={_data.Path}", $"--Mesh:ApiKeysFile={Keys.FilePath}", $"--Mesh:Database={database?.ConnectionString}"));
        return _routers[^1];
    }
}

public sealed class LoneCollectionTests() : CollectionContract(null);

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedCollectionTests(PostgresServer server) : CollectionContract(server);
