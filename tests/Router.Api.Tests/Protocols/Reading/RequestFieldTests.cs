using System.Text.Json;
using Mesh.Grammar.Tests;

namespace Router.Api.Tests.Protocols.Reading;

public sealed class RequestFieldTests
{
    private const string Chat = "/v1/chat/completions", Text = "/v1/completions";

    [Theory]
    [InlineData("\"top_n_sigma\":2", "top_n_sigma", null)]
    [InlineData("\"samplers\":[\"temperature\",\"top_k\"]", "samplers", null)]
    [InlineData("\"samplers\":[\"top_k\"],\"top_p\":0.5", "samplers", null)]
    [InlineData("\"samplers\":[\"top_k\"],\"dry_multiplier\":0.5", "samplers", null)]
    [InlineData("\"options\":{\"top_n_sigma\":2}", "options.top_n_sigma", null)]
    [InlineData("\"options\":{\"temperature\":\"hot\"}", "options.temperature", null)]
    [InlineData("\"structured_outputs\":{\"regex\":\"a+\"}", "structured_outputs.regex", null)]
    [InlineData("\"format\":\"xml\"", "format", null)]
    [InlineData("\"guided_json\":\"{\"", "guided_json", null)]
    [InlineData("\"temprature\":0", "temprature", "'temperature'")]
    [InlineData("\"maxTokens\":5", "maxTokens", "'max_tokens'")]
    [InlineData("\"n_predicts\":5", "n_predicts", "'n_predict'")]
    [InlineData("\"ignore_eos\":true,\"json_schema\":{}", "ignore_eos", null)]
    [InlineData("\"min_tokens\":2,\"response_format\":{\"type\":\"json_object\"}", "min_tokens", null)]
    [InlineData("\"grammar\":\"root ::= [a\"", "grammar", "not closed")]
    [InlineData("\"grammar\":\"root ::= [a]\",\"json_schema\":{}", "grammar", "'json_schema'")]
    [InlineData("\"json_schema\":{},\"response_format\":{\"type\":\"json_object\"}", "json_schema", "'response_format'")]
    [InlineData("\"json_schema\":{\"type\":\"thing\"}", "json_schema.type", null)]
    [InlineData("\"logit_bias\":[[5,1],[null,1]]", "logit_bias[1]", null)]
    public async Task What_would_change_the_answer_and_does_not_is_refused_by_name(string field, string parameter, string? says)
    {
        await using var router = await RouterHost.SharedAsync();
        foreach (var (path, asked) in new[] { (Chat, "\"messages\":[{\"role\":\"user\",\"content\":\"x\"}]"), (Text, "\"prompt\":\"x\"") })
        {
            var error = await RouterHost.ErrorAsync(await router.PostAsync(path, $"{{{asked},{field}}}"), 400);
            Assert.Equal(parameter, error.GetProperty("param").GetString());
            Assert.Contains(says ?? $"'{parameter}'", error.GetProperty("message").GetString());
        }
    }

    [Theory]
    [InlineData("\"mirostat\":0,\"mirostat_tau\":5.0,\"typical_p\":1.0,\"xtc_probability\":0,\"n_keep\":0")]
    [InlineData("\"dry_multiplier\":0.0,\"dynatemp_range\":0,\"samplers\":[],\"lora\":[]")]
    [InlineData("\"dry_multiplier\":\"\",\"dry_base\":\"\",\"xtc_probability\":0,\"samplers\":[\"top_k\"]")]
    [InlineData("\"cache_prompt\":true,\"id_slot\":-1,\"timings_per_token\":true,\"metadata\":{\"a\":\"b\"}")]
    [InlineData("\"store\":false,\"service_tier\":\"auto\",\"prompt_cache_key\":\"k\"")]
    [InlineData("\"something_new\":{\"a\":1},\"trace_id\":\"x\",\"name\":\"x\",\"mode\":\"instruct\",\"metadat\":1,\"temprature\":null")]
    [InlineData("\"skip_special_tokens\":true,\"use_beam_search\":false,\"length_penalty\":1.0,\"stop_token_ids\":null")]
    [InlineData("\"grammar\":\"\",\"n_probs\":0,\"seed\":-1,\"logit_bias\":[]")]
    [InlineData("\"samplers\":[\"dry\",\"top_k\",\"typ_p\",\"top_p\",\"min_p\",\"temperature\"],\"top_p\":0.9,\"lora\":[{\"id\":0,\"scale\":0}]")]
    [InlineData("\"samplers\":\"edkypmxt\",\"n_keep\":24,\"length_penalty\":1.2,\"tfs_z\":0.9,\"post_sampling_probs\":true,\"n_probs\":0")]
    [InlineData("\"options\":{\"num_ctx\":8192,\"mirostat\":0,\"num_predict\":-2},\"format\":\"\",\"guided_json\":{},\"structured_outputs\":{},\"system\":\"\"")]
    public async Task What_is_off_or_changes_nothing_is_read_past(string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        using var chat = await router.PostAsync(Chat, $"{{\"messages\":[{{\"role\":\"user\",\"content\":\"x\"}}],{fields}}}");
        Assert.True(chat.IsSuccessStatusCode, await chat.Content.ReadAsStringAsync());
        using var text = await router.PostAsync(Text, $"{{\"prompt\":\"x\",{fields}}}");
        Assert.True(text.IsSuccessStatusCode, await text.Content.ReadAsStringAsync());
        Assert.All(router.Loop.Requests, request => Assert.Null(request.Sampling.Seed));
    }

