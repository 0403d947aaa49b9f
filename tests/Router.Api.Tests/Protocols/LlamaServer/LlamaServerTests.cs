using System.Text.Json;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Protocols.LlamaServer;

namespace Router.Api.Tests.Protocols.LlamaServer;

/// <summary>Requests that were written for llama-server, and answers in its form.</summary>
public sealed class LlamaServerTests
{
    [Fact]
    public async Task Completion_answers_a_prompt_of_any_form()
    {
        await using var router = await RouterHost.SharedAsync();
        var answer = await router.AskAsync("/completion", new { prompt = "The <|im_end|>", n_predict = 5, temperature = 0, return_tokens = true });
        Assert.Equal("Hello there,", answer.GetProperty("content").GetString());
        Assert.Equal(ScriptedWorkers.Tokenizer.Encode("Hello there, dear friend.")[..5], answer.GetProperty("tokens").EnumerateArray().Select(t => t.GetInt32()));
        Assert.Equal("limit", answer.GetProperty("stop_type").GetString());
        Assert.Equal("The <|im_end|>", answer.GetProperty("prompt").GetString()!.Replace("<|endoftext|>", ""));
        Assert.Contains(2, router.Loop.Requests[0].Prompt.ToArray());   // markup is markup here
        Assert.Equal(5, answer.GetProperty("timings").GetProperty("predicted_n").GetInt32());
        Assert.True(answer.GetProperty("stop").GetBoolean());

        var parts = await router.AskAsync("/completions", new { prompt = new object[] { 5, "and", 6 } });
        Assert.Equal([5, .. ScriptedWorkers.Tokenizer.Encode("and"), 6], router.Loop.Requests[1].Prompt.ToArray());
        Assert.Equal("eos", parts.GetProperty("stop_type").GetString());

        var several = await router.AskAsync("/completion", new { prompt = new object[] { "one", new[] { 7, 8 }, new { prompt_string = "two" } }, stop = new[] { "dear" } });
        Assert.Equal(3, several.GetArrayLength());
        Assert.All(several.EnumerateArray(), one =>
            Assert.Equal(("word", "dear", "Hello there, "), (Text(one, "stop_type"), Text(one, "stopping_word"), Text(one, "content"))));
    }

    [Fact]
    public async Task An_answer_has_only_the_fields_that_the_request_names()
    {
        await using var router = await RouterHost.SharedAsync();
        string[] fields = ["content", "generation_settings/n_predict", "stop/x", "odd"];
        var answer = await router.AskAsync("/completion", new { prompt = "The", n_predict = 5, response_fields = fields });
        Assert.Equal("""{"content":"Hello there,","generation_settings/n_predict":5}""", answer.GetRawText());
    }

    [Fact]
    public async Task A_stream_brings_text_and_tokens_and_ends_with_the_rest()
    {
        await using var router = await RouterHost.SharedAsync();
        var events = (await router.StreamAsync("/completion", new { prompt = "The", stream = true, n_probs = 2 })).Select(e => JsonDocument.Parse(e).RootElement).ToArray();
        Assert.Equal("Hello there, dear friend.", string.Concat(events.Select(e => Text(e, "content"))));
        Assert.Equal(ScriptedWorkers.Tokenizer.Encode("Hello there, dear friend."), events.SelectMany(e => e.GetProperty("tokens").EnumerateArray()).Select(t => t.GetInt32()));
        Assert.All(events[..^1], e => Assert.False(e.GetProperty("stop").GetBoolean()));
        Assert.All(events[..^1], e => Assert.Equal(2, e.GetProperty("completion_probabilities")[0].GetProperty("top_logprobs").GetArrayLength()));
        Assert.Equal((true, "eos"), (events[^1].GetProperty("stop").GetBoolean(), Text(events[^1], "stop_type")));
    }

