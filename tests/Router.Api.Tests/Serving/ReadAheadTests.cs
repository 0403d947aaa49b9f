using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble;
using Mesh.Platform.Keys;
using Mesh.Simulation.Experts;
using Mesh.Testing;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.Features.Usage;

namespace Router.Api.Tests.Serving;

/// <summary>The real token loop over toys, which have no cache.</summary>
public sealed class ReadAheadTests
{
    private const string Chat = "/v1/chat/completions", Ahead = "'mesh': {'read_ahead': true}";
    private static readonly string Notes = string.Concat(Enumerable.Repeat("And the word was with them. ", 20));

    private readonly ScriptedWorkers _workers = new();
    private readonly List<(string Replica, CacheScope Scope, int[] Tokens)> _prompts = [];
    private Func<StepRequest, CancellationToken, Task> _beforeReading = (_, _) => Task.CompletedTask;

    [Theory]
    [InlineData(Chat, "'messages': [{'role': 'user', 'content': 'Hi'}], 'n': 2, 'stream_options': {'include_usage': true}", "completion_tokens")]
    [InlineData("/v1/completions", "'prompt': 'Hi there', 'echo': true, 'stream_options': {'include_usage': true}", "completion_tokens")]
    [InlineData("/v1/responses", "'input': 'Hi', 'background': true", "output_tokens")]
    [InlineData("/v1/messages", "'messages': [{'role': 'user', 'content': 'Hi'}], 'max_tokens': 9", "output_tokens")]
    [InlineData("/api/chat", "'messages': [{'role': 'user', 'content': 'Hi'}]", "eval_count")]
    [InlineData("/api/generate", "'prompt': 'Hi'", "eval_count")]
    [InlineData("/completion", "'prompt': 'Hi there'", "tokens_predicted")]
    public async Task Every_api_reports_the_prompt_and_writes_stores_and_records_nothing(string path, string fields, string written)
    {
        await using var router = await StartAsync(["alpha"]);
        foreach (var stream in new[] { "false", "true" })
        {
            var (body, ignored) = await router.SendAsync(path, $"'model': 'alpha', {fields}, 'stream': {stream}, {Ahead}");
            Assert.DoesNotContain("read_ahead", ignored);
            Assert.DoesNotMatch($"\"{written}\":[1-9]|\"error\":\\{{", body);
            Assert.Matches($"\"(prompt_tokens|input_tokens|prompt_eval_count|tokens_evaluated)\":{_prompts[^1].Tokens.Length}\\b", body);
            if (Regex.Match(body, "resp_\\w+") is { Success: true, Value: var id })
                await RouterHost.ErrorAsync(await router.Client.GetAsync($"/v1/responses/{id}"), 404);
        }
        Assert.Equal((2, 0), (_workers.Toys[0].Steps, _workers.Toys[0].Sessions));
        Assert.All(_prompts, prompt => Assert.Equal(CacheKind.Ahead, prompt.Scope.Kind));
        await router.SendAsync(Chat, Ask("Hi"));
        Assert.Single((await router.Client.GetFromJsonAsync<JsonElement>("/mesh/requests")).GetProperty("requests").EnumerateArray());
    }

    [Theory]
    [InlineData(Chat, "'mesh': {'read_ahead': 'soon'}", "boolean")]
    [InlineData(Chat, "'mesh': {'read_ahead': true, 'background': true}", "background")]
    [InlineData(Chat, Ahead + ", 'cache_prompt': false", "cache_prompt")]
    [InlineData("/v1/completions", Ahead + ", 'prompt': ['a', 'b']", "one prompt")]
    public async Task A_wrong_request_is_told_why(string path, string fields, string reason)
    {
        await using var router = await RouterHost.SharedAsync();
        var error = await RouterHost.ErrorAsync(await router.PostAsync(path, $"{{{(path == Chat ? Ask("Hi") + "," : "")}{fields}}}".Replace('\'', '"')), 400);
        Assert.Equal("mesh.read_ahead", error.GetProperty("param").GetString());
        Assert.Contains(reason, error.GetProperty("message").GetString());
    }

    [Fact]
    public async Task The_question_goes_to_the_replica_that_has_read_and_no_untrusted_one_reads()
    {
        await using var router = await StartAsync(["alpha"]);
        var home = _workers["alpha"];
        var desk = new ToyExpert(ExpertId.Parse("desk.alpha"), home.Toy!.Model, 512, 64);
        _workers.Add(new(desk.Expert, home.Card, new Watched(this, desk)) { Digest = home.Digest });
        _workers.PutToy("guest.beta", 2, toy => new Watched(this, toy));
        await router.JoinAsync(new("desk.alpha", "alpha", IsOwn: true), new("guest.beta"));
        await router.SendAsync(Chat, $"'model': 'guest.beta', {Ask("Hi")}");
        Assert.False((await router.PostAsync(Chat, $"{{'model': 'guest.beta', {Ask(Notes)}, {Ahead}}}".Replace('\'', '"'))).IsSuccessStatusCode);
        var busy = router.Pool.Experts.Peers.Single(peer => peer.Replica.Name.Value == "alpha").Load;
        busy.AddSessions(50);
        await router.SendAsync(Chat, $"'model': 'alpha', {Ask(Notes)}, {Ahead}");
        busy.AddSessions(-50);
        await router.SendAsync(Chat, $"'model': 'alpha', {Ask(Notes + "Why?")}");
        Assert.Equal(["guest.beta", "desk.alpha", "desk.alpha"], _prompts.Select(prompt => prompt.Replica));
        Assert.Equal(_prompts[2].Scope.Ahead(), _prompts[1].Scope);
    }