    [Fact]
    public async Task A_body_of_very_many_unknown_fields_is_read()
    {
        await using var router = await RouterHost.SharedAsync();
        var fields = Enumerable.Range(0, 50_000).ToDictionary(i => $"temperatures_{i}", object (_) => 1);
        fields["prompt"] = "x";
        await router.AskAsync(Text, fields);
    }

    [Fact]
    public async Task The_names_of_llama_server_are_read()
    {
        await using var router = await RouterHost.SharedAsync();
        await router.AskAsync(Text, new
        {
            prompt = "x",
            n_predict = 7,
            repeat_penalty = 1.5,
            repeat_last_n = 64,
            ignore_eos = true,
            logit_bias = new[] { new object[] { 5, 1.5 }, [6, false] },
        });
        await router.AskAsync(Text, new { prompt = "x", n_predict = -1, repeat_last_n = -1 });
        var (first, second) = (router.Loop.Requests[0], router.Loop.Requests[1]);
        Assert.Equal((7, 1.5f, 64), (first.MaxTokens, first.Sampling.RepetitionPenalty, first.Sampling.PenaltyWindow));
        Assert.Equal(new Dictionary<int, float> { [5] = 1.5f, [6] = -100 }, first.Sampling.LogitBias);
        Assert.All(ScriptedWorkers.Tokenizer.EndTokens, end => Assert.False(first.Constraint!.Allows(end)));
        Assert.True(second.MaxTokens > 1000);
        Assert.Null(second.Sampling.PenaltyWindow);
        Assert.Null(second.Constraint);
    }

    [Theory, InlineData(Text, "prompt"), InlineData("/completion", "prompt"), InlineData("/v1/responses", "input")]
    public async Task The_samplers_of_llama_server_are_read_with_its_defaults(string path, string field)
    {
        await using var router = await RouterHost.SharedAsync();
        await router.AskAsync(path, JsonElement.Parse($$"""{"{{field}}":"x","dry_multiplier":0.8,"xtc_probability":0.5,"dynatemp_range":0.25,"mirostat":2}"""));
        var sampling = router.Loop.Requests.Single().Sampling;
        Assert.Equal((0.8f, 1.75f, 2, 64, 4), (sampling.Dry!.Multiplier, sampling.Dry.Base, sampling.Dry.AllowedLength, sampling.Dry.Window, sampling.Dry.Breakers.Count));
        Assert.Equal(new(0.5f, 0.1f), sampling.Xtc);
        Assert.Equal(new(0.25f, 1), sampling.DynamicTemperature);
        Assert.Equal(new(2, 5, 0.1f), sampling.Mirostat);
    }

    [Theory, InlineData("""[["dear friend",-3],[5,1]]"""), InlineData("""{"dear friend":-3,"5":1}""")]
    public async Task A_bias_of_a_text_is_that_of_each_of_its_tokens(string biases)
    {
        await using var router = await RouterHost.SharedAsync();
        await TextAsync(router, $"\"logit_bias\":{biases}");
        var expected = ScriptedWorkers.Tokenizer.Encode("dear friend").Distinct().Select(token => (token, -3f)).Append((5, 1f)).ToDictionary();
        Assert.Equal(expected, router.Loop.Requests.Single().Sampling.LogitBias);
    }

    [Theory]
    [InlineData("""  "max_new_tokens":7,"temperature":0.5,"typical_p":0.9,"top_a":0.2,"stop":"the"  """)]
    [InlineData("""  "temperature":0.5,"top_a":0.2,"options":{"num_predict":7,"temperature":2,"typical_p":0.9,"stop":["the"]}  """)]
    public async Task The_names_of_other_servers_are_read(string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Equal("Hello ", await TextAsync(router, fields));
        var asked = router.Loop.Requests.Single();
        Assert.Equal((7, 0.5f, 0.9f, 0.2f), (asked.MaxTokens, asked.Sampling.Temperature, asked.Sampling.TypicalP, asked.Sampling.TopA));
    }

