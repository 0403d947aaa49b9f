using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Ensemble;
using Mesh.Inference;

namespace Router.Api.Tests.Http.Errors;

public sealed class OverflowTests
{
    private static readonly string Long = string.Concat(Enumerable.Repeat("oak elm ", 600));

    [Theory]
    [InlineData("/v1/chat/completions", "messages", "maximum context length is 64 tokens. However, your messages resulted in [0-9]+ tokens.*context_length_exceeded")]
    [InlineData("/v1/completions", "prompt", "maximum context length is 64 tokens.*context_length_exceeded")]
    [InlineData("/v1/messages", "messages", "^invalid_request_error prompt is too long: [0-9]+ tokens > 64 maximum")]
    [InlineData("/completion", "prompt", "exceeds the available context size \\(64 tokens.* exceed_context_size_error [0-9]+ 64$")]
    public async Task Each_api_says_too_long_in_its_own_words_and_names_the_setting(string path, string field, string words)
    {
        await using var router = await StartAsync(64);
        foreach (var stream in new[] { false, true })
        {
            using var response = await PostAsync(router, path, field, Long, stream);
            Assert.Equal(400, (int)response.StatusCode);
            var error = string.Join(' ', (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").EnumerateObject().Select(p => p.Value));
            Assert.Matches(words, error);
            Assert.Contains("Mesh__Inference__MaxContext", error);
        }
    }

    [Fact]
    public async Task A_streamed_response_fails_with_the_code_and_a_models_own_limit_names_no_setting()
    {
        await using var router = await StartAsync(null);
        using var response = await PostAsync(router, "/v1/responses", "input", Long, stream: true);
        var last = (await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync()).TrimEnd().Split('\n')[^2..];
        Assert.Equal("event: response.failed", last[0]);
        var error = JsonElement.Parse(last[1]["data: ".Length..]).GetProperty("response").GetProperty("error");
        Assert.Equal("context_length_exceeded", error.GetProperty("code").GetString());
        Assert.Contains("exceeds the context window", error.GetProperty("message").GetString());
        Assert.DoesNotContain("Mesh__", error.GetProperty("message").GetString());
    }

    [Theory, InlineData("/v1/chat/completions", "messages"), InlineData("/v1/messages", "messages"), InlineData("/v1/responses", "input")]
    public async Task More_tokens_than_the_context_has_left_may_be_asked_for(string path, string field)
    {
        await using var router = await StartAsync(64);
        using var response = await PostAsync(router, path, field, "What is 17 + 25?", stream: false);
        Assert.Equal(200, (int)response.StatusCode);
    }

    private static Task<RouterHost> StartAsync(int? context) => RouterHost.StartRealAsync(["arithmetic"], new InferenceOptions { MaxContext = context }, new EnsembleOptions());

    private static Task<HttpResponseMessage> PostAsync(RouterHost router, string path, string field, string text, bool stream) =>
        router.Client.PostAsJsonAsync(path, new Dictionary<string, object>
        {
            ["stream"] = stream,
            [field == "input" ? "max_output_tokens" : "max_tokens"] = 128_000,
            [field] = field == "messages" ? new[] { new { role = "user", content = text } } : text,
        });
}
