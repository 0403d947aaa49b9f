using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Protocols.Tools;

/// <summary>Tiny models with the special tokens of real families. A bias on their first token makes them call get_weather for Paris.</summary>
[Trait("Suite", "Full")]
public sealed class TodayToolTests
{
    private const string Path = "/v1/chat/completions", Bias = """ "logit_bias":{"0":15} """;

    [SkippableTheory, InlineData("gemma4"), InlineData("lfm2"), InlineData("glm-4.7-flash")]
    public async Task A_model_calls_in_its_own_form_and_reads_the_result(string family)
    {
        await using var expert = await LlamaExpert.LoadAsync(
            new() { Id = ExpertId.Parse("tiny"), ModelPath = TodayModels.Path(family), Threads = 1 }, new(), NullLogger.Instance);
        var experts = new ScriptedWorkers();
        experts.Put(expert);
        await using var router = await RouterHost.StartToysAsync(experts);
        foreach (var choice in new[] { Bias, """ "tool_choice":"required" """, """ "tool_choice":{"type":"function","function":{"name":"get_weather"}} """ })
        {
            var request = Ask(choice);
            var message = (await router.AskAsync(Path, request)).GetProperty("choices")[0].GetProperty("message");
            Check([Assert.Single(message.GetProperty("tool_calls").EnumerateArray())]);
            request["stream"] = true;
            var deltas = (await router.StreamAsync(Path, request))[..^1].Select(e => JsonElement.Parse(e).GetProperty("choices")[0].GetProperty("delta"));
            Check([.. deltas.SelectMany(d => d.TryGetProperty("tool_calls", out var calls) ? calls.EnumerateArray().ToArray() : [])]);
        }

        var next = Ask(""" "logprobs":true """);
        next["messages"]!.AsArray().Add(JsonNode.Parse("""
            {"role":"assistant","content":"","tool_calls":[{"id":"1","type":"function","function":{"name":"get_weather","arguments":"{\"city\":\"Rome\"}"}}]}
            """));
        next["messages"]!.AsArray().Add(JsonNode.Parse("""{"role":"tool","tool_call_id":"1","content":"Rain."}"""));
        var answer = await router.AskAsync(Path, next);
        Assert.NotEmpty(answer.GetProperty("choices")[0].GetProperty("logprobs").GetProperty("content").EnumerateArray());
        var prompt = (await router.AskAsync("/apply-template", next)).GetProperty("prompt").GetString()!;
        Assert.Contains(family switch { "gemma4" => "call:get_weather{city:<|\"|>Rome<|\"|>}", "lfm2" => "[get_weather(city='Rome')]", _ => "get_weather<arg_key>city" }, prompt);
        using var tokenizer = Mesh.Inference.Tokenizer.ModelTokenizer.Load(expert.Card.ModelPath);
        Assert.Equal(tokenizer.Encode(prompt, parseSpecial: true).Length, answer.GetProperty("usage").GetProperty("prompt_tokens").GetInt32());
        Assert.Contains("tools", (await router.AskAsync("/api/show", new { model = "mesh" })).GetProperty("capabilities").EnumerateArray().Select(c => c.GetString()));
    }

    private static void Check(JsonElement[] pieces)
    {
        Assert.Equal("get_weather", pieces[0].GetProperty("function").GetProperty("name").GetString());
        Assert.Equal("""{"city": "Paris"}""", string.Concat(pieces.Select(piece => piece.GetProperty("function").GetProperty("arguments").GetString())));
    }

    private static JsonObject Ask(string fields) => JsonNode.Parse($$"""
        {"model":"mesh","messages":[{"role":"user","content":"Weather?"}],"temperature":0,"max_tokens":48,"enable_thinking":false,{{fields}},
         "tools":[{"type":"function","function":{"name":"get_weather","description":"The weather.",
           "parameters":{"type":"object","properties":{"city":{"type":"string"} },"required":["city"]} } }]}
        """)!.AsObject();
}
