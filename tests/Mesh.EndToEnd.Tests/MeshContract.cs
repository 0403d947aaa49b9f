using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

/// <summary>How every mesh answers, whichever host, sidecar and transport carries it.</summary>
public abstract class MeshContract<TFixture>(TFixture mesh) : MeshTests<TFixture>(mesh) where TFixture : MeshFixture
{
    [SkippableFact]
    public async Task Models_are_the_mixture_and_each_expert()
    {
        using var models = JsonDocument.Parse(await Router.GetStringAsync("/v1/models"));
        var ids = models.RootElement.GetProperty("data").EnumerateArray().Select(m => m.GetProperty("id").GetString()).ToArray();
        Assert.Equal("mesh", ids[0]);
        Assert.Equal(["arithmetic", "code", "generalist", "lexicon", "scripture", "unix"], ids[1..].Order());
    }

    [SkippableFact]
    public async Task Each_expert_computes_with_the_default_kernels()
    {
        var experts = (await Router.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts").EnumerateArray();
        Assert.Equal(6, experts.Count(expert => $"{expert.GetProperty("kernels")}".StartsWith(OwnKernels.Default, StringComparison.Ordinal)));
    }

    [SkippableFact]
    public async Task The_mesh_can_add() => Assert.Contains("42", await Router.AskAsync("What is 17 + 25?"));

    [SkippableFact]
    public async Task The_mesh_answers_a_definition_like_a_dictionary() =>
        Assert.Matches("[a-z]{3,}( [a-z,;()-]+){3,}", (await Router.AskAsync("Define photosynthesis.")).ToLowerInvariant());

    [SkippableFact]
    public async Task A_single_expert_answers_by_its_name() => Assert.Contains("42", await Router.AskAsync("What is 17 + 25?", "arithmetic"));

    [SkippableFact, Trait("Suite", "CI")]
    public async Task A_receipt_proves_what_an_answer_was_made_of_until_it_is_changed()
    {
        // Experts can be ready before governance has written the genesis, which `mesh verify` reads.
        await new People(Router, Fixture.Data).ReadyAsync(Recovery);
        var add = JsonElement.Parse("""{"type": "object", "properties": {"a": {"type": "integer"}}, "required": ["a"]}""");
        using var response = await Router.PostAsJsonAsync("/v1/chat/completions", new
        {
            model = "arithmetic",
            messages = new[] { new { role = "user", content = "What is 17 + 25?" } },
            tools = new[] { new { type = "function", function = new { name = "add", parameters = add } } },
            tool_choice = "required",
            max_tokens = 60,
            n = 2,
            mesh = new { receipt = true },
        });
        var answer = await response.Content.ReadAsStringAsync();
        Assert.Contains("\"name\":\"add\"", answer);
        var file = Path.Combine(Fixture.Data, "answer.json");
        await File.WriteAllTextAsync(file, answer);
        var (code, said) = await MeshTool.RunAsync(Fixture.Data, "verify", file);
        Assert.True(code == 0, said);
        Assert.Matches(@"with this text(.|\n)*100\.0 %  arithmetic  model [0-9a-f]{16}", said);
        // No machine has joined, so the statement has only the fields that every release reads.
        var statement = JsonElement.Parse(answer).GetProperty("mesh").GetProperty("receipt").GetProperty("note").GetString()!.Split('\n')[1];
        Assert.Equal(["answer", "created", "experts", "label", "mesh", "router", "texts"], JsonElement.Parse(statement).EnumerateObject().Select(field => field.Name));
        await File.WriteAllTextAsync(file, answer.Replace("\"name\":\"add\"", "\"name\":\"sub\""));
        (code, said) = await MeshTool.RunAsync(Fixture.Data, "verify", file);
        Assert.True(code == 5, said);
    }

    [SkippableFact]
    public async Task A_stream_says_the_same_token_by_token_and_ends_with_DONE()
    {
        var lines = new List<string>();
        await foreach (var line in Router.StreamAsync(RouterClient.Chat("What is 17 + 25?", stream: true)))
            lines.Add(line);
        Assert.Equal("[DONE]", lines[^1]);
        var text = new StringBuilder();
        foreach (var line in lines)
            text.Append(RouterClient.Delta(line));
        Assert.Equal(await Router.AskAsync("What is 17 + 25?"), text.ToString());
    }

    [SkippableFact]
    public async Task Eight_clients_at_once_get_their_own_answers()
    {
        // The model is sure of these sums. For 15 + 25, rounding decides.
        var answers = await Task.WhenAll(Enumerable.Range(16, 8).Select(n => Router.AskAsync($"What is {n} + 25?", "arithmetic")));
        for (var n = 0; n < 8; n++)
            Assert.Contains($"= {n + 41}", answers[n]);
    }

    [SkippableFact]
    public async Task An_expert_embeds_texts_that_are_alike_alike()
    {
        using var response = await Router.PostAsJsonAsync("/v1/embeddings", new { model = "generalist", input = new[] { "And God said", "And the Lord spoke", "import os, sys" } });
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        using var document = JsonDocument.Parse(body);
        var vectors = document.RootElement.GetProperty("data").EnumerateArray()
            .Select(e => e.GetProperty("embedding").EnumerateArray().Select(v => v.GetSingle()).ToArray()).ToArray();
        Assert.Equal([1f, 1f, 1f], vectors.Select(v => MathF.Round(v.Sum(x => x * x), 3)));
        Assert.True(vectors[0].Zip(vectors[1], (a, b) => a * b).Sum() > vectors[0].Zip(vectors[2], (a, b) => a * b).Sum());
    }

    [SkippableFact]
    public async Task A_prompt_beyond_the_context_window_is_refused_by_code()
    {
        using var response = await Router.PostAsJsonAsync("/v1/chat/completions", RouterClient.Chat(string.Join(' ', Enumerable.Repeat("word", 2000))));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        using var error = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal("context_length_exceeded", error.RootElement.GetProperty("error").GetProperty("code").GetString());
    }
}

[Collection(nameof(EmbeddedMesh))]
public sealed class MeshOnTheEmbeddedSidecar(EmbeddedMesh mesh) : MeshContract<EmbeddedMesh>(mesh);

[Collection(nameof(DaprdMesh)), Trait("Suite", "CI")]
public sealed class MeshOnRealDapr(DaprdMesh mesh) : MeshContract<DaprdMesh>(mesh);

[Collection(nameof(ActorTransportMesh)), Trait("Suite", "Full")]
public sealed class MeshOverActorCalls(ActorTransportMesh mesh) : MeshContract<ActorTransportMesh>(mesh);

[Collection(nameof(ServedMesh)), Trait("Suite", "CI")]
public sealed class MeshUnderServe(ServedMesh mesh) : MeshContract<ServedMesh>(mesh);
