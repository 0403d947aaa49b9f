using System.Text.Json.Nodes;
using Mesh.Contracts.Labels;
using Mesh.Platform.Keys;

namespace Mesh.Store;

/// <summary>Moves the keys of formats 2 to 47 from Dapr's state to the database. Several routers may do so at once.</summary>
internal sealed class DaprImport(IFormerStore dapr, Database database, TimeProvider time)
{
    private const int TrainingPages = 64;

    /// <summary>They hold no user's text, so they can stay in Dapr's state.</summary>
    private static readonly string[] Entries = ["api-keys", "first-keys", "first-tool-servers", "data-protection-keys", "prompt-deletions"];

    public async Task RunAsync(string member)
    {
        await MoveMemoriesAsync();
        await MoveExamplesAsync(member);
        foreach (var key in Entries)
            if (await ReadAsync(key) is { } value)
                await database.WriteAsync(sql => sql.Run(
                    $"INSERT INTO entries VALUES ({key}, 'moved', {long.MaxValue}, {value.ToJsonString()}) ON CONFLICT DO NOTHING"),
                    CancellationToken.None);
    }

    private static IEnumerable<JsonNode> ItemsOf(JsonNode? list) => list?.AsArray().OfType<JsonNode>() ?? [];

    private static Row RowOf(string id, string owner, JsonNode body) =>
        new() { ["id"] = id, ["owner"] = owner, ["body"] = body.ToJsonString(Database.Json) };

    /// <summary>A write of the head committed a change, which its pages may not have got yet.</summary>
    private async Task MoveMemoriesAsync()
    {
        if (await ReadAsync("memories") is not { } head)
            return;
        var pending = head["pending"];
        var (removed, cleared) = (TextsOf(pending?["removed"]), TextsOf(pending?["cleared"]));
        foreach (var (number, version) in ItemsOf(head["pages"]).Index())
        {
            var page = await ReadAsync($"memories-{number}");
            var memories = ItemsOf(page?["memories"]);
            if (((long?)page?["version"] ?? 0) < (long)version)
                memories = memories.Where(memory => !removed.Contains((string)memory["id"]!) && !cleared.Contains((string)memory["owner"]!))
                    .Concat(ItemsOf(pending?["added"]).Where(memory => (int)memory["page"]! == number));
            await MoveAsync($"memories-{number}", $"{version}", Tables.Memories,
                memories.Select(memory => RowOf((string)memory["id"]!, (string)memory["owner"]!, memory)));
        }
        await dapr.DeleteAsync("memories", CancellationToken.None);

        static HashSet<string> TextsOf(JsonNode? list) => [.. ItemsOf(list).Select(item => (string)item!)];
    }

    private async Task MoveExamplesAsync(string member)
    {
        var prefix = $"learning-{member}.";
        if (await ReadAsync($"{prefix}index") is null)
            return;
        for (var number = 0; number < TrainingPages; number++)
            if (await ReadAsync($"{prefix}lessons-{number}") is { } page)
                await MoveAsync($"{prefix}lessons-{number}", ValueHash.Of(page.ToJsonString()), Tables.TrainingExamples,
                    from example in ItemsOf(page["lessons"])
                    let lesson = example["lesson"]!
                    let person = (string?)lesson["person"]
                    select RowOf($"{member} {lesson["answer"]} {person}", Caller.OwnerOf(person, (string?)lesson["keyFingerprint"]), example));
        await dapr.DeleteAsync($"{prefix}index", CancellationToken.None);
    }

    private async Task MoveAsync(string key, string version, Table table, IEnumerable<Row> rows)
    {
        await database.WriteAsync(sql => table.Insert(sql, ImportMarks.TryAdd(sql, $"dapr {key} {version}", time) ? rows : []), CancellationToken.None);
        await dapr.DeleteAsync(key, CancellationToken.None);
    }

    private async Task<JsonNode?> ReadAsync(string key) => (await dapr.ReadAsync<JsonNode>(key, CancellationToken.None)).Value;
}
