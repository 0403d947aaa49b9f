using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Governance.Acts;
using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Servers;
using Xunit.Abstractions;

namespace Mesh.EndToEnd.Tests.Household;

/// <summary>
/// Races of a tiny Qwen3.5 with random weights. A bias makes it draw letters and the closing mark alike, so a thought's length depends on its seed.
/// </summary>
[Trait("Suite", "Full")]
public sealed class RaceWalk(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly string Question = string.Join(' ', Enumerable.Range(0, 200));

    private readonly HomeComputer _desk = new(), _laptop = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _laptop.DisposeAsync();
        await _desk.DisposeAsync();
    }

    [SkippableFact]
    public async Task A_laptop_wins_with_the_answer_that_its_seed_gives_alone()
    {
        var model = TodayModels.Path("qwen35");
        await _desk.Start("serve", model, "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={JoinableMesh.TwoPorts()}").SaysAsync("The mesh is up");
        var token = JsonNode.Parse(Regex.Match(await _desk.RunAsync("invite", "--name", "sam", "--own", "--json"), "{.*}").Value)!["token"];
        _laptop.Start("join", (string)token!, "--models", model);
        var notes = await RaceAsync("qwen35", 2);

        // Both have read the question, but only the winner's tokens were sent.
        var winner = notes["race"]!["samples"]![1]!["replicas"]![0];
        var shares = SignedAct.Parse<AnswerStatement>($"{notes["receipt"]!["note"]}").Act.Machines!
            .Select(machine => (machine.Replica.Value == $"{winner}", machine.Share));
        Assert.Equal([(false, 0), (true, 10_000)], shares.Order());
    }

    [SkippableFact]
    public async Task One_of_four_llama_servers_wins_with_the_answer_that_its_seed_gives_alone()
    {
        var model = TodayModels.Path("qwen35");
        await using LlamaServer a = Start(), b = Start(), c = Start(), d = Start();
        LlamaServer[] servers = [a, b, c, d];
        await Task.WhenAll(servers.Select(server => server.ReadyAsync()));
        var catalogue = Path.Combine(_desk.Data, "catalogue.json");
        await File.WriteAllTextAsync(catalogue, $$"""{"experts": [{{string.Join(',', servers.Select(server => $$"""{"path": "server:{{server.Url}}"}"""))}}]}""");
        await _desk.Start("serve", catalogue).SaysAsync("The mesh is up");
        await RaceAsync("thinker", 4, tellsCached: false);

        LlamaServer Start() => new(model, "--jinja", "--alias", "thinker", "-c", "4096", "-np", "1");
    }

    private static JsonNode MessageOf(JsonNode answer) => answer["choices"]![0]!["message"]!;

    /// <returns>The race's <c>mesh</c> object.</returns>
    /// <param name="tellsCached">False for a server with one cache for all users, whose count the mesh does not pass on.</param>
    private async Task<JsonNode> RaceAsync(string model, int samples, bool tellsCached = true)
    {
        await _desk.ListsAsync(model);
        await Eventually.HoldsAsync(
            async () => (await AskAsync(model, 0, samples, "Hi"))["mesh"]!["race"]!["samples"]!.AsArray().Count == samples, "all replicas race", Running.Limit);
        // The first sample must be cut off and a later one must end its thought, so that the winner does not depend on who is faster.
        var seed = 0;
        while (HasAnswer(await AskAsync(model, seed, 1)) || !HasAnswer(await AskAsync(model, seed + 1, 1)))
            Assert.True(++seed < 200, "No two seeds fit.");

        var raced = await AskAsync(model, seed, samples);
        output.WriteLine($"seed {seed}: {raced.ToJsonString()}");
        var (race, message) = (raced["mesh"]!["race"]!, MessageOf(raced));
        var (winner, _) = race["samples"]!.AsArray().Index().Single(sample => (bool)sample.Item!["chosen"]!);
        Assert.Equal(("won", samples, true), ($"{race["outcome"]}", race["samples"]!.AsArray().DistinctBy(one => $"{one!["replicas"]}").Count(), winner > 0));

        var next = (await AskAsync(model, seed, 1, Question, message.DeepClone(), new JsonObject { ["role"] = "user", ["content"] = "Why?" }))["usage"]!;
        output.WriteLine($"next turn: {next.ToJsonString()}");
        var (least, most) = tellsCached ? (0.9 * (int)raced["usage"]!["prompt_tokens"]!, int.MaxValue) : (0, 0);
        Assert.InRange((int)next["prompt_tokens_details"]!["cached_tokens"]!, least, most);
        Assert.Equal($"{MessageOf(await AskAsync(model, seed + winner, 1))}", $"{message}");
        return raced["mesh"]!;

        static bool HasAnswer(JsonNode answer) => $"{MessageOf(answer)["reasoning_content"]}".Length > 0 && $"{MessageOf(answer)["content"]}".Length > 1;
    }

    private async Task<JsonNode> AskAsync(string model, int seed, int race, string? question = null, params JsonNode[] later)
    {
        using var response = await _desk.Http.PostAsJsonAsync("/v1/chat/completions", new
        {
            model,
            messages = later.Prepend(new JsonObject { ["role"] = "user", ["content"] = question ?? Question }),
            seed,
            temperature = 2,
            top_p = 1,
            min_p = 0,
            max_tokens = 16,
            enable_thinking = true,
            logit_bias = "abcdefghijkl".Select(letter => $"{letter}").Append("</think>").ToDictionary(text => text, _ => 50),
            mesh = new { race, receipt = true },
        });
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return JsonNode.Parse(body)!;
    }
}
