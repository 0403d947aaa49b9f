using System.Text.Json.Nodes;
using Mesh.Testing.Servers;
using Router.Api.Tests.Protocols.Reading;

namespace Router.Api.Tests.Servers;

public sealed class ServerAnswerTests : ServerTest
{
    private const string Function = """{"name": "weather", "parameters": {"type": "object"}}""", Tools = $$""" "tools": [{"type": "function", "function": {{Function}} }] """;

    public static TheoryData<string, string> WithTools => new()
    {
        { Chat, $"{Question}, {Tools}" },
        { "/api/chat", $"{Question}, {Tools}" },
        { "/v1/responses", """ "input": "Hi", "tools": [{"type": "function", "name": "weather"}] """ },
        { "/v1/messages", $$""" {{Question}}, "tools": [{"name": "weather", "input_schema": {"type": "object"} }] """ },
    };

    [Theory]
    [InlineData(Chat, Question, "choices.0.message.content", "choices.0.delta.content", "usage.prompt_tokens")]
    [InlineData("/v1/completions", """ "prompt": "Hi" """, "choices.0.text", "choices.0.text", "usage.prompt_tokens")]
    [InlineData("/v1/responses", """ "input": "Hi" """, "output.0.content.0.text", "delta", "usage.input_tokens")]
    [InlineData("/v1/messages", Question, "content.0.text", "delta.text", "usage.input_tokens")]
    [InlineData("/api/chat", Question, "message.content", "message.content", "prompt_eval_count")]
    [InlineData("/api/generate", """ "prompt": "Hi" """, "response", "response", "prompt_eval_count")]
    [InlineData("/completion", """ "prompt": "Hi" """, "content", "content", "tokens_evaluated")]
    public async Task Every_API_gives_the_text_and_the_counts_of_the_server(string path, string fields, string whole, string streamed, string count)
    {
        await AddBothAsync();
        var answer = await AskAsync(path, $"{fields}, \"stream\": false");
        Assert.Equal((Answer, "10"), (At(answer, whole), At(answer, count)));
        var events = await AskAsync(path, $"{fields}, \"stream\": true");
        Assert.Equal(Answer, At(events, streamed));
        Assert.Empty(At(events, "tokens.0") + At(events, "context.0"));
    }

    [Theory, MemberData(nameof(WithTools))]
    public async Task Every_API_gives_reasoning_and_calls(string path, string fields)
    {
        First.Routes[Chat] = async call =>
        {
            await call.DeltaAsync(new { reasoning = "Pondering" });
            await call.DeltaAsync(new { tool_calls = new[] { new { index = 0, function = new { name = "weather", arguments = """{"city":"Paris"}""" } } } });
            await call.EndAsync(9, "tool_calls");
        };
        await AddAsync("first", $"{First.Url}");
        foreach (var stream in new[] { "true", "false" })
            Assert.Matches("(?s)Pondering(?=.*weather).*city.*Paris", string.Concat<JsonNode>(await AskAsync(path, $"{fields}, \"stream\": {stream}")));
        Assert.All(ChatsOf(First), call => Assert.Equal("weather", At([call.Body], "tools.0.function.name")));
    }

    [Theory, MemberData(nameof(WithTools))]
    public async Task Pieces_in_an_odd_order_and_broken_arguments_break_no_API(string path, string fields)
    {
        First.Routes[Chat] = async call =>
        {
            await call.TextAsync("Before");
            await call.DeltaAsync(new { reasoning = "Late" });
            await call.DeltaAsync(new { tool_calls = new[] { new { index = 0, function = new { name = "weather", arguments = "{\"a\":" } } } });
            await call.TextAsync("Between");
            await call.DeltaAsync(new { tool_calls = new[] { new { index = 0, function = new { arguments = "1},\"x\":[" } } } });
            await call.EndAsync(9, "length");
        };
        await AddAsync("first", $"{First.Url}");
        foreach (var stream in new[] { "true", "false" })
        {
            var events = await AskAsync(path, $"{fields}, \"stream\": {stream}");
            Assert.Empty(At(events, "error") + At(events, "response.error"));
            Assert.Matches("(?s)Before.*Between", string.Concat<JsonNode>(events));
            // Anthropic's clients fail on JSON for a block of text.
            Assert.InRange(events.Where(one => At([one], "delta.type") == "input_json_delta").DistinctBy(one => At([one], "index")).Count(), 0, 1);
        }
    }

