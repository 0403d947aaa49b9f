using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Testing;

namespace Router.Api.Tests.Serving;

/// <summary>Real models behind a whole router.</summary>
[Trait("Suite", "Full")]
public sealed class AnyModelTests
{
    private static readonly string Three = string.Join(';', "arithmetic code unix".Split(' ').Select(Checkout.Model));

    [SkippableFact]
    public async Task Every_family_is_listed_before_it_is_loaded_and_answers_with_its_own_tokenizer()
    {
        var files = "bert gemma3 llama3.1 mamba mistral qwen3 qwen3moe".Split(' ').Select(TestData.Family).ToArray();
        var tokenized = TestData.Need("families/tokens.jsonl");
        await using var mesh = await WholeRouter.StartAsync($"{Checkout.Model("arithmetic")};{Path.GetDirectoryName(files[0])}");
        const string AtTheStart = "ready ready unloaded unloaded unloaded unloaded unloaded unloaded";
        await mesh.ReachesAsync(AtTheStart);

        var listed = (await mesh.Client.GetFromJsonAsync<JsonElement>("/v1/models")).GetProperty("data").EnumerateArray().ToArray();
        Assert.Equal("mesh arithmetic bert gemma3 llama3.1 mamba mistral qwen3 qwen3moe",
            string.Join(' ', listed.Select(model => model.GetProperty("id"))));
        Assert.All(listed, model => Assert.InRange(model.GetProperty("context_length").GetInt32(), 256, int.MaxValue));
        foreach (var known in File.ReadLines(tokenized).Select(line => JsonElement.Parse(line)).DistinctBy(line => $"{line.GetProperty("model")}"))
        {
            var tokens = await mesh.AskAsync("/v1/tokenize", new { model = $"{known.GetProperty("model")}".Replace('.', '-'), text = known.GetProperty("text") });
            Assert.True(JsonElement.DeepEquals(known.GetProperty("ids"), tokens.GetProperty("tokens")), $"{known}: {tokens}");
        }
        await mesh.ReachesAsync(AtTheStart);

        foreach (var model in "gemma3 llama3-1 mamba mistral qwen3 qwen3moe".Split(' '))
        {
            var counted = await mesh.AskAsync("/v1/tokenize", Chat(model));
            var answer = await mesh.AskAsync("/v1/chat/completions", Chat(model));
            Assert.Equal(counted.GetProperty("count").GetInt32(), answer.GetProperty("usage").GetProperty("prompt_tokens").GetInt32());
        }
        Assert.Equal("bert", (await mesh.AskAsync("/v1/embeddings", new { model = "bert", input = "Hello" })).GetProperty("model").GetString());
        Assert.Contains("42", TextOf(await mesh.AskAsync("/v1/chat/completions", Chat("mesh"))));
    }

    [Fact]
    public async Task A_named_ensemble_has_the_template_of_its_first_member_and_every_route_follows_the_model()
    {
        using var folder = new TemporaryFolder();
        var chat_template = folder.Write("own.jinja", "Own: {{ messages[0].content }}");
        object[] experts =
            [new { path = Checkout.Model("arithmetic") }, new { path = Checkout.Model("code"), chat_template }, new { path = Checkout.Model("unix"), chat_template }];
        var catalogue = folder.Write("experts.json", JsonSerializer.Serialize(new { experts, ensembles = new[] { new { name = "pair", experts = "code unix".Split(' ') } } }));
        await using var mesh = await WholeRouter.StartAsync(catalogue);

        Assert.StartsWith("Own: ", (await mesh.AskAsync("/apply-template", Chat("pair"))).GetProperty("prompt").GetString());
        Assert.DoesNotContain("Own: ", (await mesh.AskAsync("/apply-template", Chat("mesh"))).GetProperty("prompt").GetString());
        var voters = (await mesh.AskAsync("/mesh/select", Chat("pair"))).GetProperty("experts").EnumerateArray().Select(vote => vote.GetProperty("expert").GetString());
        Assert.Equal(["code", "unix"], voters.Order());
        using var slots = await mesh.Client.GetAsync("/slots?model=nobody");
        Assert.Equal(404, (int)slots.StatusCode);
    }

    [Theory, InlineData("Direct"), InlineData("Actor")]
    public async Task With_room_for_one_model_all_answer_in_turn_and_mesh_has_the_first(string transport)
    {
        await using var mesh = await WholeRouter.StartAsync(Three, $"--Mesh:Transport={transport}", $"--Mesh:Worker:MemoryBudget={await BytesOfOneAsync() * 3 / 2}");
        await mesh.ReachesAsync("ready unloaded unloaded");

        await Task.WhenAll("code unix code arithmetic".Split(' ').Select(async model =>
        {
            for (var i = 0; i < 4; i++)
            {
                var answer = await mesh.AskAsync("/v1/completions", new { model, prompt = "The", max_tokens = 20, ignore_eos = true });
                Assert.Equal(20, answer.GetProperty("usage").GetProperty("completion_tokens").GetInt32());
            }
        }));
        await mesh.AskAsync("/v1/chat/completions", Chat("unix"));
        await mesh.ReachesAsync("unloaded unloaded ready");

        Assert.Contains("42", TextOf(await mesh.AskAsync("/v1/chat/completions", Chat("mesh"))));
        await mesh.ReachesAsync("ready unloaded unloaded");
        var together = await mesh.Client.PostAsJsonAsync("/v1/completions", new { prompt = "The", mesh = new { experts = "code unix".Split(' ') } });
        Assert.Matches(@"need \d+ MB together, .* is \d+ MB", (await RouterHost.ErrorAsync(together, 503)).GetProperty("message").GetString());
    }

