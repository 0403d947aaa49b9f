using System.Formats.Tar;
using System.IO.Compression;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Labels;
using Mesh.Features.Labels;
using Mesh.Features.Memory.Recall;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Imports;

/// <summary>The files of a data folder come into the database.</summary>
public abstract class ImportContract(PostgresServer? server) : DatabaseTest(server)
{
    private const string Counts = """
        SELECT (SELECT COUNT(*) FROM requests) || ' ' || (SELECT SUM(requests) FROM request_days) || ' ' || (SELECT SUM(requests) FROM usage_counters)
            || ' ' || (SELECT COUNT(*) FROM chat_messages) || ' ' || (SELECT COUNT(*) FROM user_joins) || ' ' || (SELECT COUNT(*) FROM ratings)
            || ' ' || (SELECT COUNT(*) FROM router_journal) || ' ' || (SELECT COUNT(*) FROM answer_batches)
        """;

    private static readonly string[] Moved =
        ["nodes/users.db", "nodes/usage.db", "nodes/chats.db", "answers/answers.db", "labels.jsonl", "feedback.jsonl"];

    [SkippableFact]
    public async Task Release_1_1_0_is_moved_whole_and_once_also_if_the_router_died_before_deleting_its_files()
    {
        await UnpackAsync();
        var expected = ReadCounts();
        for (var start = 0; start < 2; start++)
        {
            await UnpackAsync();
            Assert.Equal([expected], await (await OpenAsync()).TextsAsync(Counts));
            Assert.DoesNotContain(Moved.Append("requests/router/requests.db"), name => File.Exists(PathOf(name)));
        }
    }

    [SkippableFact]
    public async Task A_file_that_cannot_be_moved_stays_and_a_damaged_one_holds_up_no_other()
    {
        var database = await OpenAsync();
        await UnpackAsync();
        var expected = ReadCounts();
        await File.WriteAllTextAsync(PathOf("nodes/calls.db"), new string('x', 9000));
        // The chats are refused after their messages have been written.
        await database.ChangeAsync("ALTER TABLE chat_stamps RENAME COLUMN stamp TO other");
        await Assert.ThrowsAsync<StateStoreException>(OpenAsync);
        Assert.Equal((true, 0), (File.Exists(PathOf("nodes/chats.db")), await database.CountAsync("chat_messages")));

        await database.ChangeAsync("ALTER TABLE chat_stamps RENAME COLUMN other TO stamp");
        Assert.Equal([expected], await (await OpenAsync()).TextsAsync(Counts));
        Assert.True(File.Exists(PathOf("nodes/calls.db.damaged")));
    }

    [SkippableFact]
    public async Task Lines_that_a_crash_has_cut_cost_no_other_and_a_format_31_answer_gets_its_completion()
    {
        var (hash, completion) = (ValueHash.Of("a"), $"chatcmpl-{new string('x', 29)}");
        Directory.CreateDirectory(PathOf("nodes"));
        Data.Write("labels.old.jsonl", $$"""{"keys":["{{hash}}"],"label":"quarantined","reason":"A trap."}""");
        Data.Write("labels.jsonl", "{\"completion\":\"c\",\"keys\":[\"k\"],\"label\":\"external\"}\n{\"completion\":\"d\",\"keys\":[\"01");
        Data.Write("nodes/recalled.txt", $"\n0a1\n{ValueHash.Of("ann" + hash)}-");
        Data.Write("feedback.jsonl", "{\"at\":\"2030-01-01T00:00:00Z\",\"completion_id\":\"c\",\"key\":\"ann\"}\n{\"at\":\"20");
        Directory.CreateDirectory(PathOf("answers"));
        using (var old = new Sql(SqliteDatabase.Connect(Data.Write("answers/answers.db", ""))))
        {
            Migrations.Apply(old, 7);
            old.Run($"""
                INSERT INTO answers VALUES ('a', 'ann:1', 'ended', 'null', FALSE, 0, {long.MaxValue}, 1, 9);
                INSERT INTO answer_batches VALUES ('a', 0, 1, {$$"""data: {"id":"{{completion}}"}"""})
                """);
        }

        await using var router = await StartRouterAsync();
        var labels = router.Services.GetRequiredService<AnswerLabels>();
        Assert.True(await labels.CatchUpAsync(default(CancellationToken)));
        Assert.Equal((new(Label.Quarantined, "A trap."), Label.External), (labels.Find(hash), labels.Of("c")?.Label));
        Assert.False(router.Services.GetRequiredService<RecalledQuestions>().Find("ann", hash));
        Assert.Equal(["ann:?", completion], await router.Database.TextsAsync("SELECT owner FROM ratings; SELECT completion FROM answers"));
    }

    private protected string PathOf(string name) => Path.Combine(Data.Path, name);