    [Fact]
    public async Task The_question_gets_the_experts_that_have_read()
    {
        await using var router = await StartAsync([.. Enumerable.Range(0, new EnsembleOptions().MaxReaders + 6).Select(i => $"toy-{i}")]);
        await router.SendAsync(Chat, $"{Ask(Notes)}, {Ahead}");
        await router.SendAsync(Chat, Ask(Notes + "Why?"));
        var readers = _prompts.ToLookup(prompt => prompt.Scope.IsAhead, prompt => prompt.Replica);
        Assert.Equal(readers[true].Order(), readers[false].Order());
    }

    [Fact]
    public async Task It_holds_no_slot_and_gives_way_to_a_session_on_its_machine()
    {
        await using var router = await StartAsync(["alpha"]);
        var load = router.Pool.Experts.Peers[0].Load;
        _beforeReading = (step, stop) =>
        {
            Assert.Equal((0, 0), (router.Pool.Queue.Running, load.AllSessions));
            load.AddSessions(1);
            step.OnProgress!(new(step.Session, step.Turn, 0, 8));
            return Task.Delay(Timeout.Infinite, stop);
        };
        for (var i = 0; i < 2; i++)
            Assert.Equal("no_room", await router.PostAsync(Chat, $"{{{Ask(Notes)}, {Ahead}}}".Replace('\'', '"')).CodeAsync(503));
        Assert.Single(_prompts);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task With_its_question_it_costs_what_the_question_alone_would(bool isOvertaken)
    {
        using var folder = new TemporaryFolder();
        var keys = new ApiKeyFile(Path.Combine(folder.Path, "keys"));
        var (key, poor) = (keys.Add("ann", limits: new(TokensPerDay: 10_000)), keys.Add("bob", limits: new(TokensPerDay: 100)));
        await using var router = await StartAsync(["alpha"], $"--Mesh:ApiKeysFile={keys.FilePath}", TestRouter.SameDate);
        var read = await router.CallAsync(key, Chat, $"{Ask(Notes[..200])}, {Ahead}");
        Assert.Equal(read.Tokens, await router.SpentAsync(key));

        Reply? asked = null;
        if (isOvertaken)
            _beforeReading = async (_, _) => asked = await router.CallAsync(key, Chat, Ask(Notes + "Why is that so?"), CancellationToken.None);
        Assert.Equal(200, (await router.CallAsync(key, Chat, $"{Ask(Notes)}, {Ahead}")).Status);
        asked ??= await router.CallAsync(key, Chat, Ask(Notes + "Why is that so?"));
        Assert.Equal((1, asked.Tokens), (Assert.Single(await router.UsageAsync(key)).Requests, await router.SpentAsync(key)));
        var again = await router.CallAsync(key, Chat, Ask(Notes + "Why is that so?"));
        Assert.Equal(asked.Tokens + again.Tokens, await router.SpentAsync(key));

        Assert.Equal(429, (await router.CallAsync(poor, Chat, $"{Ask(Notes)}, {Ahead}")).Status);
        Assert.Equal(200, (await router.CallAsync(poor, Chat, Ask(Notes))).Status);
    }

    [Fact]
    public async Task It_has_a_rate_limit_of_its_own()
    {
        await using var router = await StartAsync(["alpha"], "--Mesh:Router:RequestsPerMinute=2");
        var statuses = new List<int>();
        foreach (var more in new[] { Ahead, Ahead, Ahead, "'n': 1", "'n': 1", "'n': 1" })
            statuses.Add((int)(await router.PostAsync(Chat, $"{{{Ask("Hi")}, {more}}}".Replace('\'', '"'))).StatusCode);
        Assert.Equal([200, 200, 429, 200, 200, 429], statuses);
    }

    [Fact]
    public async Task Earlier_turns_are_read_with_their_memories()
    {
        await using var router = await StartAsync(["alpha"]);
        await router.Client.RememberAsync();
        await router.SendAsync(Chat, Ask(MemoryCalls.Question));
        await router.SendAsync(Chat, $"'messages': [{{'role': 'user', 'content': '{MemoryCalls.Question}'}}, "
            + $"{{'role': 'assistant', 'content': 'That one.'}}, {{'role': 'user', 'content': ''}}], {Ahead}");
        Assert.Contains(MemoryCalls.Secret, ScriptedWorkers.Tokenizer.Decode(_prompts[1].Tokens));
        Assert.Equal(_prompts[0].Tokens, _prompts[1].Tokens[.._prompts[0].Tokens.Length]);
    }

    private static string Ask(string text) => $"'messages': [{{'role': 'user', 'content': '{text}'}}], 'max_tokens': 2";

    private Task<RouterHost> StartAsync(string[] names, params string[] settings)
    {
        foreach (var (i, name) in names.Index())
            _workers.PutToy(name, i + 1, toy => new Watched(this, toy));
        return RouterHost.StartToysAsync(_workers, null, settings);
    }

    private sealed class Watched(ReadAheadTests test, IExpertChannel toy) : IExpertChannel
    {
        public ExpertId Expert => toy.Expert;

        public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            if (request.Position == 0)
                lock (test._prompts)
                    test._prompts.Add((Expert.Value, request.Scope, request.Tokens.ToArray()));
            if (request.Scope.IsAhead)
                await test._beforeReading(request, cancellationToken);
            await toy.StepAsync(request, reply, cancellationToken);
        }

        public void Release(SessionId session) => toy.Release(session);
    }
}
