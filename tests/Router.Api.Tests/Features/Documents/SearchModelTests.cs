using System.IO.Compression;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Tests.Features.Memory;
using static Router.Api.Tests.Features.Documents.CollectionCalls;

namespace Router.Api.Tests.Features.Documents;

public sealed class SearchModelTests
{
    [SkippableFact, Trait("Suite", "Full")]
    public async Task An_embedder_that_arrives_indexes_old_files_and_then_other_languages_are_found()
    {
        var path = TestData.Need("models/minilm-multilingual.gguf");
        await using var model = await LlamaExpert.LoadAsync(
            new() { Id = ExpertId.Parse("minilm"), ModelPath = path, Threads = 1 }, new(), NullLogger.Instance);
        await using var router = await RouterHost.StartAsync();
        var id = await router.Client.CollectAsync(("a.txt", Trains), ("b.txt", "The canteen serves lunch from noon."));
        Assert.Empty(await router.Client.FindAsync(id, "Вернут ли деньги за билет на поезд?"));

        router.Experts.Put(model);
        await router.ApplyAsync();
        await EmbeddedAsync(router, id, "minilm", 2);
        Assert.Equal(Trains, (await router.Client.FindAsync(id, "Вернут ли деньги за билет на поезд?"))[0]);
        await router.Client.PutFileAsync(id, "c.txt", Leave);
        Assert.Equal(3, (int)(await router.Client.IndexedAsync(id))["mesh"]!["embedded"]!);
        Assert.Equal(Leave, (await router.Client.FindAsync(id, "How much vacation do I get?"))[0]);
    }

    [Fact]
    public async Task Another_embedder_indexes_again_and_one_that_fails_leaves_the_search_by_words()
    {
        var experts = new ScriptedWorkers("generalist");
        experts.PutEncoder("second", Checkout.Model("unix"));
        await using var router = await RouterHost.StartAsync(experts);
        var text = string.Concat(Enumerable.Range(0, 20).Select(i => $"Rule {i}. {new string('x', 450)}\n\n"));
        var id = await router.Client.CollectAsync(("long.txt", text));
        Assert.Equal(20, (int)(await router.Client.IndexedAsync(id))["mesh"]!["embedded"]!);

        experts.PutEncoder("first", Checkout.Model("unix"));
        await router.ApplyAsync();
        await EmbeddedAsync(router, id, "first", 20);

        experts.OnEmbed = () => throw new IOException("The worker is gone.");
        await router.Client.PutFileAsync(id, "travel.txt", Trains);
        Assert.Equal(2, (int)(await router.Client.IndexedAsync(id))["file_counts"]!["completed"]!);
        Assert.Equal([Trains], await router.Client.FindAsync(id, "trains"));
    }

    [SkippableFact]
    public async Task A_reranker_orders_what_was_found_unless_the_request_wants_none()
    {
        const int world = 2088;
        var experts = new ScriptedWorkers("alpha") { OnText = text => [text.Contains(world) ? 2f : -2f] };
        experts.PutEncoder("bert", TestData.Family("bert"), ranks: true);
        await using var router = await RouterHost.StartAsync(experts);
        var id = await router.Client.CollectAsync(("a.txt", "hello hello"), ("b.txt", "hello world"));
        Assert.Equal(["hello world", "hello hello"], await router.Client.FindAsync(id, "hello"));
        Assert.Equal(["a.txt", "b.txt"], await NamesAsync(new { ranker = "none" }));
        Assert.Equal(["b.txt"], await NamesAsync(new { score_threshold = 0.5 }));

        async Task<IEnumerable<string?>> NamesAsync(object ranking_options) =>
            (await router.Client.CallAsync($"{Stores}/{id}/search", new { query = "hello", ranking_options })).Json["data"]!.AsArray()
            .Select(found => (string?)found!["filename"]);
    }

    [SkippableTheory, Trait("Suite", "Full"), InlineData("en"), InlineData("de"), InlineData("zh")]
    public async Task Without_a_model_the_right_paragraph_is_nearly_always_among_the_first_three(string language)
    {
        using var lines = new StreamReader(new GZipStream(File.OpenRead(TestData.Need("cases/articles.jsonl.gz")), CompressionMode.Decompress));
        var articles = (await lines.ReadToEndAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)
            .Where(article => (string?)article["language"] == language).ToList();
        await using var router = await RouterHost.StartAsync();
        var id = await router.Client.CollectAsync(
            [.. articles.Select((article, i) => ($"{i}.txt", string.Join("\n\n", article["paragraphs"]!.AsArray().GetValues<string>())))]);
        var found = new List<bool>();
        foreach (var article in articles)
            foreach (var question in article["questions"]!.AsArray())
                found.Add((await router.Client.FindAsync(id, (string)question!["question"]!)).Take(3)
                    .Any(text => text.Contains(((string)article["paragraphs"]![(int)question["paragraph"]!]!).Trim(), StringComparison.Ordinal)));
        Assert.InRange(found.Average(isFound => isFound ? 1.0 : 0), 0.93, 1);
    }

    private static Task EmbeddedAsync(RouterHost router, string id, string embedder, int count) => Eventually.AnswersAsync(
        async () => (await router.Client.JsonAsync($"{Stores}/{id}"))["mesh"] is { } mesh && (string?)mesh["embedder"] == embedder
            && (int)mesh["embedded"]! == count,
        "its passages have vectors");
}