    /// <summary>Only the files that are moved.</summary>
    private async Task UnpackAsync()
    {
        await using var archive = new GZipStream(
            File.OpenRead(Path.Combine(Checkout.Root, "tests/released/data/format-39.tar.gz")), CompressionMode.Decompress);
        await using var reader = new TarReader(archive);
        while (await reader.GetNextEntryAsync() is { } entry)
            if (entry.EntryType != TarEntryType.Directory && entry.Name.TrimStart('.', '/').Split('/', 2) is ["home", var name]
                && (Moved.Contains(name) || name.StartsWith("requests/", StringComparison.Ordinal)))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
                await entry.ExtractToFileAsync(PathOf(name), overwrite: true);
            }
    }

    /// <summary>What <see cref="Counts"/> must give, as the release's own files have it.</summary>
    private string ReadCounts()
    {
        long[] counts =
        [
            Count("requests/router/requests.db", "COUNT(*) FROM requests"), Count("requests/router/requests.db", "SUM(requests) FROM request_days"),
            Count("nodes/usage.db", "SUM(requests) FROM usage_counters"), Count("nodes/chats.db", "COUNT(*) FROM chat_messages"),
            Count("nodes/users.db", "COUNT(*) FROM user_joins"), File.ReadAllLines(PathOf("feedback.jsonl")).Length,
            File.ReadAllLines(PathOf("labels.jsonl")).Length, Count("answers/answers.db", "COUNT(*) FROM answer_batches"),
        ];
        Assert.DoesNotContain(0, counts);
        return string.Join(' ', counts);

        long Count(string file, string what)
        {
            using var sql = new Sql(SqliteDatabase.Connect(PathOf(file)));
            return sql.Number($"SELECT {Sql.Raw(what)}");
        }
    }
}

public sealed class SqliteImportTests() : ImportContract(null);

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedImportTests(PostgresServer server) : ImportContract(server)
{
    private const string Export = "/mesh/users/local/export";

    [SkippableFact]
    public async Task Setting_the_database_carries_all_data_over()
    {
        string before;
        await using (var lone = await RouterHost.StartAsync(settings: $"--Mesh:Data={Data.Path}"))
        {
            await UseAsync(lone, "one");
            before = await lone.Client.GetStringAsync(Export);
        }
        await using var shared = await StartRouterAsync();
        Assert.Equal(before, await shared.Client.GetStringAsync(Export));
        Assert.Empty(Directory.GetFiles(PathOf("nodes"), "mesh.db*"));
    }

    [SkippableFact]
    public async Task A_user_with_data_in_both_gets_both_and_a_backup_of_the_database_counts_nothing_twice()
    {
        await using (var shared = await StartRouterAsync())
            await UseAsync(shared, "one");
        await using (var lone = await RouterHost.StartAsync(settings: $"--Mesh:Data={Data.Path}"))
            await UseAsync(lone, "two");
        for (var start = 0; start < 2; start++)
        {
            await using (var router = await StartRouterAsync())
            {
                var export = (await router.Client.GetFromJsonAsync<JsonNode>(Export))!;
                Assert.All(["chats", "memories", "ratings", "responses", "requests"], kind => Assert.Equal(2, export[kind]!.AsArray().Count));
                Assert.Equal([1, 2], export["requests"]!.AsArray().Select(record => (int)record!["number"]!));
                Assert.Equal(2, (int)export["usage"]!.AsArray().Single()!["requests"]!);
            }
            DatabaseBackup.OfServer(Postgres!.ConnectionString, PathOf(SqliteDatabase.FileName));
        }
    }

    [SkippableFact]
    public async Task The_file_of_a_newer_release_stays_and_is_named()
    {
        using (var lone = new TestStore(Data.Path))
            await lone.ChangeAsync("INSERT INTO mesh_migrations VALUES (99)");
        Assert.Matches("mesh.db.*newer release", (await Assert.ThrowsAsync<StateStoreException>(OpenAsync)).Message);
        Assert.True(File.Exists(PathOf(SqliteDatabase.FileName)));
    }

    private static async Task UseAsync(RouterHost router, string name)
    {
        var id = (await router.Client.CallAsync("/v1/responses", new { model = "mesh", input = $"Who is {name}?" })).Id;
        await router.Client.CallAsync("/mesh/feedback", new { completion_id = id, vote = "up" });
        await router.Client.RememberAsync($"It is {name}.", name == "one" ? MemoryCalls.Question : "Who cooks?");
        using var on = await router.Client.PutAsJsonAsync("/mesh/chats", new { sync = true });
        var epoch = (string?)(await on.Content.ReadFromJsonAsync<JsonNode>())!["epoch"];
        await router.Client.CallAsync("/mesh/chats/exchange",
            new { epoch, chats = new[] { new { id = name, messages = new[] { new { key = "m", role = "user", content = name } } } } });
    }
}
