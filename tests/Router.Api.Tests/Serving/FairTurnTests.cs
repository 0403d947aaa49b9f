using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Mesh.Ensemble;
using Mesh.Ensemble.TokenLoop;
using Mesh.Platform.Keys;
using Mesh.Testing;

namespace Router.Api.Tests.Serving;

/// <summary>Two keys through the whole router.</summary>
public sealed class FairTurnTests : IDisposable
{
    private const string Chat = "/v1/chat/completions";
    private const string Hi = """ "model":"mesh","messages":[{"role":"user","content":"Hi"}] """;

    private readonly TemporaryKeys _keys = new();
    private readonly string _person;

    public FairTurnTests() => _person = new ApiKeyFile(_keys.File).Add("person", ApiKeyRole.User);

    private string Script => _keys.Key;

    public void Dispose() => _keys.Dispose();

    [Fact]
    public async Task In_every_api_a_full_queue_refuses_the_key_that_filled_it()
    {
        (string Path, string Fields)[] routes =
        [
            (Chat, Hi), ("/v1/completions", """ "prompt":"Hi" """), ("/v1/responses", """ "input":"Hi" """), ("/v1/messages", Hi + ""","max_tokens":4"""),
            ("/api/chat", Hi), ("/completion", """ "prompt":"Hi" """), (Chat, Hi + ""","mesh":{"consensus":1}"""),
            ("/v1/embeddings", """ "input":"Hi" """), ("/api/embed", """ "model":"alpha","input":"Hi" """), ("/v1/rerank", """ "query":"a","documents":["b"] """),
        ];
        await using var router = await RouterHost.StartAsync(experts: null, null, [.. Settings(slots: 1), "--Mesh:Router:MaxQueued=1"]);
        foreach (var (path, fields) in routes)
        {
            var running = await router.Pool.Queue.EnterAsync(1, default);
            var flood = PostAsync(router, Script, path, fields);
            await router.Pool.Queue.UntilAsync(() => router.Pool.Queue.Waiting == 1);

            var person = PostAsync(router, _person, path, fields);

            Assert.Equal((path, 429), (path, (int)(await flood).StatusCode));
            running.Dispose();
            Assert.Equal((path, 200), (path, (int)(await person).StatusCode));
        }
    }

    [Fact]
    public async Task A_large_batch_of_embeddings_pauses_for_another_key_and_loses_no_vector()
    {
        await using var router = await RouterHost.StartAsync(experts: null, null, Settings(slots: 1));
        var (queue, order) = (router.Pool.Queue, new List<int>());
        router.Experts.OnEmbed = () => queue.UntilAsync(() => order.Count > 0 || queue.Waiting == 1);
        router.Experts.OnText = text =>
        {
            order.Add(text.Length);
            return [text.Length];
        };
        var flood = PostAsync(router, Script, "/v1/embeddings", $$""" "input":[{{string.Join(',', Enumerable.Repeat("[5]", 200))}}] """);
        await queue.UntilAsync(() => queue.Running == 1);

        (await PostAsync(router, _person, "/v1/embeddings", """ "input":[[5,6]] """)).EnsureSuccessStatusCode();

        Assert.Equal(200, (await (await flood).Content.ReadFromJsonAsync<JsonNode>())!["data"]!.AsArray().Count);
        Assert.Equal(201, order.Count);
        Assert.InRange(order.IndexOf(2), 1, 64);
    }

    [Theory]
    [InlineData(Chat, "flex", "flex"), InlineData(Chat, "auto", "default"), InlineData(Chat, "priority", "default")]
    [InlineData("/v1/responses", "flex", "flex"), InlineData("/v1/responses", "scale", "default")]
    public async Task The_response_names_the_tier_that_served_it(string path, string asked, string served)
    {
        var router = await RouterHost.SharedAsync();
        using var response = await router.PostAsync(path, $$"""{{{(path == Chat ? Hi : "\"input\":\"Hi\"")}},"service_tier":"{{asked}}"}""");

        Assert.Equal(served, (string?)(await response.Content.ReadFromJsonAsync<JsonNode>())!["service_tier"]);
        Assert.Equal(asked is "priority" or "scale", response.Headers.Any(header => header.Value.Any(value => value.Contains("service_tier"))));
    }

