using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Serving;

/// <summary>What was taken back of an answer is as if it had never been.</summary>
[Trait("Suite", "Full")]
public sealed class RollBackTests
{
    private const string Chat = "/v1/chat/completions", Text = "/v1/completions";
    private const string Call = "{\"name\": \"get_time\", \"arguments\": {\"city\": \"Köln\"}}";
    private const string Uniform = "{\"seed\":3,\"max_tokens\":40,\"ignore_eos\":true,\"mesh\":{\"gate\":\"uniform\"}}";
    private static readonly object[] Tools = [new { type = "function", function = new { name = "get_time" } }];

    public static TheoryData<string, string, string, string> Answers() => new()
    {
        { "{}", "It is ", "not so 😀 at all", "so." },
        { "{\"logprobs\":true,\"top_logprobs\":2}", "It is ", "😀 not", "so, é." },
        { "{\"stop\":[\"lazy dog\"]}", "The quick fox and the lazy", " cat", " dog sleep." },
        { "{\"stop\":[\"sleep\"]}", "They sl", "ow down", "eep." },
        { "{\"mesh\":{\"trace\":true}}", "It is ", "not so", "so." },
        { "{\"tools\":true}", "Hm. <tool_call>\n{\"name\": \"get_time\", \"arguments\": {\"city\": \"K", "iel and more", "öln\"}}\n</tool_call>" },
        { "{\"tools\":true}", "Hm. ", $"<tool_call>\n{Call}\n", "It is late." },
        { "{\"tools\":true}", "Hm. ", "It is late.", $"<tool_call>\n{Call}\n</tool_call>" },
    };

    [Theory, MemberData(nameof(Answers))]
    public async Task A_whole_answer_shows_nothing_of_what_was_taken_back(string fields, string kept, string removed, string rest)
    {
        await using var wavering = await RouterHost.StartAsync(new WaveringLoop(kept, removed, rest));
        await using var steady = await RouterHost.StartAsync(new WaveringLoop(kept, "", rest));
        Assert.Equal(Comparable(await steady.AskAsync(Chat, Ask(fields))), Comparable(await wavering.AskAsync(Chat, Ask(fields))));
    }

    [Theory, MemberData(nameof(Answers))]
    public async Task A_stream_with_events_says_what_to_drop(string fields, string kept, string removed, string rest)
    {
        await using var wavering = await RouterHost.StartAsync(new WaveringLoop(kept, removed, rest));
        await using var steady = await RouterHost.StartAsync(new WaveringLoop(kept, "", rest));
        var expected = new Reader(await steady.StreamAsync(Chat, Ask(fields, events: true)));
        var read = new Reader(await wavering.StreamAsync(Chat, Ask(fields, events: true)));
        Assert.Equal(expected.ToString(), read.ToString());
        Assert.Equal((0, 1), (expected.RollBacks, read.RollBacks));
    }

    [Fact]
    public async Task A_text_stream_has_the_event_too()
    {
        await using var router = await RouterHost.StartAsync(new WaveringLoop("It is ", "not so", "so."));
        var events = await router.StreamAsync(Text, new { prompt = "x", echo = true, stream = true, mesh = new { events = true } });
        var told = Assert.Single(events, e => e.Contains("mesh.rollback", StringComparison.Ordinal));
        var json = JsonDocument.Parse(told).RootElement;
        Assert.Equal((0, "not so".Length, 0), (json.GetProperty("index").GetInt32(), json.GetProperty("characters").GetInt32(), json.GetProperty("choices").GetArrayLength()));
    }

    [Fact]
    public async Task Hold_and_events_are_off_unless_asked_for_and_hold_has_bounds()
    {
        await using var router = await RouterHost.SharedAsync();
        await router.StreamAsync(Chat, Ask("{}", stream: true));
        await router.StreamAsync(Text, new { prompt = "x", stream = true, mesh = new { hold = 256 } });
        await router.AskAsync(Chat, Ask("{\"mesh\":{\"hold\":5}}"));
        Assert.Equal([(0, false), (256, false), (0, true)], router.Loop.Requests.Select(r => (r.Hold, r.TakesBack)));
        foreach (var wrong in new[] { "257", "-1", "true" })
        {
            var error = await RouterHost.ErrorAsync(await router.PostAsync(Text, $"{{\"prompt\":\"x\",\"mesh\":{{\"hold\":{wrong}}}}}"), 400);
            Assert.Equal("mesh.hold", error.GetProperty("param").GetString());
        }
    }

    [Fact]
    public async Task An_expert_that_is_found_out_is_undone_in_whole_answers_and_in_streams_alike()
    {
        var texts = new List<string>();
        foreach (var disowned in new[] { int.MaxValue, 20 })
        {
            var experts = new ScriptedWorkers();
            foreach (var (index, name) in new[] { "alpha", "beta", "gamma" }.Index())
                experts.PutToy(name, index + 1);
            await using var router = await RouterHost.StartToysAsync(experts, builder => builder.Services.AddSingleton<TokenLoopFactory>(
                (pool, _) => new FindingLoop(new(pool, new(), TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance), disowned)));
            var whole = await router.AskAsync(Chat, Ask(Uniform));
            texts.Add(whole.GetProperty("choices")[0].GetProperty("message").GetProperty("content").GetString()!);
            var stream = new Reader(await router.StreamAsync(Chat, Ask(Uniform, events: true)));
            Assert.Equal(texts[^1], stream.Text);
            Assert.Equal(disowned == 20 ? 1 : 0, stream.RollBacks);
        }
        Assert.NotEqual(texts[0], texts[1]);
    }

