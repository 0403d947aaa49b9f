using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Mesh.Ensemble;
using Mesh.Inference;

namespace Router.Api.Tests.Serving;

public sealed class CachedTokensTests
{
    private const string Rules = "Keep the shelf tidy, and water the plants on every day of the week.";

    [Theory]
    [InlineData("/v1/chat/completions", "messages", "cached_tokens", "prompt_tokens", true)]
    [InlineData("/v1/completions", "prompt", "cached_tokens", "prompt_tokens", true)]
    [InlineData("/v1/responses", "input", "cached_tokens", "input_tokens", true)]
    [InlineData("/v1/messages", "messages", "cache_read_input_tokens", "input_tokens", false)]
    [InlineData("/completion", "prompt", "cache_n", "prompt_n", false)]
    public async Task Every_api_says_what_the_expert_did_not_compute(string path, string field, string cached, string prompt, bool includesCached)
    {
        await using var router = await StartAsync("arithmetic");
        Assert.Equal(0, Number(await AskAsync(router, path, field, Rules), cached));
        foreach (var stream in new[] { false, true })
        {
            var before = router.Real[0].DecodedTokens;
            var answer = await AskAsync(router, path, field, $"{Rules} {stream}?", stream);
            Assert.InRange(Number(answer, cached), 10, 100);
            Assert.Equal(router.Real[0].DecodedTokens - before, Number(answer, prompt) - (includesCached ? Number(answer, cached) : 0));
        }
    }

    [Fact]
    public async Task Only_what_all_experts_had_counts_as_cached()
    {
        await using var router = await StartAsync("arithmetic", "lexicon");
        await AskAsync(router, "/v1/completions", "prompt", Rules, model: "lexicon");
        Assert.Equal(0, Number(await AskAsync(router, "/v1/completions", "prompt", Rules), "cached_tokens"));
        Assert.InRange(Number(await AskAsync(router, "/v1/completions", "prompt", Rules), "cached_tokens"), 10, 100);
    }

    [Fact]
    public async Task On_every_api_a_request_can_opt_out_of_the_public_cache()
    {
        await using var router = await StartAsync("arithmetic");
        (string, string)[] apis =
        [
            ("/v1/chat/completions", "messages"), ("/v1/completions", "prompt"), ("/v1/responses", "input"), ("/v1/messages", "messages"),
            ("/completion", "prompt"), ("/api/chat", "messages"), ("/api/generate", "prompt"),
        ];
        foreach (var (path, field) in apis)
        {
            var whole = await DecodedAsync("cache_prompt", false);
            Assert.InRange(await DecodedAsync("prompt_cache_retention", "in_memory"), whole / 2, whole);
            Assert.InRange(await DecodedAsync("prompt_cache_retention", "in-memory"), 0, 1);
            // Background work shares only with its like, so that it cannot cut a person's conversation back.
            Assert.InRange(await DecodedAsync("mesh", new { background = true }), whole / 2, whole);
            Assert.InRange(await DecodedAsync("mesh", new { background = true }), 0, 1);
            Assert.InRange(await DecodedAsync("store", false), whole / 2, whole);
            Assert.InRange(await DecodedAsync("prompt_cache_retention", "24h"), 0, 1);
            Assert.Equal(whole, await DecodedAsync("cache_prompt", false));

            async Task<long> DecodedAsync(string name, object value)
            {
                var before = router.Real[0].DecodedTokens;
                await AskAsync(router, path, field, $"{path} {Rules}", more: new() { [name] = value, ["options"] = new { num_predict = 1 } });
                return router.Real[0].DecodedTokens - before;
            }
        }
    }

    /// <summary>The small cache is one that sessions share, as with larger models.</summary>
    private static Task<RouterHost> StartAsync(params string[] models) =>
        RouterHost.StartRealAsync(models, new InferenceOptions { CacheBytes = 16 << 20 }, new EnsembleOptions { Gate = GateKind.Uniform });

    private static async Task<string> AskAsync(
        RouterHost router, string path, string field, string text, bool stream = false, string model = "mesh",
        Dictionary<string, object>? more = null)
    {
        var body = new Dictionary<string, object>(more ?? [])
        {
            ["model"] = model,
            ["stream"] = stream,
            [field == "input" ? "max_output_tokens" : "max_tokens"] = 1,
            [field] = field == "messages" ? new[] { new { role = "user", content = text } } : text,
        };
        if (stream && path.EndsWith("completions", StringComparison.Ordinal))
            body["stream_options"] = new { include_usage = true };
        using var response = await router.Client.PostAsJsonAsync(path, body);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    private static int Number(string answer, string name) => int.Parse(Regex.Matches(answer, $"\"{name}\":([0-9]+)")[^1].Groups[1].Value);
}