    [Fact]
    public async Task A_stop_string_can_stay_in_the_text_and_tokens_can_end_it()
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Equal("Hello there,", await TextAsync(router, """  "stop":"re,","include_stop_str_in_output":true,"stop_token_ids":[77]  """));
        Assert.Equal(ScriptedWorkers.Tokenizer.EndTokens.Append(77).Order(), router.Loop.Requests.Single().EndTokens.Order());
    }

    [Theory, InlineData("true", "ab"), InlineData("false", "a<|im_start|>b")]
    public async Task Control_tokens_are_shown_on_request(string skips, string text)
    {
        await using var router = await RouterHost.StartAsync(loop: new() { Tokens = ScriptedWorkers.Tokenizer.Encode("a<|im_start|>b", parseSpecial: true) });
        Assert.Equal(text, await TextAsync(router, $"\"skip_special_tokens\":{skips}"));
    }

    [Theory]
    [InlineData("""  "format":"json"  """, @"^\s*\{")]
    [InlineData("""  "format":{"const":7}  """, @"^\s*7\s*$")]
    [InlineData("""  "guided_json":"{\"const\":7}"  """, @"^\s*7\s*$")]
    [InlineData("""  "guided_choice":["a \"b\"","Köln"]  """, "^(a \"b\"|Köln)$")]
    [InlineData("""  "structured_outputs":{"grammar":"root ::= \"ok\"","json_object":false}  """, "^ok$")]
    public async Task The_forms_of_other_servers_are_kept(string field, string pattern)
    {
        await using var router = await RouterHost.SharedAsync();
        await TextAsync(router, field);
        Assert.Matches(pattern, RandomWalk.Take(router.Loop.Requests.Single().Constraint!, 16, new Random(1), field));
    }

    [Fact]
    public async Task A_system_text_beside_the_messages_is_the_first_of_them()
    {
        await using var router = await RouterHost.SharedAsync();
        await router.AskAsync(Chat, new { system = "Be brief.", messages = new[] { new { role = "user", content = "x" } } });
        Assert.Equal(ScriptedWorkers.Tokenizer.EncodeChat([new("system", "Be brief."), new("user", "x")]), router.Loop.Requests.Single().Prompt.ToArray());
    }

    private static async Task<string?> TextAsync(RouterHost router, string fields) =>
        (await router.AskAsync(Text, JsonElement.Parse($$"""{"prompt":"x",{{fields}}}"""))).GetProperty("choices")[0].GetProperty("text").GetString();

    [Fact]
    public async Task Min_tokens_keeps_the_end_away_until_then()
    {
        await using var router = await RouterHost.SharedAsync();
        await router.AskAsync(Text, new { prompt = "x", min_tokens = 2 });
        var (constraint, end) = (router.Loop.Requests[0].Constraint!, ScriptedWorkers.Tokenizer.EndTokens.First());
        Assert.False(constraint.Allows(end));
        Assert.NotEmpty(constraint.Propose().ToArray());
        constraint.Accept(5);
        Assert.False(constraint.Allows(end));
        constraint.Accept(5);
        Assert.True(constraint.Allows(end));
    }

    [Fact]
    public async Task N_probs_lists_tokens_with_their_ids_in_the_shape_of_chat()
    {
        await using var router = await RouterHost.SharedAsync();
        foreach (var answer in new[]
        {
            await router.AskAsync(Text, new { prompt = "x", n_probs = 2 }),
            await router.AskAsync(Chat, new { messages = new[] { new { role = "user", content = "x" } }, n_probs = 2 }),
        })
        {
            var token = answer.GetProperty("choices")[0].GetProperty("logprobs").GetProperty("content")[0];
            Assert.Equal(JsonValueKind.Number, token.GetProperty("id").ValueKind);
            Assert.Equal(2, token.GetProperty("top_logprobs").GetArrayLength());
        }
        var usual = await router.AskAsync(Text, new { prompt = "x", n_probs = 2, logprobs = 1 });
        Assert.True(usual.GetProperty("choices")[0].GetProperty("logprobs").TryGetProperty("token_logprobs", out _));
    }

    [Fact]
    public async Task A_grammar_is_not_kept_beside_tools()
    {
        await using var router = await RouterHost.SharedAsync();
        var error = await RouterHost.ErrorAsync(await router.PostAsync(Chat, """
            {"messages":[{"role":"user","content":"x"}],"grammar":"root ::= \"a\"","tools":[{"type":"function","function":{"name":"f"}}]}
            """), 400);
        Assert.Equal("grammar", error.GetProperty("param").GetString());
    }

    [Theory]
    [InlineData(Chat, """{"messages":[{"role":"user","content":"x"}]}""")]
    [InlineData(Text, """{"prompt":"x"}""")]
    [InlineData("/v1/responses", """{"input":"x","model":null}""")]
    [InlineData("/v1/messages", """{"max_tokens":5,"messages":[{"role":"user","content":"x"}]}""")]
    [InlineData("/v1/messages/count_tokens", """{"messages":[{"role":"user","content":"x"}]}""")]
    public async Task Without_a_model_the_mesh_answers(string path, string body)
    {
        await using var router = await RouterHost.SharedAsync();
        using var response = await router.PostAsync(path, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        if (JsonDocument.Parse(text).RootElement.TryGetProperty("model", out var model))
            Assert.Equal("mesh", model.GetString());
    }
}