    private static JsonObject Ask(string fields, bool events = false, bool stream = false)
    {
        var body = JsonNode.Parse(fields)!.AsObject();
        body["messages"] = new JsonArray(new JsonObject { ["role"] = "user", ["content"] = "Hi" });
        body["stream"] = stream || events;
        if (body.ContainsKey("tools"))
            body["tools"] = JsonSerializer.SerializeToNode(Tools);
        if (!events)
            return body;
        body["mesh"] ??= new JsonObject();
        body["mesh"]!["events"] = true;
        body["stream_options"] = new JsonObject { ["include_usage"] = true };
        return body;
    }

    /// <summary>Without what differs from answer to answer.</summary>
    private static string Comparable(JsonElement answer)
    {
        var body = JsonNode.Parse(answer.GetRawText())!;
        foreach (var call in body["choices"]![0]!["message"]!["tool_calls"]?.AsArray() ?? [])
            call!.AsObject().Remove("id");
        return body["choices"]!.ToJsonString() + body["usage"]!.ToJsonString();
    }

    /// <summary>A client that does as the events say.</summary>
    private sealed class Reader
    {
        private readonly StringBuilder _text = new();
        private readonly List<StringBuilder> _calls = [];
        private readonly List<string> _tokens = [];
        private string? _finish, _usage;

        public Reader(List<string> events)
        {
            Assert.Equal("[DONE]", events[^1]);
            foreach (var e in events[..^1])
                Read(JsonDocument.Parse(e).RootElement);
        }

        public int RollBacks { get; private set; }
        public string Text => _text.ToString();

        public override string ToString() => $"{_text}|{string.Join('|', _calls)}|{string.Join(' ', _tokens)}|{_finish}|{_usage}";

        private void Read(JsonElement e)
        {
            if (e.GetProperty("object").GetString() == "mesh.rollback")
            {
                RollBacks++;
                Drop(_text, e.GetProperty("characters").GetInt32());
                if (e.TryGetProperty("tokens", out var tokens))
                    _tokens.RemoveRange(_tokens.Count - tokens.GetInt32(), tokens.GetInt32());
                foreach (var call in e.TryGetProperty("tool_calls", out var calls) ? calls.EnumerateArray().Reverse() : [])
                {
                    Drop(_calls[call.GetProperty("index").GetInt32()], call.GetProperty("characters").GetInt32());
                    if (call.GetProperty("removed").GetBoolean())
                        _calls.RemoveAt(call.GetProperty("index").GetInt32());
                }
                return;
            }
            if (e.TryGetProperty("usage", out var usage) && usage.ValueKind == JsonValueKind.Object)
                _usage = usage.GetRawText();
            if (e.TryGetProperty("mesh", out var mesh))
                _tokens.AddRange(mesh.GetProperty("tokens").EnumerateArray().Select(t => t.GetProperty("text").GetRawText()));
            foreach (var choice in e.GetProperty("choices").EnumerateArray())
                ReadChoice(choice);
        }

        private void ReadChoice(JsonElement choice)
        {
            var delta = choice.GetProperty("delta");
            _finish = choice.GetProperty("finish_reason").GetString();
            if (delta.TryGetProperty("content", out var content))
                _text.Append(content.GetString());
            if (choice.GetProperty("logprobs") is { ValueKind: JsonValueKind.Object } listed)
                _tokens.AddRange(listed.GetProperty("content").EnumerateArray().Select(t => t.GetRawText()));
            foreach (var call in delta.TryGetProperty("tool_calls", out var calls) ? calls.EnumerateArray() : default)
            {
                if (call.TryGetProperty("id", out _))
                    _calls.Add(new());
                _calls[call.GetProperty("index").GetInt32()].Append(call.GetProperty("function").GetProperty("arguments").GetString());
            }
        }

        /// <summary>Unicode characters, of which some are two of .NET's.</summary>
        private static void Drop(StringBuilder text, int characters)
        {
            for (; characters > 0; characters--)
                text.Length -= char.IsLowSurrogate(text[^1]) ? 2 : 1;
        }
    }

    /// <summary>Says something, takes its end back and goes on otherwise.</summary>
    private sealed class WaveringLoop(string kept, string removed, string rest) : ITokenLoop
    {
        public async IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            await Task.Yield();
            Assert.True(request.TakesBack);
            foreach (var token in ScriptedWorkers.Tokenizer.Encode(kept))
                yield return Event(token);
            var wrong = removed.Length == 0 ? [] : ScriptedWorkers.Tokenizer.Encode(removed);
            foreach (var token in wrong)
                yield return Event(token);
            if (wrong.Length > 0)
                yield return new() { TakenBack = wrong.Length };
            foreach (var token in ScriptedWorkers.Tokenizer.Encode(rest))
                yield return Event(token);
            yield return Event(request.EndTokens.First()) with { Finish = FinishReason.Stop };

            TokenEvent Event(int token) => new(token, -0.01f * (token % 100), FinishReason.None,
                request.TopLogProbabilities > 0 ? [new(token, -0.25f)] : null, request.Trace ? new(1, [], "plain") : null);
        }
    }

    /// <summary>The mesh's own loop, where "gamma" is found out as soon as the reader has so many tokens.</summary>
    private sealed class FindingLoop(EnsembleTokenLoop inner, int after) : ITokenLoop
    {
        public async IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            var count = 0;
            await foreach (var token in inner.RunAsync(request, cancellationToken))
            {
                if (++count == after)
                    inner.Disown(ExpertId.Parse("gamma"));
                yield return token;
            }
        }
    }
}
