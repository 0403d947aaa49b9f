using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Tests.Features.Documents;
using Router.Api.Tests.Features.Memory;

namespace Router.Api.Tests.Features.Tools.FileSearch;

/// <summary>Real models that were not trained to call tools.</summary>
[Trait("Suite", "Full")]
public sealed class FileSearchModelTests
{
    private const string Handbook = """
        # Leave

        Every employee has 28 days of paid leave each year. Days that are not taken expire at the end of March.

        # The blue van

        The blue van is parked in the north yard. Its keys are kept by Marta at the reception.

        # Travel

        Trains are booked in second class. A hotel may cost up to 140 euros a night, and each employee books their own.
        """;

    [SkippableFact]
    public async Task SmolLM_answers_from_the_passages_and_reads_ahead()
    {
        var workers = new ScriptedWorkers();
        await using var expert = await LlamaExpert.LoadAsync(
            new() { Id = ExpertId.Parse("smol"), ModelPath = TestData.Need(TestData.SmolLm), Threads = 1 }, new(), NullLogger.Instance);
        workers.Put(expert);
        await using var router = await RouterHost.StartToysAsync(workers);
        var id = await router.Client.CollectAsync(("handbook.md", Handbook));

        var read = await AskAsync(router, id, [new { role = "user", content = "" }], readsAhead: true);
        var answer = await AskAsync(router, id, [new { role = "user", content = "Where is the blue van parked?" }]);

        Assert.Equal((0, null), ((int)read["usage"]!["completion_tokens"]!, read["mesh"]?["calls"]));
        Assert.Contains("north yard", $"{answer["choices"]![0]!["message"]!["content"]}");
        Assert.Equal("The blue van", $"{answer["mesh"]!["calls"]![0]!["sources"]![0]!["heading"]}");
    }

    [Fact]
    public async Task A_bundled_model_has_room_for_its_answer()
    {
        await using var router = await RouterHost.StartRealAsync(["generalist"]);
        var id = await router.Client.CollectAsync(
            ("handbook.md", string.Join(' ', Enumerable.Repeat("The blue van is parked in the north yard.", 200))));

        var answer = await AskAsync(router, id, [new { role = "user", content = "Where is the blue van parked?" }]);

        Assert.Equal("handbook.md", $"{answer["mesh"]!["calls"]![0]!["sources"]![0]!["filename"]}");
        Assert.InRange((int)answer["usage"]!["prompt_tokens"]!, 100, 512 * 3 / 4);
    }

    private static async Task<JsonNode> AskAsync(RouterHost router, string id, List<object> messages, bool readsAhead = false) =>
        (await router.Client.CallAsync(ToolMesh.Chat, new
        {
            messages,
            tools = new[] { new { type = "file_search", vector_store_ids = new[] { id } } },
            temperature = 0,
            max_tokens = 60,
            mesh = new { read_ahead = readsAhead },
        })).Json;
}
