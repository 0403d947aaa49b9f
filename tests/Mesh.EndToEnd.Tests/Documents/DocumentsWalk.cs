using System.Text.Json.Nodes;
using Mesh.EndToEnd.Tests.Household;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Documents;

[Trait("Suite", "Full")]
public sealed class DocumentsWalk
{
    private const int Files = 120, Paragraphs = 300;

    [Fact]
    public async Task A_mesh_that_is_killed_while_it_indexes_goes_on_with_every_file_that_it_acknowledged()
    {
        await using var home = new HomeComputer();
        using var folder = new TemporaryFolder();
        for (var i = 0; i < Files; i++)
            folder.Write($"room{i}.md", $"# Room {i}\n\nThe password is heron{i}x.\n\n"
                + string.Concat(
                    Enumerable.Range(0, Paragraphs).Select(shelf => $"## Shelf {shelf}\n\nIt holds the folders of year {i + shelf}.\n\n")));
        string[] add = ["docs", "add", folder.Path, "--name", "rooms"];

        // Its list has only what is stored. The kill takes the whole tree of processes, with SIGKILL.
        JsonNode?[] acknowledged = [];
        Running adding;
        await using (var mesh = home.Start("serve", Running.Model))
        {
            await mesh.SaysAsync("The mesh is up");
            adding = home.Start(add);
            await Eventually.HoldsAsync(
                async () => (acknowledged = await FilesAsync()).Any(IsIndexed) && acknowledged.Count(file => !IsIndexed(file)) > 10,
                "it indexes", Running.Limit, () => adding.Said);
        }
        Assert.Contains("Repeat the command", await adding.EndsAsync(3));

        await home.Start("serve", Running.Model).SaysAsync("The mesh is up");
        JsonNode?[] kept = [];
        await Eventually.HoldsAsync(async () => (kept = await FilesAsync()).All(IsIndexed), "all is indexed without a new upload", Running.Limit);
        Assert.Empty(acknowledged.Select(NameOf).Except(kept.Select(NameOf)));
        Assert.Single(kept.Select(file => (int)file!["mesh"]!["passages"]!).Distinct());
        var last = NameOf(acknowledged.Last(file => !IsIndexed(file)));
        var password = $"heron{last["room".Length..^".md".Length]}x";
        Assert.StartsWith($"[1] {last}: Room", await home.RunAsync("docs", "search", "rooms", password));

        Assert.Contains($"{Files - kept.Length} uploaded, {kept.Length} unchanged", await home.RunAsync(add));
        Assert.Contains(
            $"Sources: [1] {last}: Room", await home.RunAsync("run", "--docs", "rooms", "--max-tokens", "8", $"Which room has {password}?"));

        File.Delete(Path.Combine(folder.Path, last));
        Assert.Contains($"{Files - 1} unchanged, 1 removed", await home.RunAsync("docs", "sync"));
        Assert.DoesNotContain(last, await home.RunAsync("docs", "search", "rooms", password));
        await home.RunAsync("docs", "remove", "rooms", "--yes");
        Assert.Empty(await ListAsync("/v1/files"));

        async Task<JsonNode?[]> ListAsync(string path) => [.. JsonNode.Parse(await home.Http.GetStringAsync(path))!["data"]!.AsArray()];

        async Task<JsonNode?[]> FilesAsync()
        {
            if (await ListAsync("/v1/vector_stores") is not [{ } store])
                return [];
            var path = $"/v1/vector_stores/{store["id"]}/files?order=asc&limit=100";
            var first = await ListAsync(path);
            return first.Length < 100 ? first : [.. first, .. await ListAsync($"{path}&after={first[^1]!["id"]}")];
        }
    }

    private static bool IsIndexed(JsonNode? file) => (string?)file!["status"] == "completed";

    private static string NameOf(JsonNode? file) => (string)file!["mesh"]!["filename"]!;
}