    [Theory, Trait("Suite", "Full")]
    [InlineData(false, false, 1), InlineData(true, false, 1), InlineData(false, true, 1), InlineData(false, true, 8), InlineData(true, true, 8)]
    public async Task A_paused_answer_makes_room_and_equals_the_one_that_was_not_paused(bool isEnsemble, bool isExact, int sequences)
    {
        const string Long = """ "prompt":"Define river.","max_tokens":40,"logprobs":2 """;
        string[] requests =
        [
            Long + ""","temperature":0,"ignore_eos":true""",
            Long + ""","seed":7,"ignore_eos":true,"repeat_penalty":1.3,"stream":true,"stream_options":{"include_usage":true}""",
            Long + ""","seed":7,"grammar":"root ::= [a-z ]{60} \".\" [a-z]+","stop":["."]""",
            Long + ""","seed":7,"ignore_eos":true,"service_tier":"flex" """,
        ];
        var loop = new InterruptedLoop();
        // With one sequence, the newcomer can only be answered if the paused answer has given it up.
        // Drafts depend on timing, and change the rounding of a model that is not exact.
        await using var router = await RouterHost.StartRealAsync(
            isEnsemble ? ["generalist", "lexicon"] : ["generalist"], new() { MaxSequences = sequences, Deterministic = isExact },
            isExact ? new EnsembleOptions() : new() { Speculation = 0 }, loop.Around, Settings(slots: 1));
        foreach (var fields in requests)
        {
            var alone = await TextAsync(PostAsync(router, Script, "/v1/completions", fields));
            Task<HttpResponseMessage>? person = null;
            loop.Interrupt = () =>
            {
                person = PostAsync(router, fields.Contains("flex") ? Script : _person, "/v1/completions", """ "prompt":"2 + 2 =","max_tokens":4 """);
                return router.Pool.Queue.UntilAsync(() => router.Pool.Queue.Waiting == 1);
            };

            Assert.Equal(alone, await TextAsync(PostAsync(router, Script, "/v1/completions", fields)));

            (await person!).EnsureSuccessStatusCode();
            Assert.True(loop.WasOvertaken);
        }
    }

    [Fact, Trait("Suite", "Full")]
    public async Task All_choices_of_a_request_pause_and_go_on()
    {
        const string Fields = """ "prompt":"Define river.","max_tokens":200,"n":2,"seed":7,"ignore_eos":true """;
        var loop = new InterruptedLoop();
        await using var router = await RouterHost.StartRealAsync(
            ["generalist"], new() { Deterministic = true }, new EnsembleOptions(), loop.Around, Settings(slots: 2));
        var alone = await TextAsync(PostAsync(router, Script, "/v1/completions", Fields));
        Task<HttpResponseMessage>? person = null;
        loop.Interrupt = () =>
        {
            person = PostAsync(router, _person, "/v1/completions", """ "prompt":"2 + 2 =","max_tokens":4 """);
            return router.Pool.Queue.UntilAsync(() => router.Pool.Queue.Waiting > 0 || person.IsCompleted);
        };

        Assert.Equal(alone, await TextAsync(PostAsync(router, Script, "/v1/completions", Fields)));

        (await person!).EnsureSuccessStatusCode();
        Assert.True(loop.WasOvertaken);
    }

    /// <summary>The choices and the count of tokens, of a whole answer or of a stream's chunks.</summary>
    private static async Task<string> TextAsync(Task<HttpResponseMessage> asked)
    {
        using var response = await asked;
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        var parts = body.StartsWith('{') ? [body] : body.Split('\n').Where(line => line.StartsWith("data: {", StringComparison.Ordinal)).Select(line => line[6..]);
        return string.Join('\n', parts.Select(part => JsonNode.Parse(part)!).Select(part => $"{part["choices"]!.ToJsonString()} {part["usage"]?["total_tokens"]}"));
    }

    private static Task<HttpResponseMessage> PostAsync(RouterHost router, string key, string path, string fields) => router.Client.SendAsync(new(HttpMethod.Post, path)
    {
        Headers = { Authorization = new("Bearer", key) },
        Content = new StringContent($"{{{fields}}}", null, "application/json"),
    });

    private string[] Settings(int slots) => [$"--Mesh:ApiKeysFile={_keys.File}", $"--Mesh:Router:MaxConcurrent={slots}", $"--Mesh:Router:MaxChoices={slots}"];

    /// <summary>Runs <see cref="Interrupt"/> once, after the fifth token of an answer.</summary>
    private sealed class InterruptedLoop : ITokenLoop
    {
        private ITokenLoop _loop = null!;
        private Func<Task>? _interrupt;
        private int _begun;

        public Func<Task> Interrupt { set => (_interrupt, WasOvertaken) = (value, false); }

        /// <summary>Another answer began before the interrupted one had its last token.</summary>
        public bool WasOvertaken { get; private set; }

        public ITokenLoop Around(ITokenLoop loop)
        {
            _loop = loop;
            return this;
        }

        public async IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref _begun);
            var (count, begun) = (0, int.MaxValue);
            await foreach (var token in _loop.RunAsync(request, cancellationToken))
            {
                if (_begun > begun)
                    WasOvertaken = true;
                if (++count == 5 && Interlocked.Exchange(ref _interrupt, null) is { } interrupt)
                {
                    begun = _begun;
                    await interrupt();
                }
                yield return token;
            }
        }
    }
}