    [Theory, InlineData("", 200), InlineData("{\"a\":", 503)]
    public async Task A_finished_call_has_an_object_as_its_arguments_or_fails(string arguments, int status)
    {
        First.Routes[Chat] = async call =>
        {
            await call.DeltaAsync(new { tool_calls = new[] { new { index = 0, function = new { name = "weather", arguments } } } });
            await call.EndAsync(2, "tool_calls");
        };
        await AddAsync("first", $"{First.Url}");
        using var response = await PostAsync("/api/chat", $""" {Question}, {Tools}, "stream": false """);
        Assert.Equal(status, (int)response.StatusCode);
        Assert.Contains(status == 200 ? "\"arguments\":{}" : "not a JSON object", await response.Content.ReadAsStringAsync());
    }

    [Theory, InlineData(3, 200), InlineData(2, 400)]
    public async Task A_budget_that_a_server_cannot_apply_is_refused_only_when_reasoning_exceeds_it(int budget, int status)
    {
        await using var unknown = await StandInServer.StartAsync();
        unknown.Routes[Chat] = async call =>
        {
            for (var i = 0; i < 3; i++)
                await call.DeltaAsync(new { reasoning = "Hm" });
            await call.AnswerAsync("Rome");
        };
        await AddAsync("unknown", $"{unknown.Url}");
        using var response = await PostAsync("/v1/messages", $$""" {{Question}}, "thinking": {"type": "enabled", "budget_tokens": {{budget}} } """);
        Assert.Equal(status, (int)response.StatusCode);
    }

    [Fact]
    public async Task The_server_gets_what_the_client_gave_and_none_of_the_meshs_defaults()
    {
        await AddAsync("first", $"{First.Url}");
        await AskAsync(Chat, $$""" {{Question}}, "n": 2, "seed": 7, "top_k": 3, "stop": "x", "json_schema": {"required": ["a"], "properties": {"a": {"type": "string"} } } """);
        JsonNode[] sent = [.. ChatsOf(First).Select(call => call.Body).OrderBy(body => (int)body["seed"]!)];
        Assert.Equal(("78", "33", "xx", "aa"), (At(sent, "seed"), At(sent, "top_k"), At(sent, "stop.0"), At(sent, "response_format.json_schema.schema.required.0")));
        Assert.Empty(At(sent, "temperature") + At(sent, "min_p"));
    }

    [Fact]
    public async Task An_answer_without_a_limit_has_none_at_the_server_that_continues_it()
    {
        // Without a listed context, only the router's number tells that there is no limit.
        First.Routes["/v1/models"] = Second.Routes["/v1/models"] =
            call => call.JsonAsync(new { data = new[] { new { id = "model", owned_by = "vllm" } } });
        await AddBothAsync();
        var calls = 0;
        First.Routes[Chat] = Second.Routes[Chat] = call => calls++ == 0 ? call.TextAsync("Ro") : call.AnswerAsync("me");
        Assert.Equal("Rome", At(await AskAsync(Chat, $""" {Question}, "stream": true """), "choices.0.delta.content"));
        Assert.Equal((int?)ChatsOf(First)[0].Body["max_tokens"], (int?)ChatsOf(Second)[0].Body["max_tokens"]);
    }

    [Theory, InlineData(true, "system"), InlineData(false, "user")]
    public async Task A_later_system_message_keeps_its_role_only_if_the_servers_template_shows_it(bool shows, string role)
    {
        First.Routes["/tokenize"] = call => call.JsonAsync(new
        {
            count = call.Body["messages"]!.AsArray().Where(one => shows || $"{one!["role"]}" != "system").Sum(one => $"{one}".Length),
        });
        await AddAsync("first", $"{First.Url}");
        await AskAsync(Chat, """ "messages": [{"role": "user", "content": "Hi"}, {"role": "system", "content": "Be brief."}] """);
        Assert.Matches($"{role}.*Be brief", Assert.Single(ChatsOf(First)).Body["messages"]!.AsArray()[^1]!.ToJsonString());
    }

    [Fact]
    public async Task A_server_gets_a_picture_without_its_metadata()
    {
        First.Routes[Chat] = call => call.AnswerAsync("Yes");
        await AddAsync("first", $"{First.Url}");
        var plain = Convert.FromBase64String(DamagedHistory.Pixel.Split(',')[^1]);
        var photo = Convert.ToBase64String([.. plain[..33], 0, 0, 0, 9, .. "tEXtAt\0Lisbon"u8, 0, 0, 0, 0, .. plain[33..]]);
        await AskAsync(Chat, $$""" "messages": [{"content": [{"type": "image_url", "image_url": "{{photo}}"}]}] """);
        Assert.EndsWith(DamagedHistory.Pixel, (string?)ChatsOf(First)[^1].Body["messages"]![0]!["content"]!.AsArray()
            .Select(part => part!["image_url"]?["url"]).Single(url => url is not null));
    }

