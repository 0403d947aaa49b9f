using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Mesh.Ensemble;
using Mesh.Inference;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Router.Api.Tests.Features.Memory;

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
    public async Task On_every_api_a_request_can_opt_out_of_the_cache()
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
            Assert.InRange(await DecodedAsync("store", false), 0, 1);
            Assert.InRange(await DecodedAsync("cache_salt", "one"), whole / 2, whole);
            Assert.InRange(await DecodedAsync("cache_salt", "another"), whole / 2, whole);
            Assert.InRange(await DecodedAsync("cache_salt", "one"), 0, 1);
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

    [Theory, Trait("Suite", "Full")]
    [InlineData("/v1/chat/completions", "messages"), InlineData("/v1/responses", "input"), InlineData("/v1/messages", "messages")]
    [InlineData("/api/chat", "messages"), InlineData("/api/generate", "prompt")]
    [InlineData("/v1/completions", "prompt"), InlineData("/completion", "prompt")]
    public async Task Behind_the_system_prompt_a_user_finds_only_what_they_have_asked(string path, string field)
    {
        using TemporaryKeys bob = new(), ann = new(ApiKeyRole.User);
        File.AppendAllText(bob.File, File.ReadAllText(ann.File));
        await using var router = await RouterHost.StartRealAsync(
            ["arithmetic"], new InferenceOptions { CacheBytes = 16 << 20 }, new EnsembleOptions { Gate = GateKind.Uniform }, $"--Mesh:ApiKeysFile={bob.File}");
        const string Secret = "I leave for a new job in Munich in March, and nobody here knows of it yet.";
        var whole = await DecodedAsync(ann, Secret);
        var read = await DecodedAsync(bob, Secret);

        Assert.Equal(await DecodedAsync(ann, $"U{Secret}"), await DecodedAsync(bob, $"U{Secret}"));
        Assert.InRange(read, Secret.Length / 5, path is "/v1/completions" or "/completion" ? whole : whole - Rules.Length / 5);
        Assert.Equal((1, 1), (await DecodedAsync(ann, Secret), await DecodedAsync(bob, Secret)));

        async Task<long> DecodedAsync(TemporaryKeys key, string text)
        {
            var (before, hasTurn) = (router.Real[0].DecodedTokens, path is "/v1/chat/completions" or "/api/chat");
            var body = new Dictionary<string, object>
            {
                ["model"] = "mesh",
                ["stream"] = false,
                ["options"] = new { num_predict = 1 },
                [field == "input" ? "max_output_tokens" : "max_tokens"] = 1,
                [field] = field != "messages" ? text
                    : new[] { new { role = "system", content = Rules }, new { role = "user", content = text } }[(hasTurn ? 0 : 1)..],
            };
            if (path is "/v1/responses" or "/v1/messages" or "/api/generate")
                body[field == "input" ? "instructions" : "system"] = Rules;
            (await router.As(key.Key).PostAsJsonAsync(path, body)).EnsureSuccessStatusCode();
            return router.Real[0].DecodedTokens - before;
        }
    }

    [Theory, InlineData("/v1/chat/completions", "messages"), InlineData("/v1/responses", "input"), Trait("Suite", "Full")]
    public async Task A_request_that_is_not_stored_leaves_no_file(string path, string field)
    {
        using var folder = new TemporaryFolder();
        var options = new InferenceOptions { CacheBytes = 16 << 20, PromptCacheFolder = folder.Path };
        var text = string.Join(' ', Enumerable.Repeat(Rules, 6));
        foreach (var store in new[] { false, true })
        {
            await using (var router = await RouterHost.StartRealAsync(["arithmetic"], options, new EnsembleOptions { Gate = GateKind.Uniform }))
            {
                await AskAsync(router, path, field, text, more: new() { ["store"] = store });
                Assert.InRange(Number(await AskAsync(router, path, field, text, more: new() { ["store"] = store }), "cached_tokens"), 128, 1000);
            }
            Assert.Equal(store, Directory.GetFiles(folder.Path).Length > 0);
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
