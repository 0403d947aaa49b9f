using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Governance.Configurations;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Router.Api.Tests.Serving;

/// <summary>One strong and two weak toys, all loaded. Each test changes its router's experts or stores.</summary>
public sealed class EarnedVoteTests : IAsyncLifetime
{
    private const string Chat = "/v1/chat/completions", Garden = "Garden soil watering tips for";

    private readonly TemporaryFolder _data = new();
    private RouterHost _router = null!;
    private Func<Task> _beforeLargeSteps = () => Task.CompletedTask;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _router.DisposeAsync();
        _data.Dispose();
    }

    [Fact]
    public async Task The_strongest_answers_alone_unless_a_request_chooses_and_every_list_says_so()
    {
        await StartAsync();
        Assert.Equal("large", await WritersAsync());
        Assert.Equal("large middle small", await WritersAsync(mesh: new { trace = true, gate = "evidence" }));
        Assert.Equal("large small", await WritersAsync(mesh: new { trace = true, experts = "small large".Split(' ') }));
        foreach (var details in new[] { await _router.Client.GetFromJsonAsync<JsonElement>("/v1/models/mesh"), await _router.AskAsync("/api/show", new { model = "mesh" }) })
        {
            Assert.Equal("leader", Assert.Single(details.GetProperty("members").EnumerateArray()).GetProperty("role").GetString());
            Assert.Equal(["small", "middle"], details.GetProperty("left_out").EnumerateArray().Select(one => one.GetProperty("model").GetString()));
        }
        var tool = new CommandLine($"{_router.Address}", _data.Path);
        Assert.Matches("(?m)^middle .* fallback: It has 21 % of the parameters of large", (await tool.RunAsync("list")).Output);
        var questions = _data.Write("mine.jsonl", string.Join('\n', Enumerable.Range(0, 10).Select(i => $$"""{"question": "{{i}}?", "accept": "Lima"}""")));
        var shown = (await tool.RunAsync("eval", "answers", "--questions", questions, "--tokens", "1", "--parallel", "1")).Output;
        Assert.Contains("large + middle + small", shown);
        Assert.Contains("The mesh is large alone.", shown);
        Assert.Contains("Recommendation: keep large alone. No mix is ahead", shown);
    }

    [Fact]
    public async Task The_next_one_answers_while_the_leader_is_gone_and_the_response_says_so()
    {
        await StartAsync();
        await _router.Directory.SetOfflineAsync(ExpertId.Parse("large"), true, default);
        Assert.Equal("middle", await WritersAsync());
        foreach (var (path, stream) in new[] { Chat, "/v1/messages", "/v1/responses", "/api/chat" }.SelectMany(path => new[] { (path, false), (path, true) }))
        {
            var messages = new[] { new { role = "user", content = "Hi" } };
            using var response = await _router.Client.PostAsJsonAsync<object>(path, path == "/v1/responses"
                ? new { model = "mesh", input = "Hi", max_output_tokens = 16, stream }
                : new { model = "mesh", messages, max_tokens = 2, options = new { num_predict = 2 }, stream });
            Assert.Contains("""fallback":{"leader":"large","model":"middle"}""", await response.Content.ReadAsStringAsync());
            Assert.Equal(["middle"], response.Headers.GetValues("x-mesh-fallback"));
        }
        var ran = await new CommandLine($"{_router.Address}", _data.Path).RunAsync("chat", "mesh", "Hi", "--max-tokens", "2");
        Assert.Contains("large was not available, so middle answered.", ran.Error);
        await _router.Directory.SetOfflineAsync(ExpertId.Parse("large"), false, default);
        Assert.False((await AskAsync("mesh", "Hi", null)).TryGetProperty("mesh", out _));
    }

    [Fact]
    public async Task A_stream_goes_on_with_a_fallback_that_was_not_loaded()
    {
        await StartAsync();
        await _router.UnloadAsync("middle");
        _beforeLargeSteps = () => _router.Experts["large"].Toy.Steps < 3 ? Task.CompletedTask
            : _router.Directory.SetOfflineAsync(ExpertId.Parse("large"), true, default);
        var events = await _router.StreamAsync(
            "/v1/completions", new { prompt = "Once", max_tokens = 10, ignore_eos = true, stream = true, mesh = new { speculation = 0 } });
        Assert.Contains("""fallback":{"leader":"large","model":"middle"}""", events[^2]);
        Assert.Equal([0, 4, 6], _router.Experts.Toys.Select(toy => toy.Steps));
    }

    [Fact]
    public async Task Examples_earn_their_field_and_nothing_else()
    {
        await StartAsync();
        _router.Experts.OnRead = (_, text, _) => Task.FromResult(WordStates.Of(ScriptedWorkers.Tokenizer.Decode(text)));
        await _router.Directory.SetExamplesAsync(ExpertId.Parse("middle"), ExampleQuestions.OrNull(WordStates.Questions(Garden))!, default);
        Assert.Equal(("middle", "large"), (await WritersAsync($"{Garden} beans?"), await WritersAsync()));
        _router.Experts.OnRead = (_, _, _) => throw new TimeoutException();
        Assert.Equal("large", await WritersAsync("Why is that so?"));
    }

    [Fact]
    public async Task A_trained_gate_keeps_its_specialists_and_a_stronger_model_gets_the_general_questions()
    {
        var path = Path.Combine(_data.Path, "gate.json");
        var map = new QuestionMap("small", 0.9, [0, 0], MemoryMarshal.AsBytes<float>([0, 20]).ToArray()) { Profile = ReaderProfile.Of([[0]], null) };
        new GateModel(ScriptedWorkers.Tokenizer.Fingerprint, ["small", "middle"], [], [0, 0], 0, 0.999, 1, map).Save(path, null);
        await StartAsync($"--Mesh:GateFile={path}");
        _router.Experts.OnRead = (_, text, _) => Task.FromResult<float[]>([ScriptedWorkers.Tokenizer.Decode(text).Any(char.IsDigit) ? 1 : -1]);
        Assert.Equal(("middle", "large"), (await WritersAsync("What is 17 + 25?"), await WritersAsync()));
    }

    [Fact]
    public async Task Ratings_earn_a_vote_only_if_they_are_better_than_the_leaders()
    {
        await StartAsync();
        await RateAsync("small", "up");
        Assert.Equal("large", await WritersAsync());
        await RateAsync("large", "down");
        Assert.Equal("large small", await WritersAsync());

        async Task RateAsync(string model, string vote)
        {
            for (var i = 0; i < 5; i++)
            {
                var id = (await AskAsync(model, $"Question {i}", null)).GetProperty("id").GetString();
                using var response = await _router.Client.PostAsJsonAsync("/mesh/feedback", new { completion_id = id, vote });
                response.EnsureSuccessStatusCode();
            }
        }
    }

    [Fact]
    public async Task A_vote_chooses_the_members_until_it_is_taken_back()
    {
        await StartAsync();
        foreach (var (version, voters) in new[] { (1, "large small"), (2, "middle"), (3, "") })
        {
            var ids = voters.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => ExpertId.Parse(name)).ToList();
            _router.Node.Configuration = new MeshConfiguration { Mesh = "test", Version = version }.WithVoters(ids);
            await _router.Directory.UntilAsync(() => _router.Directory.Now.Wanted.Voters.SequenceEqual(ids));
            Assert.Equal(ids.Count == 0 ? "large" : voters, await WritersAsync());
        }
    }

    private async Task StartAsync(params string[] settings)
    {
        var toys = new ScriptedWorkers();
        foreach (var (name, parameters) in new[] { ("small", 135), ("large", 1700), ("middle", 360) })
        {
            toys.PutToy(name, parameters, name == "large" ? toy => new WatchedChannel(toy, () => _beforeLargeSteps()) : null);
            toys.Change(name, card => card with { Parameters = parameters });
        }
        _router = await RouterHost.StartToysAsync(toys, null, [$"--Mesh:Data={_data.Path}", "--Mesh:Router:QuestionTimeout=00:01:00", .. settings]);
    }

    private Task<JsonElement> AskAsync(string model, string content, object? mesh) =>
        _router.AskAsync(Chat, new { model, messages = new[] { new { role = "user", content } }, max_tokens = 3, temperature = 0, mesh });

    /// <returns>All that were asked for a token.</returns>
    private async Task<string> WritersAsync(string question = "Who are you?", object? mesh = null) => string.Join(' ',
        (await AskAsync("mesh", question, mesh ?? new { trace = true })).GetProperty("choices")[0].GetProperty("mesh").GetProperty("tokens").EnumerateArray()
            .SelectMany(token => token.GetProperty("votes").EnumerateArray()).Select(vote => vote.GetProperty("expert").GetString()).Distinct().Order());
}