    [Fact]
    public async Task Keep_alive_unloads_and_neither_a_prompt_that_is_too_long_nor_a_request_during_a_halt_loads()
    {
        await using var mesh = await WholeRouter.StartAsync(Checkout.Model("code"));
        await mesh.AskAsync("/v1/completions", new { model = "code", prompt = "def", max_tokens = 1, keep_alive = "10ms" });
        await mesh.ReachesAsync("unloaded");

        var tooLong = await mesh.Client.PostAsJsonAsync("/v1/completions", new { model = "code", prompt = Enumerable.Repeat(40, 5000) });
        Assert.Equal("context_length_exceeded", (await RouterHost.ErrorAsync(tooLong, 400)).GetProperty("code").GetString());
        using var streamed = await mesh.Client.PostAsJsonAsync("/v1/responses", new { model = "code", input = string.Concat(Enumerable.Repeat("a1 ", 5000)), stream = true });
        Assert.Contains("event: response.failed", await streamed.Content.ReadAsStringAsync());
        await mesh.Node.HaltAsync("halt", default);
        var halted = await mesh.Client.PostAsJsonAsync("/v1/completions", new { model = "code", prompt = "def" });

        Assert.Equal("mesh_halted", (await RouterHost.ErrorAsync(halted, 503)).GetProperty("code").GetString());
        await mesh.ReachesAsync("unloaded");
    }

    [SkippableFact]
    public async Task Members_of_a_consensus_may_be_of_different_families()
    {
        using var folder = new TemporaryFolder();
        var catalogue = Path.Combine(folder.Path, "panel.json");
        await File.WriteAllTextAsync(catalogue, """{ "ensembles": [ { "name": "panel", "experts": ["arithmetic", "mistral"], "consensus": true } ] }""");
        await using var mesh = await WholeRouter.StartAsync($"{Checkout.Model("arithmetic")};{TestData.Family("mistral")};{catalogue}");
        await mesh.ReachesAsync("ready unloaded");

        var answer = await mesh.AskAsync("/v1/chat/completions", Chat("panel"));

        Assert.Contains("42", TextOf(answer));
        var members = answer.GetProperty("mesh").GetProperty("consensus").GetProperty("members");
        Assert.Equal(["answered", "answered"], members.EnumerateArray().Select(member => $"{member.GetProperty("status")}"));
    }

    [Fact]
    public async Task Members_of_a_consensus_take_turns_where_they_do_not_fit_together()
    {
        using var folder = new TemporaryFolder();
        var catalogue = Path.Combine(folder.Path, "panel.json");
        await File.WriteAllTextAsync(catalogue, """{ "ensembles": [ { "name": "panel", "experts": ["arithmetic", "code", "unix"], "consensus": true } ] }""");
        await using var mesh = await WholeRouter.StartAsync($"{Three};{catalogue}", $"--Mesh:Worker:MemoryBudget={await BytesOfOneAsync() * 3 / 2}");
        await mesh.ReachesAsync("ready unloaded unloaded");

        var members = (await mesh.AskAsync("/v1/chat/completions", Chat("panel"))).GetProperty("mesh").GetProperty("consensus").GetProperty("members");

        Assert.Equal("42", members[0].GetProperty("result").GetString());
        Assert.DoesNotContain(members.EnumerateArray(), member => member.TryGetProperty("error", out _));
    }

    [Fact]
    public async Task A_model_that_cannot_fit_is_refused_with_both_numbers()
    {
        await using var mesh = await WholeRouter.StartAsync(Checkout.Model("code"), $"--Mesh:Worker:MemoryBudget={1 << 20}");

        var refused = await mesh.Client.PostAsJsonAsync("/v1/chat/completions", Chat("code"));

        Assert.Matches(@"needs \d+ MB .* is 1(\.0)? MB", (await RouterHost.ErrorAsync(refused, 503)).GetProperty("message").GetString());
    }

    /// <summary>Beside the others: a model that is alone has more lanes.</summary>
    private static async Task<long> BytesOfOneAsync()
    {
        await using var mesh = await WholeRouter.StartAsync(Three);
        await mesh.ReachesAsync("ready ready ready");
        return (await mesh.ExpertsAsync())[0].GetProperty("model").GetProperty("memory_bytes").GetInt64();
    }

    private static object Chat(string model) => new { model, messages = new[] { new { role = "user", content = "What is 17 + 25?" } }, max_tokens = 24, temperature = 0 };

    private static string TextOf(JsonElement answer) => answer.GetProperty("choices")[0].GetProperty("message").GetProperty("content").GetString()!;
}