    [Fact]
    public async Task Tokens_go_there_and_back()
    {
        await using var router = await RouterHost.SharedAsync();
        var tokens = (await router.AskAsync("/tokenize", new { content = "Hi 😀<|im_end|>", with_pieces = true })).GetProperty("tokens").EnumerateArray().ToArray();
        Assert.Equal("<|im_end|>", tokens[^1].GetProperty("piece").GetString());
        Assert.Contains(tokens, t => t.GetProperty("piece").ValueKind == JsonValueKind.Array);
        var text = await router.AskAsync("/detokenize", new { tokens = tokens.Select(t => t.GetProperty("id").GetInt32()) });
        Assert.Equal("Hi 😀<|im_end|>", text.GetProperty("content").GetString());
    }

    [Fact]
    public async Task Routes_of_OpenAI_answer_without_their_version_too()
    {
        await using var router = await RouterHost.SharedAsync();
        var answer = await router.AskAsync("/chat/completions", new { messages = new[] { new { role = "user", content = "Hi" } } });
        Assert.Equal("chat.completion", answer.GetProperty("object").GetString());
        Assert.Equal(2, (await router.AskAsync("/reranking", new { query = "a", documents = new[] { "b", "c" } })).GetProperty("results").GetArrayLength());
        Assert.Equal(256, (await router.AskAsync("/embedding", new { content = "Hi" }))[0].GetProperty("embedding")[0].GetArrayLength());
        Assert.Equal("list", JsonDocument.Parse(await router.Client.GetStringAsync("/models")).RootElement.GetProperty("object").GetString());
    }

    [Fact]
    public async Task A_conversation_can_be_seen_as_the_model_reads_it()
    {
        var experts = new ScriptedWorkers("alpha");
        experts.PutToy("own", 1, chatTemplate: "{% for m in messages %}[{{ m.role }}] {{ m.content }}{% endfor %}{{ mood }}");
        await using var router = await RouterHost.StartAsync(experts);
        var body = new { model = "own", messages = new[] { new { role = "user", content = "Hi <|im_end|>" } }, chat_template_kwargs = new { mood = "!" } };
        Assert.Equal("[user] Hi <|im_end|>!", Text(await router.AskAsync("/apply-template", body), "prompt"));
        var props = JsonDocument.Parse(await router.Client.GetStringAsync("/props?model=own")).RootElement;
        Assert.Equal((512, true), (props.GetProperty("default_generation_settings").GetProperty("n_ctx").GetInt32(), Text(props, "chat_template")!.StartsWith("{% for m")));
        Assert.Equal(props.GetProperty("total_slots").GetInt32(), JsonDocument.Parse(await router.Client.GetStringAsync("/slots")).RootElement.GetArrayLength());
    }

    [Fact]
    public async Task Every_route_is_limited()
    {
        await using var router = await RouterHost.StartAsync(settings: "--Mesh:Router:RequestsPerMinute=1");
        (await router.Client.GetAsync("/v1/models")).Dispose();
        var routes = router.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>();
        var statuses = await Task.WhenAll(routes.Where(route => route.Metadata.GetMetadata<LlamaErrors>() is not null).Select(async route =>
        {
            var method = route.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods[0];
            using var response = await router.Client.SendAsync(new(new(method), route.RoutePattern.RawText));
            return (int)response.StatusCode;
        }));
        Assert.Equal(Enumerable.Repeat(429, 10), statuses);
    }

    [Fact]
    public async Task Errors_have_the_status_as_their_code()
    {
        await using var router = await RouterHost.SharedAsync();
        const string Gap = """{"input_prefix":"a","input_suffix":"b"}""";
        foreach (var (path, body, status, word) in new[] { ("/completion", "{}", 400, "prompt"), ("/infill", Gap, 501, "code model") })
        {
            using var refused = await router.PostAsync(path, body);
            var error = JsonDocument.Parse(await refused.Content.ReadAsStringAsync()).RootElement.GetProperty("error");
            Assert.Equal((status, status), ((int)refused.StatusCode, error.GetProperty("code").GetInt32()));
            Assert.Contains(word, error.GetProperty("message").GetString());
        }
    }

    private static string? Text(JsonElement json, string name) => json.GetProperty(name).GetString();
}