    [Fact]
    public async Task A_model_that_turns_out_not_to_see_reads_a_note_for_an_earlier_image()
    {
        First.Routes[Chat] = call => $"{call.Body}".Contains("image_url") ? call.ErrorAsync(400, "No images.") : call.AnswerAsync("Yes");
        await AddAsync("first", $"{First.Url}");
        var shown = $$"""{"content": [{"type": "image_url", "image_url": "{{DamagedHistory.Pixel}}"}]}""";
        await AskAsync(Chat, $$""" "messages": [{{shown}}, {"content": "Hi"}] """);
        Assert.Contains("An image is left out", $"{ChatsOf(First)[^1].Body}");
        using var refused = await PostAsync(Chat, $""" "messages": [{shown}] """);
        Assert.Equal(400, (int)refused.StatusCode);
    }

    [Fact]
    public async Task An_answer_says_why_it_ended()
    {
        await AddBothAsync();
        var stopped = await AskAsync("/v1/messages", $""" {Question}, "stop_sequences": ["s Ro"] """);
        Assert.Equal(("The capital i", "s Ro"), (At(stopped, "content.0.text"), At(stopped, "stop_sequence")));
        var cut = await AskAsync(Chat, $""" {Question}, "max_tokens": 2 """);
        Assert.Equal(("The capital", "length", "2"), (At(cut, "choices.0.message.content"), At(cut, "choices.0.finish_reason"), At(cut, "usage.completion_tokens")));
    }

    [Fact]
    public async Task Reasoning_can_stay_in_the_text_and_a_prompt_can_be_echoed()
    {
        First.Models = ["reasons", "model"];
        await AddAsync("first", $"{First.Url}");
        Assert.Equal($"<think>\nWell.\n</think>\n\n{Answer}", At(await AskAsync(Chat, $""" {Question}, "reasoning_format": "none" """, "reasons"), "choices.0.message.content"));
        Assert.Equal($"Hi{Answer}", At(await AskAsync("/v1/completions", """ "prompt": "Hi", "echo": true """), "choices.0.text"));
    }

    [Theory]
    [InlineData(Chat, $""" {Question}, "mirostat": 2, "stream": true """, "mirostat")]
    [InlineData(Chat, $""" {Question}, "add_generation_prompt": false """, "add_generation_prompt")]
    [InlineData("/v1/completions", """ "prompt": [1, 2] """, "prompt")]
    [InlineData("/v1/completions", """ "prompt": "Hi", "best_of": 2 """, "best_of")]
    [InlineData("/v1/completions", """ "prompt": "Hi", "echo": true, "logprobs": 1 """, "echo")]
    [InlineData("/completion", """ "prompt": "Hi", "return_tokens": true """, "return_tokens")]
    [InlineData("/api/generate", """ "prompt": "Hi", "context": [1] """, "context")]
    [InlineData("/api/chat", $$""" {{Question}}, "options": {"num_ctx": 99999} """, "num_ctx")]
    [InlineData("/v1/embeddings", """ "input": "Hi", "embd_normalize": -1 """, "embd_normalize")]
    [InlineData("/v1/tokenize", """ "text": "Hi" """, "model")]
    public async Task What_a_server_cannot_obey_is_refused_by_name(string path, string fields, string field)
    {
        await AddBothAsync();
        using var response = await PostAsync(path, fields);
        Assert.Equal(400, (int)response.StatusCode);
        Assert.Contains($"'{field}'", await response.Content.ReadAsStringAsync());
        Assert.All(First.Calls.Concat(Second.Calls), call => Assert.Empty(call.Body));
    }

    [Fact]
    public async Task Embeddings_and_rankings_come_from_the_next_server_if_one_fails()
    {
        First.Routes["/v1/embeddings"] = call => call.ErrorAsync(500, "Broken");
        await AddBothAsync();
        Assert.Equal("0.6", At(await AskAsync("/v1/embeddings", """ "input": "abc" """), "data.0.embedding.0"));
        Assert.Equal("0.6", At(await AskAsync("/api/embed", """ "input": ["a", "abc"] """), "embeddings.1.0"));
        Assert.Equal("1", At(await AskAsync("/v1/rerank", """ "query": "abc", "documents": ["a much longer one", "xyz"] """), "results.0.index"));
    }

    [Fact]
    public async Task An_answer_has_its_label_and_can_be_rated()
    {
        await AddBothAsync();
        var answer = await AskAsync(Chat, $$""" {{Question}}, "mesh": {"label": "external", "labels": true, "trace": true} """);
        Assert.Equal(("external", "first.model"), (At(answer, "mesh.label"), At(answer, "choices.0.mesh.tokens.0.votes.0.expert")));
        using var rated = await Router.PostAsync("/mesh/feedback", $$"""{"completion_id": "{{At(answer, "id")}}", "vote": "up"}""");
        Assert.True(rated.IsSuccessStatusCode, await rated.Content.ReadAsStringAsync());
    }
}
